package io.sierra.server.commands.internal;

import io.sierra.protocol.reply.AppendResult.Appended;
import org.jspecify.annotations.Nullable;

/**
 * A command in a transaction, such as XACK, for which the server has generated an event. The event
 * guards the client's events against duplicates, so it is stored only together with those events.
 */
public interface PreparedCommand {
    /** Replies within EXEC; {@code appended} is null if the command had no event of its own. */
    void answer(@Nullable Appended appended);

    /** Runs the command within an EXEC that has no events or version checks of the client. */
    void runAlone();

    /** Returns the memory that the queued command holds, including its arguments. */
    long heldBytes();
}
