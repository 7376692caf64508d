package io.sierra.server.connection;

import io.sierra.protocol.command.Command;
import io.sierra.protocol.reply.AppendResult.Appended;
import io.sierra.protocol.reply.Failure;
import io.sierra.server.resp.EventReplies;
import io.sierra.server.resp.RespWriter;
import org.jspecify.annotations.Nullable;

/**
 * Writes the reply to a command that appends events, in that command's format. The same format
 * applies inside and outside a MULTI/EXEC transaction.
 */
public interface AppendReplyFormat {
    /** The reply format of EAPPEND and EMAPPEND. */
    AppendReplyFormat OF_EVENTS = EventReplies::writeAppendReply;

    /**
     * Writes the reply to a successful append. See {@link EventReplies#writeAppendReply} for the
     * leader.
     */
    void write(Command.Write command, Appended appended, int leader, RespWriter out);

    /** Returns a command-specific error text for the failure, or null to use the default. */
    default @Nullable String errorText(Failure failure) {
        return null;
    }

    /** Returns true if the failure gets a nil reply instead of an error, outside transactions. */
    default boolean repliesWithNil(Failure failure) {
        return false;
    }
}
