package io.sierra.server.connection;

import io.sierra.protocol.command.Command;
import io.sierra.protocol.reply.AppendResult.Appended;
import io.sierra.protocol.reply.Failure;
import io.sierra.server.resp.EventReplies;
import io.sierra.server.resp.RespWriter;
import org.jspecify.annotations.Nullable;

/** Form in which a command answers its append, alone or in a transaction. */
public interface AppendReply {
    /** The form of EAPPEND and EMAPPEND. */
    AppendReply OF_EVENTS = EventReplies::answer;

    /**
     * Writes the reply to stored events.
     *
     * @param leader see {@link EventReplies#answer}
     */
    void write(Command.Write command, Appended appended, int leader, RespWriter out);

    /** The command's own text for a failure; null for the usual one. */
    default @Nullable String errorText(Failure failure) {
        return null;
    }

    /** Whether a failure is answered with nil, which a transaction cannot do. */
    default boolean isNil(Failure failure) {
        return false;
    }
}
