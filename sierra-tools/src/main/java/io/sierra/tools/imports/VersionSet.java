package io.sierra.tools.imports;

import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;

/** A set of stream versions that takes memory only for each run of consecutive versions. */
final class VersionSet {
    /** An inclusive range of stream versions. */
    record Range(long first, long last) {
        boolean contains(long version) {
            return first <= version && version <= last;
        }
    }

    /** The last version of each run, by its first version. */
    private final NavigableMap<Long, Long> runs = new TreeMap<>();

    void add(long version) {
        if (contains(version)) {
            return;
        }
        long first = contains(version - 1) ? runs.floorKey(version) : version;
        Long last = runs.remove(version + 1);
        runs.put(first, last == null ? version : last);
    }

    boolean contains(long version) {
        return intersects(new Range(version, version));
    }

    boolean intersects(Range range) {
        Map.Entry<Long, Long> run = runs.floorEntry(range.last());
        return run != null && run.getValue() >= range.first();
    }

    /** Returns the highest version up to {@code limit} that the set lacks, which may be -1. */
    long lastMissing(long limit) {
        return contains(limit) ? runs.floorKey(limit) - 1 : limit;
    }

    boolean isEmpty() {
        return runs.isEmpty();
    }

    long size() {
        return ranges().stream().mapToLong(range -> range.last() - range.first() + 1).sum();
    }

    List<Range> ranges() {
        return runs.entrySet().stream()
                .map(run -> new Range(run.getKey(), run.getValue()))
                .toList();
    }
}
