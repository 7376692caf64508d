package io.sierra.server.commands.events;

import io.sierra.cluster.Node;
import io.sierra.protocol.id.PartitionKey;
import io.sierra.protocol.id.StreamId;
import io.sierra.protocol.version.TrimArgumentValidator;
import io.sierra.server.commands.ArgumentCursor;
import io.sierra.server.resp.CommandRejectedException;
import io.sierra.storage.erase.SnapshotStreamNaming;
import io.sierra.storage.read.EventReader;
import java.io.IOException;
import java.util.List;

/**
 * Chooses the partition key of an {@code ETRIM} without {@code PARTITION_KEY}, and rejects a trim
 * that would miss its stream. All methods block.
 */
record TrimKeyResolver(Node node, StreamId streamId) {
    /** Returns the default key. For snapshots, the key of their stream counts as a default too. */
    PartitionKey resolve() throws IOException {
        PartitionKey own = node.keyRule().keyOf(streamId);
        StreamId base = SnapshotStreamNaming.baseStreamOf(streamId);
        PartitionKey ofBase = base == null ? own : node.keyRule().keyOf(base);
        if (ofBase.equals(own) || !hasExisted(ofBase, latestEnd(ofBase))) {
            return own;
        }
        if (!exists(own)) {
            return ofBase;
        }
        if (exists(ofBase)) {
            throw missingKey(List.of(ofBase, own));
        }
        return own;
    }

    /** Returns a maker that first fails if only other keys have ever had such a stream. */
    EventDeletionRequest.Maker guard(PartitionKey key, EventDeletionRequest.Maker maker) {
        return (reader, partitionId, watermark, user) -> {
            requireNotElsewhere(key, watermark);
            return maker.createTombstone(reader, partitionId, watermark, user);
        };
    }

    private void requireNotElsewhere(PartitionKey key, long watermark) throws IOException {
        if (hasExisted(key, watermark)) {
            return;
        }
        List<PartitionKey> others = StreamKeyLookup.current(node).keysWithEvents(streamId);
        // The stream may have been created under its default key since the watermark.
        if (!others.isEmpty() && !hasExisted(key, latestEnd(key))) {
            throw missingKey(others);
        }
    }

    /** A deleted stream counts, or a repeated deletion would be directed to an unrelated stream. */
    private boolean hasExisted(PartitionKey key, long watermark) throws IOException {
        return node.reader().streamVersion(streamId, key, watermark) >= 0;
    }

    /** A stream exists until it is deleted, even if all its events have expired. */
    private boolean exists(PartitionKey key) throws IOException {
        long watermark = latestEnd(key);
        EventReader reader = node.reader();
        return reader.streamVersion(streamId, key, watermark)
                >= reader.generationStartVersion(streamId, key, watermark);
    }

    private long latestEnd(PartitionKey key) {
        int partitionId = node.partitioning().partitionOf(key);
        CommandRejectedException.throwIfPresent(node.awaitLatestEnd(partitionId));
        return node.reader().watermark(partitionId);
    }

    private RuntimeException missingKey(List<PartitionKey> keys) {
        return ArgumentCursor.invalidArgument(
                TrimArgumentValidator.missingKey(streamId.toString(), keys));
    }
}
