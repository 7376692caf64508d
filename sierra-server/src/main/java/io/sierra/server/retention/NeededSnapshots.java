package io.sierra.server.retention;

import static io.sierra.storage.read.internal.EventViews.metadataOf;
import static java.nio.charset.StandardCharsets.UTF_8;

import io.sierra.cluster.Node;
import io.sierra.protocol.id.StreamId;
import io.sierra.storage.internal.SnapshotStreamNaming;
import io.sierra.storage.read.EventReader;
import io.sierra.storage.read.EventView;
import io.sierra.storage.read.ScanRange;
import java.io.IOException;
import java.util.HashMap;
import java.util.Map;
import java.util.Objects;

/**
 * Finds the snapshots that a policy for exactly one stream must keep while that stream has events:
 * the newest snapshot, and the newest of each other kind that still covers the trimmed events.
 */
final class NeededSnapshots {
    private final Map<String, Snapshot> newestByKind = new HashMap<>();
    private long lastVersion = Long.MAX_VALUE;

    private record Snapshot(long version, long coveredVersion) {}

    private NeededSnapshots() {}

    /** Returns the first version of a stream to keep, or {@link Long#MAX_VALUE} for none. */
    static long firstVersion(Node node, Rule policy, StreamIdWithPartitionKey stream)
            throws IOException {
        if (!Objects.equals(stream.id(), policy.snapshots())) {
            return Long.MAX_VALUE;
        }
        EventReader reader = node.reader();
        long watermark = reader.watermark(node.partitioning().partitionOf(stream.key()));
        long firstEvent = reader.firstVersion(StreamId.of(policy.name()), stream.key(), watermark);
        if (firstEvent < 0) {
            return Long.MAX_VALUE;
        }
        NeededSnapshots found = new NeededSnapshots();
        long next = 0;
        while (next != ScanRange.NO_MORE) {
            ScanRange range = new ScanRange(next, Long.MAX_VALUE, /* isBackwards= */ false);
            next =
                    reader.scanStream(
                            stream.id(),
                            stream.key(),
                            range,
                            Long.MAX_VALUE,
                            watermark,
                            found::add);
        }
        return found.newestByKind.values().stream()
                .filter(snapshot -> snapshot.coveredVersion >= firstEvent - 1)
                .mapToLong(Snapshot::version)
                .reduce(found.lastVersion, Math::min);
    }

    private boolean add(EventView event) {
        if (!event.isErased()) {
            SnapshotStreamNaming.Header header = SnapshotStreamNaming.headerOf(metadataOf(event));
            lastVersion = event.streamVersion();
            newestByKind.merge(
                    new String(event.storedName(), UTF_8)
                            + (header == null ? "" : " " + header.kind()),
                    new Snapshot(
                            lastVersion, header == null ? Long.MAX_VALUE : header.coveredVersion()),
                    (earlier, later) ->
                            earlier.coveredVersion > later.coveredVersion ? earlier : later);
        }
        return true;
    }
}
