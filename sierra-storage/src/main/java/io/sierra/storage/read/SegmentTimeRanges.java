package io.sierra.storage.read;

import io.sierra.storage.concurrent.Published;
import java.util.Arrays;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * The event time range of each sealed segment, so that a search by time can skip segments. A range
 * is computed in the background after its segment is sealed. Thread-safe.
 *
 * <p>Clients may choose timestamps, so neither events nor segments are sorted by time.
 */
public final class SegmentTimeRanges {
    private static final int FIRST_CAPACITY = 16;

    /** The time ranges by segment number. They are immutable, and so safely published. */
    @Published private volatile @Nullable Range[] ranges = {};

    /** An inclusive range of timestamps since the Unix epoch; empty if last is below first. */
    public record Range(long firstNanos, long lastNanos) {

        /** Returns true if this range overlaps the given inclusive range. */
        public boolean overlaps(long fromNanos, long toNanos) {
            return firstNanos <= toNanos && fromNanos <= lastNanos;
        }
    }

    /** Returns a segment's time range; empty if it is unknown, as for the open segment. */
    public Optional<Range> get(int segmentNumber) {
        @Nullable Range[] known = ranges;
        return 0 <= segmentNumber && segmentNumber < known.length
                ? Optional.ofNullable(known[segmentNumber])
                : Optional.empty();
    }

    public synchronized void set(int segmentNumber, Range range) {
        @Nullable Range[] known = ranges;
        if (segmentNumber >= known.length) {
            known = Arrays.copyOf(known, Math.max(FIRST_CAPACITY, 2 * (segmentNumber + 1)));
        }
        known[segmentNumber] = range;
        ranges = known;
    }
}
