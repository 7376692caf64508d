package io.sierra.tools.imports;

import io.sierra.tools.format.EventLine;
import org.agrona.collections.Long2LongHashMap;
import org.jspecify.annotations.Nullable;

/**
 * Finds the streams of a file that have no versions and are sorted newest first. An instance covers
 * one slice of the streams, which bounds its memory.
 */
final class NewestFirstCheck {
    /** The most memory that a stream takes while the table grows. */
    static final int STREAM_BYTES = 80;

    private final ImportOptions options;
    private final Slice slice;
    private final Long2LongHashMap trends = new Long2LongHashMap(TimeTrend.NONE);

    NewestFirstCheck(ImportOptions options, Slice slice) {
        this.options = options;
        this.slice = slice;
    }

    void add(EventLine line) {
        Long millis = line.timestampMillis();
        if (millis != null && options.checksTimeOf(line)) {
            long hash = line.streamHash();
            if (slice.contains(hash)) {
                trends.put(hash, TimeTrend.next(trends.get(hash), millis));
            }
        }
    }

    long sizeBytes() {
        return (long) trends.size() * STREAM_BYTES;
    }

    boolean hasProblems() {
        return trends.values().stream().anyMatch(TimeTrend::onlyFalls);
    }

    /** Takes a line of a second pass; returns a problem for the first line of each such stream. */
    @Nullable String problemOf(EventLine line) {
        return TimeTrend.onlyFalls(trends.remove(line.streamHash()))
                ? "the times of stream %s fall and never rise, so the file seems to be sorted newest first: %s"
                        .formatted(line.stream(), TimeTrend.REMEDY)
                : null;
    }
}
