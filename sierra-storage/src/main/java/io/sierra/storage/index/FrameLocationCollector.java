package io.sierra.storage.index;

import java.io.IOException;
import java.util.Arrays;
import java.util.function.IntToLongFunction;

/** Collects the frame locations of a segment from its partition index files. */
final class FrameLocationCollector {
    private final int segment;
    private final IntToLongFunction firstSequence;
    private long[] locations = {};
    private int count;

    /** Creates a collector; {@code firstSequence} gives each partition's start sequence. */
    FrameLocationCollector(int segment, IntToLongFunction firstSequence) {
        this.segment = segment;
        this.firstSequence = firstSequence;
    }

    /** Collects the locations, replacing earlier results, and returns the number of events. */
    long findIn(IndexView snapshot) throws IOException {
        count = 0;
        for (IndexTable table : snapshot.tables()) {
            if (!table.segments().contains(segment)) continue;
            PositionIndexCursor cursor =
                    table.series(IndexKind.PARTITION)
                            .copyingCursor(new SegmentRange(segment, segment));
            while (cursor.next()) {
                add(cursor);
            }
        }
        return count;
    }

    private void add(PositionIndexCursor partition) throws IOException {
        long skipped =
                firstSequence.applyAsLong((int) partition.keyLow())
                        - partition.firstVersionOrSequence();
        int first = Math.clamp(skipped, 0, partition.eventCount());
        int needed = count + partition.eventCount() - first;
        if (needed > locations.length) {
            locations = Arrays.copyOf(locations, Math.max(needed, count + count / 2));
        }
        for (int i = first; i < partition.eventCount(); i++) {
            locations[count++] = FrameLocation.ofUnits(segment, partition.frameOffsetUnits(i));
        }
    }

    /** Returns the collected {@link FrameLocation}s, sorted and without duplicates. */
    long[] locations() {
        Arrays.sort(locations, 0, count);
        int distinct = 0;
        for (int i = 0; i < count; i++) {
            if (i == 0 || locations[i] != locations[i - 1]) locations[distinct++] = locations[i];
        }
        return Arrays.copyOf(locations, distinct);
    }
}
