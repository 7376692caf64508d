package io.sierra.storage.read;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.sierra.protocol.id.PartitionKey;
import io.sierra.protocol.id.SnapshotStreams;
import io.sierra.protocol.id.StreamId;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;

/** Finds the snapshots that are not erased in a snapshot stream, under one partition key. */
public record SnapshotFinder(
        EventReader reader, StreamId snapshots, PartitionKey key, long watermark) {

    /** Returns true if an event is not erased. Under its stream's key, each one is a snapshot. */
    public boolean hasReadableEvent() throws IOException {
        return UnerasedEventCheck.hasUnerasedEvent(reader, snapshots, key, watermark);
    }

    /**
     * Returns the ranges of versions that hold readable events with the name of a snapshot, and no
     * event with another name. Under its own default key, the snapshot stream may be an unrelated
     * stream, so only the name identifies a snapshot.
     */
    public List<ScanRange> snapshotVersionRanges() throws IOException {
        RangeCollector collector = new RangeCollector();
        for (long next = 0; next != ScanRange.NO_MORE; ) {
            ScanRange rest = ScanRange.ascending(next, Long.MAX_VALUE);
            next = reader.scanStream(snapshots, key, rest, Long.MAX_VALUE, watermark, collector);
        }
        return collector.ranges;
    }

    private static final class RangeCollector implements EventVisitor {
        private final List<ScanRange> ranges = new ArrayList<>();

        /** The version after the last unrelated event. */
        private long first;

        @Override
        public boolean onEvent(EventView event) {
            if (!new String(event.storedName(), UTF_8).equals(SnapshotStreams.EVENT_NAME)) {
                first = event.streamVersion() + 1;
            } else if (!event.isErased()) {
                if (!ranges.isEmpty() && ranges.getLast().first() == first) {
                    ranges.removeLast();
                }
                ranges.add(ScanRange.ascending(first, event.streamVersion()));
            }
            return true;
        }
    }
}
