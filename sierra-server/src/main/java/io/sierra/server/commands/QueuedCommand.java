package io.sierra.server.commands;

import io.sierra.protocol.reply.AppendResult.Appended;
import io.sierra.server.connection.Request;
import io.sierra.server.resp.Arguments;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * A command between MULTI and EXEC that has been parsed but not executed.
 *
 * @param words the command as the client sent it
 * @param answer writes a custom reply for the appended events; null to use the request's reply
 * @param alone replaces {@code request} if the client appends nothing; null to keep the request
 */
record QueuedCommand(
        CommandEntry command,
        Arguments words,
        Request request,
        @Nullable Consumer<@Nullable Appended> answer,
        @Nullable Request alone) {
    QueuedCommand(CommandEntry command, Arguments words, Request request) {
        this(command, words, request, /* answer= */ null, /* alone= */ null);
    }

    /** Returns the command as it runs in a transaction that appends nothing. */
    QueuedCommand withoutEvents() {
        return alone == null ? this : new QueuedCommand(command, words, alone);
    }
}
