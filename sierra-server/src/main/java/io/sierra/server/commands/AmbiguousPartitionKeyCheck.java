package io.sierra.server.commands;

import io.sierra.cluster.Node;
import io.sierra.protocol.command.Command;
import io.sierra.protocol.event.Deadline;
import io.sierra.protocol.id.PartitionKey;
import io.sierra.protocol.id.StreamId;
import io.sierra.server.connection.ClientConnection;
import io.sierra.server.resp.Arguments;
import io.sierra.server.resp.CommandRejectedException;
import io.sierra.server.resp.ErrorReplies;
import io.sierra.server.resp.ReadExceptionMapper;
import io.sierra.server.text.UuidParser;
import io.sierra.storage.concurrent.OwnedBy;
import java.io.IOException;
import java.util.Arrays;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/**
 * Rejects an append that would accidentally create a second stream with the id of an existing
 * stream, under another partition key. This can happen only if the stream id is a UUID and the
 * client passes that id in braces as the partition key. Other text in braces is hashed to derive
 * the key, but a UUID in braces is taken literally, and so differs from the stream's default key.
 */
@OwnedBy(OwnedBy.Role.EVENT_LOOP)
final class AmbiguousPartitionKeyCheck implements AsyncRequestPrecheck {
    private static final int UUID_LENGTH = 36;

    private boolean isRunning = true;

    /** Reaches the event loop through the completion queue. */
    private @Nullable String rejection;

    private AmbiguousPartitionKeyCheck() {}

    /** Returns the stream that needs the check, or null. */
    static @Nullable StreamId ambiguousStream(Command.Write write, Arguments words) {
        for (int i = 1; i < words.count(); i++) {
            byte[] word = words.kind(i).canBeCommandName() ? words.bytes(i) : null;
            UUID uuid =
                    word != null && word.length == UUID_LENGTH + 2 && word[0] == '{'
                            ? UuidParser.parse(word)
                            : null;
            if (word != null
                    && uuid != null
                    && PartitionKey.of(uuid).equals(write.partitionKey())) {
                StreamId stream = StreamId.ofUtf8(Arrays.copyOfRange(word, 1, word.length - 1));
                return write.events().stream()
                                .anyMatch(
                                        event -> Deadline.streamOf(event.streamId()).equals(stream))
                        ? stream
                        : null;
            }
        }
        return null;
    }

    /** Starts the check on a virtual thread. */
    static AmbiguousPartitionKeyCheck start(
            StreamId stream, PartitionKey key, Node node, ClientConnection connection) {
        AmbiguousPartitionKeyCheck check = new AmbiguousPartitionKeyCheck();
        Thread.startVirtualThread(() -> check.run(stream, key, node, connection));
        return check;
    }

    private void run(StreamId stream, PartitionKey key, Node node, ClientConnection connection) {
        PartitionKey usual = stream.defaultPartitionKey();
        try {
            if (node.reader().streamVersion(stream, key, LatestEnd.awaitWatermark(node, key)) < 0
                    && node.reader()
                                    .firstVersion(
                                            stream, usual, LatestEnd.awaitWatermark(node, usual))
                            >= 0) {
                rejection =
                        "INVALIDARG partition key {%s} is a UUID, not a tag, and would start a second stream with this id: pass %s, the key of the existing stream"
                                .formatted(stream, usual);
            }
        } catch (CommandRejectedException e) {
            rejection = e.errorReply();
        } catch (IOException e) {
            rejection = ErrorReplies.of(ReadExceptionMapper.toFailure(e));
        } finally {
            connection.resumeAfter(() -> isRunning = false);
        }
    }

    @Override
    public boolean isRunning() {
        return isRunning;
    }

    @Override
    public void requirePassed() {
        CommandRejectedException.throwIfPresent(rejection);
    }
}
