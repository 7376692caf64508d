package io.sierra.server.commands.events;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.sierra.cluster.Node;
import io.sierra.protocol.id.PartitionKey;
import io.sierra.protocol.id.SnapshotStreams;
import io.sierra.protocol.id.StreamId;
import io.sierra.server.internal.StreamCursor;
import io.sierra.storage.internal.SnapshotStreamNaming;
import io.sierra.storage.read.EventReader;
import io.sierra.storage.read.EventView;
import io.sierra.storage.read.EventVisitor;
import io.sierra.storage.read.ListedStream;
import io.sierra.storage.read.ScanRange;
import java.io.IOException;
import java.util.List;
import java.util.function.Predicate;

/** Finds the snapshots of a stream that are neither erased nor expired. */
final class RemainingSnapshots {
    private static final int PAGE_EVENTS = 100;

    private RemainingSnapshots() {}

    /**
     * Returns true if a stream with this id has such a snapshot under any partition key, or if an
     * application has appended one without the stream's key. Blocks.
     */
    static boolean exist(Node node, StreamId stream) throws IOException {
        StreamId snapshots = SnapshotStreamNaming.of(stream);
        if (snapshots == null) {
            return false;
        }
        PartitionKey defaultKey = node.keyRule().keyOf(stream);
        if (hasContents(node, snapshots, defaultKey, _ -> true)) {
            return true; // known even if an offline partition prevents the listing
        }
        PartitionKey ownKey = node.keyRule().keyOf(snapshots);
        if (!ownKey.equals(defaultKey)
                && hasContents(node, snapshots, ownKey, RemainingSnapshots::isNamedSnapshot)) {
            return true;
        }
        EventReader reader = node.reader();
        for (ListedStream listed :
                new StreamCursor(node, "", List.of(snapshots), _ -> true).toList()) {
            PartitionKey key = listed.partitionKey();
            if (!key.equals(defaultKey)
                    && reader.streamVersion(stream, key, reader.watermark(listed.partitionId()))
                            >= 0
                    && hasContents(node, snapshots, key, _ -> true)) {
                return true;
            }
        }
        return false;
    }

    /** Under its own key, the stream may be unrelated, so only the name identifies a snapshot. */
    private static boolean isNamedSnapshot(EventView event) {
        return new String(event.storedName(), UTF_8).equals(SnapshotStreams.EVENT_NAME);
    }

    private static boolean hasContents(
            Node node, StreamId stream, PartitionKey key, Predicate<EventView> isSnapshot)
            throws IOException {
        EventReader reader = node.reader();
        long watermark = reader.watermark(node.partitioning().partitionOf(key));
        boolean[] found = {false};
        EventVisitor search =
                event -> {
                    found[0] = !event.isErased() && isSnapshot.test(event);
                    return !found[0];
                };
        long next = Long.MAX_VALUE;
        while (next != ScanRange.NO_MORE && !found[0]) {
            ScanRange rest = new ScanRange(0, next, /* isBackwards= */ true);
            next = reader.scanStream(stream, key, rest, PAGE_EVENTS, watermark, search);
        }
        return found[0];
    }
}
