package io.sierra.storage.read;

import io.sierra.storage.concurrent.Published;
import java.util.Arrays;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * Time ranges of the events in the sealed segments of a bucket, so that a search for a time need
 * not read all of them. Most are known: they are found out in the background after a segment was
 * sealed. May be used from any thread.
 *
 * <p>Clients may choose the time of an event, so neither events nor segments are in the order of
 * their times.
 */
public final class SegmentTimes {
    private static final int FIRST_CAPACITY = 16;

    /** By segment number. Ranges are immutable, so every thread sees all of one. */
    @Published private volatile @Nullable Range[] ranges = {};

    /**
     * Times of events since the Unix epoch.
     *
     * @param firstNanos of the earliest event
     * @param lastNanos of the latest event, inclusive; less than the first if there is none
     */
    public record Range(long firstNanos, long lastNanos) {

        /** Whether an event may be of a time from the first to the last of these, inclusive. */
        public boolean overlaps(long fromNanos, long toNanos) {
            return firstNanos <= toNanos && fromNanos <= lastNanos;
        }
    }

    /** Times of a segment; empty if they are not known, as those of the open one. */
    public Optional<Range> of(int segmentNumber) {
        @Nullable Range[] known = ranges;
        return 0 <= segmentNumber && segmentNumber < known.length
                ? Optional.ofNullable(known[segmentNumber])
                : Optional.empty();
    }

    /** Notes the times of a sealed segment. */
    public synchronized void set(int segmentNumber, Range range) {
        @Nullable Range[] known = ranges;
        if (segmentNumber >= known.length) {
            known = Arrays.copyOf(known, Math.max(FIRST_CAPACITY, 2 * (segmentNumber + 1)));
        }
        known[segmentNumber] = range;
        ranges = known;
    }
}
