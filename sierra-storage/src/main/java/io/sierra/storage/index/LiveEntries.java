package io.sierra.storage.index;

import java.io.IOException;
import java.util.Arrays;

/**
 * Compares a stale index with the frames of a segment. It may lead to more than they have, since
 * events have expired, but must have all that they give.
 */
public final class LiveEntries {
    private LiveEntries() {}

    /** Whether a run has all that the frames of one of its segments give. */
    public static boolean areIn(CheckedRun run, ScannedIndex frames) throws IOException {
        for (IndexKind kind : IndexKind.values()) {
            if (!areIn(run.file(kind), frames)) return false;
        }
        return true;
    }

    /** Whether a file has all entries of its kind. */
    static boolean areIn(IndexFile file, ScannedIndex frames) throws IOException {
        IndexKind kind = file.header().id().kind();
        return kind == IndexKind.EVENT
                ? areIn(new EventIndexFile(file), frames.events())
                : areIn(new SeriesIndexFile(file), frames.series(kind));
    }

    private static boolean areIn(EventIndexFile file, EventCursor live) throws IOException {
        while (live.next()) {
            if (!file.file().mayContain(live.hash())
                    || file.newestBelow(live.hash(), live.location() + 1) != live.location()) {
                return false;
            }
        }
        return true;
    }

    private static boolean areIn(SeriesIndexFile file, SeriesCursor live) throws IOException {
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
