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
 * Answers EXEC with an array of the replies to the queued commands, each in the shape that it has
 * outside of a transaction. Carries out the commands that do not append. All replies are queued at
 * once, so that no push can come in between.
 */
@OwnedBy(OwnedBy.Role.EVENT_LOOP)
final class TransactionReply {
    private final Client client;

    /**
     * Limit for the replies that are made at once. Reads wait until there is room for their
     * replies, but these do not, and a short request can have a long answer.
     */
    private final int maxBytes;

    TransactionReply(Client client) {
        this.client = client;
        this.maxBytes = client.frontEnd().options().outputHighBytes();
    }

    /**
     * Answers an EXEC.
     *
     * @param stored its events; null if it has none
     */
    void write(List<QueuedCommand> commands, RespVersion version, @Nullable StoredEvents stored) {
        ClientConnection connection = client.connection();
        long bytes = 0;
        connection.reply(version).arrayHeader(commands.size());
        for (QueuedCommand queued : commands) {
            connection.onQueuedCommand(queued.words(), stored != null);
            CommandEntry command = queued.command();
            Consumer<@Nullable Appended> own = queued.answer();
            switch (queued.request()) {
                case Request.Append(var write, _) when own != null -> {
                    Appended appended = Objects.requireNonNull(stored).next(write);
                    client.run(command, new Request.Now(() -> own.accept(appended)), stored);
                }
                case Request.Append(var write, _) when write.events().isEmpty() -> {
                    connection.reply(version).simple("OK");
                    connection.onAnswered(command);
                }
                case Request.Append(var write, var reply) -> {
                    StoredEvents events = Objects.requireNonNull(stored);
                    reply.write(
                            write,
                            events.next(write),
                            EventReplies.NO_LEADER,
                            connection.reply(version));
                    connection.onAppended(command, events.sinceNanos());
                }
                case Request.Now now -> {
                    long before = connection.answeredBytes();
                    Request answer = bytes > maxBytes ? new Request.Now(this::refuse) : now;
                    client.async().inTransaction(() -> client.run(command, answer, stored));
                    bytes += connection.answeredBytes() - before;
                }
                case Request other -> client.run(command, other, stored);
            }
        }
        connection.onQueuedCommand(null, /* afterStoring= */ false);
    }

    private void refuse() {
        client.connection()
                .replyError(
                        "ERR reply too large: the replies to server commands in one transaction are"
                                + (" limited to " + maxBytes + " bytes"));
    }
}
