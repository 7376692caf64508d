package io.sierra.storage.index;

import java.io.IOException;
import java.util.Arrays;

/**
 * Checks that an index from before a compaction still covers all events that remain in its segment.
 * The index may have additional entries, for events that have since expired.
 */
public final class StaleIndexCheck {
    private StaleIndexCheck() {}

    /** Returns true if a run contains every entry derived from the frames of a segment. */
    public static boolean coversAllEntries(VerifiedMergedIndex run, TemporarySegmentIndex frames)
            throws IOException {
        for (IndexKind kind : IndexKind.values()) {
            if (!coversAllEntries(run.file(kind), frames)) return false;
        }
        return true;
    }

    /** Returns true if a file contains every entry of its kind derived from the frames. */
    static boolean coversAllEntries(IndexFile file, TemporarySegmentIndex frames)
            throws IOException {
        IndexKind kind = file.header().id().kind();
        return kind == IndexKind.EVENT
                ? coversAllEntries(new EventIdIndexFile(file), frames.events())
                : coversAllEntries(new PositionIndexFile(file), frames.series(kind));
    }

    private static boolean coversAllEntries(EventIdIndexFile file, EventIdIndexCursor live)
            throws IOException {
        while (live.next()) {
            if (!file.file().mayContain(live.hash())
                    || file.newestBelow(live.hash(), live.location() + 1) != live.location()) {
                return false;
            }
        }
        return true;
    }

    private static boolean coversAllEntries(PositionIndexFile file, PositionIndexCursor live)
            throws IOException {
        long[] locations = new long[256];
        while (live.next()) {
            if (!file.file().mayContain(live.keyHigh())) return false;
            for (int from = 0; from < live.eventCount(); from += locations.length) {
                int count = Math.min(locations.length, live.eventCount() - from);
                long first = live.firstVersionOrSequence() + from;
                Arrays.fill(locations, 0, count, FrameLocation.NONE);
                var _ = file.locate(live.keyHigh(), live.keyLow(), first, first + count, locations);
                for (int i = 0; i < count; i++) {
                    long expected =
                            FrameLocation.ofUnits(
                                    live.segmentNumber(), live.frameOffsetUnits(from + i));
                    if (locations[i] != expected) return false;
                }
            }
        }
        return true;
    }
}
