package io.sierra.server.retention;

import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;

/**
 * Collects event positions in a partition (sequence numbers) in any order, and joins those that lie
 * close together into ranges.
 */
final class SequenceRangeCollector {
    private final long maxDistance;

    /** The ranges by their first sequence. */
    private final NavigableMap<Long, Range> ranges = new TreeMap<>();

    /** An inclusive range whose first and last sequences were both added. */
    record Range(long first, long last) {}

    /** Neighboring sequences share a range if they differ by at most {@code maxDistance}. */
    SequenceRangeCollector(long maxDistance) {
        this.maxDistance = maxDistance;
    }

    void add(long sequence) {
        long first = sequence;
        long last = sequence;
        Map.Entry<Long, Range> below = ranges.floorEntry(sequence);
        if (below != null && sequence - below.getValue().last <= maxDistance) {
            first = below.getKey();
            last = Math.max(last, below.getValue().last);
        }
        Map.Entry<Long, Range> above = ranges.higherEntry(sequence);
        if (above != null && above.getKey() - sequence <= maxDistance) {
            last = above.getValue().last;
            ranges.remove(above.getKey());
        }
        ranges.put(first, new Range(first, last));
    }

    List<Range> ascending() {
        return List.copyOf(ranges.values());
    }
}
