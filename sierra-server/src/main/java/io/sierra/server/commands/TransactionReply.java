package io.sierra.server.commands;

import io.sierra.protocol.reply.AppendResult.Appended;
import io.sierra.server.connection.ClientConnection;
import io.sierra.server.connection.Request;
import io.sierra.server.resp.EventReplies;
import io.sierra.server.resp.RespVersion;
import io.sierra.storage.concurrent.OwnedBy;
import java.util.List;
import java.util.Objects;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Writes the reply to EXEC: an array with the usual reply of each queued command. Also executes the
 * commands that do not append. All replies are queued together, so that no push can interleave.
 */
@OwnedBy(OwnedBy.Role.EVENT_LOOP)
final class TransactionReply {
    private final CommandDispatcher client;

    /**
     * Size limit for the replies that are written synchronously. Unlike reads, these replies have
     * no back-pressure, and a short request can have a long reply.
     */
    private final int maxBytes;

    TransactionReply(CommandDispatcher client) {
        this.client = client;
        this.maxBytes = client.connectionServices().options().buffers().outputHighBytes();
    }

    /** Writes the reply. {@code stored} is null if the transaction appended no events. */
    void write(
            List<QueuedCommand> commands, RespVersion version, @Nullable TransactionEvents stored) {
        ClientConnection connection = client.connection();
        long bytes = 0;
        connection.replyWriter(version).writeArrayHeader(commands.size());
        for (QueuedCommand queued : commands) {
            connection.onQueuedCommand(queued.words(), stored != null);
            CommandEntry command = queued.command();
            Consumer<@Nullable Appended> customReply = queued.answer();
            switch (queued.request()) {
                case Request.Append(var write, _) when customReply != null -> {
                    Appended appended = Objects.requireNonNull(stored).next(write);
                    client.run(
                            command, new Request.Now(() -> customReply.accept(appended)), stored);
                }
                case Request.Append(var write, _) when write.events().isEmpty() -> {
                    connection.replyWriter(version).writeSimpleString("OK");
                    connection.onCommandCompleted(command);
                }
                case Request.Append(var write, var reply) -> {
                    TransactionEvents events = Objects.requireNonNull(stored);
                    reply.write(
                            write,
                            events.next(write),
                            EventReplies.NO_LEADER,
                            connection.replyWriter(version));
                    connection.onAppended(command, events.sinceNanos());
                }
                case Request.Now now -> {
                    long before = connection.totalReplyBytes();
                    Request answer =
                            bytes > maxBytes ? new Request.Now(this::rejectAsTooLarge) : now;
                    client.asyncCommand().inTransaction(() -> client.run(command, answer, stored));
                    bytes += connection.totalReplyBytes() - before;
                }
                case Request other -> client.run(command, other, stored);
            }
        }
        connection.onQueuedCommand(null, /* afterStoring= */ false);
    }

    private void rejectAsTooLarge() {
        client.connection()
                .replyError(
                        "ERR reply too large: the replies to server commands in one transaction are"
                                + (" limited to " + maxBytes + " bytes"));
    }
}
