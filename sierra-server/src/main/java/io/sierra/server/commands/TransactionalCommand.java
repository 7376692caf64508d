package io.sierra.server.commands;

import io.sierra.protocol.reply.AppendResult.Appended;
import org.jspecify.annotations.Nullable;

/**
 * A command such as XACK that is queued in a MULTI/EXEC transaction, and whose effect the server
 * records in an event of its own. That event is stored only atomically with the client's events,
 * which it guards against duplicates. In a transaction without events or version checks of the
 * client, the command runs on its own.
 */
public interface TransactionalCommand {
    /** Replies within EXEC; {@code appended} is null if the command had no event of its own. */
    void writeReply(@Nullable Appended appended);

    /** Runs the command within an EXEC that has no events or version checks of the client. */
    void runWithoutClientEvents();

    /** Returns the memory that the queued command holds, including its arguments. */
    long heldBytes();
}
