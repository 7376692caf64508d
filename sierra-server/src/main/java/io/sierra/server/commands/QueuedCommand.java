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
 */
record QueuedCommand(
        CommandEntry command,
        Arguments words,
        Request request,
        @Nullable Consumer<@Nullable Appended> answer) {
    QueuedCommand(CommandEntry command, Arguments words, Request request) {
        this(command, words, request, /* answer= */ null);
    }
}
