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
    public static boolean areIn(VerifiedMergedIndex run, TemporarySegmentIndex frames)
            throws IOException {
        for (IndexKind kind : IndexKind.values()) {
            if (!areIn(run.file(kind), frames)) return false;
        }
        return true;
    }

    /** Returns true if a file contains every entry of its kind derived from the frames. */
    static boolean areIn(IndexFile file, TemporarySegmentIndex frames) throws IOException {
        IndexKind kind = file.header().id().kind();
        return kind == IndexKind.EVENT
                ? areIn(new EventIdIndexFile(file), frames.events())
                : areIn(new PositionIndexFile(file), frames.series(kind));
    }

    private static boolean areIn(EventIdIndexFile file, EventIdIndexCursor live)
            throws IOException {
        while (live.next()) {
            if (!file.file().mayContain(live.hash())
                    || file.newestBelow(live.hash(), live.location() + 1) != live.location()) {
                return false;
            }
        }
        return true;
    }

    private static boolean areIn(PositionIndexFile file, PositionIndexCursor live)
            throws IOException {
        long[] locations = new long[256];
        while (live.next()) {
            if (!file.file().mayContain(live.keyHigh())) return false;
            for (int from = 0; from < live.count(); from += locations.length) {
                int count = Math.min(locations.length, live.count() - from);
                long first = live.firstNumber() + from;
                Arrays.fill(locations, 0, count, FrameLocation.NONE);
                var _ = file.locate(live.keyHigh(), live.keyLow(), first, first + count, locations);
                for (int i = 0; i < count; i++) {
                    long expected =
                            FrameLocation.ofUnits(live.segmentNumber(), live.units(from + i));
                    if (locations[i] != expected) return false;
                }
            }
        }
        return true;
    }
}
