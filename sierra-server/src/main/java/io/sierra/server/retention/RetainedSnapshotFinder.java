package io.sierra.server.retention;

import static io.sierra.storage.read.EventFieldCopier.metadataOf;
import static java.nio.charset.StandardCharsets.UTF_8;

import io.sierra.cluster.Node;
import io.sierra.protocol.id.StreamId;
import io.sierra.storage.erase.SnapshotStreamNaming;
import io.sierra.storage.read.EventReader;
import io.sierra.storage.read.EventView;
import io.sierra.storage.read.ScanRange;
import java.io.IOException;
import java.util.HashMap;
import java.util.Map;
import java.util.Objects;

/**
 * Finds the snapshots (saved aggregate states) that retention must not delete, because clients need
 * them to rebuild the state of a stream whose old events are gone. This applies to a retention
 * policy for a single stream, while that stream has events. The newest snapshot is kept, and so is
 * the newest of each other kind of snapshot that still covers the trimmed events.
 */
final class RetainedSnapshotFinder {
    private final Map<String, Snapshot> newestByKind = new HashMap<>();
    private long lastVersion = Long.MAX_VALUE;

    private record Snapshot(long version, long coveredVersion) {}

    private RetainedSnapshotFinder() {}

    /** Returns the first version of a stream to keep, or {@link Long#MAX_VALUE} for none. */
    static long firstVersion(Node node, RetentionPolicy policy, StreamIdWithPartitionKey stream)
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
        RetainedSnapshotFinder found = new RetainedSnapshotFinder();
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
            SnapshotStreamNaming.Header header =
                    SnapshotStreamNaming.parseHeader(metadataOf(event));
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
