package io.sierra.storage.compaction;

import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Stream;

/**
 * Chooses the segment to compact when disk space is short: the one with the fewest surviving bytes.
 * Measuring reads a whole segment, so the choice is among a few segments unless none of those fits.
 */
final class SmallestSegmentChooser {
    static final int NONE = -1;

    /** Number of segments to measure before choosing the smallest. */
    private static final int COMPARED = 8;

    /** Space for the notes and directory entries that a compaction writes besides the segment. */
    private static final long OVERHEAD_BYTES = 64 << 10;

    private final Map<Integer, Long> neededBytes = new TreeMap<>();

    /** Returns the next candidate to measure, or {@link #NONE} if enough have been measured. */
    int nextToMeasure(Stream<Integer> candidates, long usableBytes) {
        boolean canChoose = neededBytes.size() >= COMPARED && missingBytes(usableBytes) == 0;
        return canChoose
                ? NONE
                : candidates
                        .filter(segment -> !neededBytes.containsKey(segment))
                        .findFirst()
                        .orElse(NONE);
    }

    /** Records the size of a segment's new file; 0 if the segment needs none. */
    void put(int segment, long lengthBytes) {
        neededBytes.put(segment, lengthBytes == 0 ? 0 : lengthBytes + OVERHEAD_BYTES);
    }

    void remove(int segment) {
        neededBytes.remove(segment);
    }

    /** Returns the measured segment with the smallest new file, or {@link #NONE}. */
    int smallest() {
        return neededBytes.entrySet().stream()
                .min(Map.Entry.comparingByValue())
                .map(Map.Entry::getKey)
                .orElse(NONE);
    }

    /** Returns how much space must be freed before the smallest new file fits. */
    long missingBytes(long usableBytes) {
        return Math.max(0, neededBytes.getOrDefault(smallest(), 0L) - usableBytes);
    }
}
