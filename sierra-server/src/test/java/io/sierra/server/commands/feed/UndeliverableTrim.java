package io.sierra.server.commands.feed;

import static org.assertj.core.api.Assertions.assertThat;

import io.sierra.cluster.BlockingAppend;
import io.sierra.cluster.Node;
import io.sierra.protocol.command.Command;
import io.sierra.protocol.id.PartitionKey;
import io.sierra.protocol.id.StreamId;
import io.sierra.protocol.reply.AppendResult;
import io.sierra.storage.read.NewTombstone;
import io.sierra.storage.read.StreamTrimOperation;
import java.io.IOException;
import java.util.Objects;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/**
 * Trims a stream as release 0.11.0 does. The events are then gone for every group at once, as they
 * otherwise are after compaction.
 */
record UndeliverableTrim(Node node, StreamId stream, PartitionKey key) {
    static UndeliverableTrim of(Node node, String stream) {
        StreamId id = StreamId.of(stream);
        return new UndeliverableTrim(node, id, id.defaultPartitionKey());
    }

    UndeliverableTrim withKey(String uuid) {
        return new UndeliverableTrim(node, stream, PartitionKey.of(UUID.fromString(uuid)));
    }

    void before(long version) throws IOException {
        append(
                operation()
                        .createTrimBefore(
                                version,
                                node.reader(),
                                partitionId(),
                                watermark(),
                                /* user= */ null));
    }

    void all() throws IOException {
        append(
                operation()
                        .createTrimAll(
                                node.reader(), partitionId(), watermark(), /* user= */ null));
    }

    private StreamTrimOperation operation() {
        return new StreamTrimOperation(stream, key, /* id= */ null);
    }

    private int partitionId() {
        return node.partitioning().partitionOf(key);
    }

    private long watermark() {
        return node.reader().watermark(partitionId());
    }

    private void append(@Nullable NewTombstone created) {
        NewTombstone tombstone = Objects.requireNonNull(created);
        Command.Append command = new Command.Append(tombstone.partitionKey(), tombstone.event());
        assertThat(BlockingAppend.append(node, command)).isInstanceOf(AppendResult.Appended.class);
    }
}
