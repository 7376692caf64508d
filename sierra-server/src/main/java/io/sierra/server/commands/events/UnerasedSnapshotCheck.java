package io.sierra.server.commands.events;

import io.sierra.cluster.Node;
import io.sierra.protocol.id.PartitionKey;
import io.sierra.protocol.id.StreamId;
import io.sierra.server.state.StreamListCursor;
import io.sierra.storage.erase.SnapshotStreamNaming;
import io.sierra.storage.read.EventReader;
import io.sierra.storage.read.ListedStream;
import io.sierra.storage.read.SnapshotFinder;
import java.io.IOException;
import java.util.List;

/**
 * Checks whether a stream still has readable snapshots of its aggregate state, which may contain
 * data from erased events. {@code EERASED} reports the result.
 */
final class UnerasedSnapshotCheck {
    private UnerasedSnapshotCheck() {}

    /**
     * Returns true if a stream with this id has such a snapshot under any partition key, or if an
     * application has appended one without the stream's key. Blocks.
     */
    static boolean exist(Node node, StreamId stream) throws IOException {
        StreamId snapshots = SnapshotStreamNaming.snapshotStreamOf(stream);
        if (snapshots == null) {
            return false;
        }
        PartitionKey defaultKey = node.keyRule().keyOf(stream);
        if (finder(node, snapshots, defaultKey).hasReadableEvent()) {
            return true; // known even if an offline partition prevents the listing
        }
        PartitionKey ownKey = node.keyRule().keyOf(snapshots);
        if (!ownKey.equals(defaultKey)
                && !finder(node, snapshots, ownKey).snapshotVersionRanges().isEmpty()) {
            return true;
        }
        EventReader reader = node.reader();
        for (ListedStream listed :
                new StreamListCursor(node, "", List.of(snapshots), _ -> true).toList()) {
            PartitionKey key = listed.partitionKey();
            if (!key.equals(defaultKey)
                    && reader.streamVersion(stream, key, reader.watermark(listed.partitionId()))
                            >= 0
                    && finder(node, snapshots, key).hasReadableEvent()) {
                return true;
            }
        }
        return false;
    }

    private static SnapshotFinder finder(Node node, StreamId snapshots, PartitionKey key) {
        long watermark = node.reader().watermark(node.partitioning().partitionOf(key));
        return new SnapshotFinder(node.reader(), snapshots, key, watermark);
    }
}
