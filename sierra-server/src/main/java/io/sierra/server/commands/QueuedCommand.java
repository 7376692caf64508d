package io.sierra.server.commands;

import io.sierra.protocol.reply.AppendResult.Appended;
import io.sierra.server.connection.Request;
import io.sierra.server.resp.Arguments;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * A command between MULTI and EXEC: its form has been checked, and nothing of it is done.
 *
 * @param words the command as the client sent it
 * @param answer answers its stored events in place of the request's own form; null for most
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
