package io.sierra.storage.bucket.internal;

import java.time.Duration;
import java.util.function.LongSupplier;

/**
 * The grace period of an archive, and the clock that measures it and detects stalls.
 *
 * @param grace time for which the local file is kept after its copy has been verified
 * @param nanoTime a monotonic clock, so that a jump of the wall clock shortens no grace period
 */
public record ArchiveTiming(Duration grace, LongSupplier nanoTime) {
    /** A grace period of one minute. */
    public static final ArchiveTiming DEFAULT =
            new ArchiveTiming(Duration.ofSeconds(60), System::nanoTime);

    public ArchiveTiming {
        if (grace.isNegative()) {
            throw new IllegalArgumentException(
                    "the grace period for local copies of archived segments must not be negative: "
                            + grace);
        }
    }

    public long nowNanos() {
        return nanoTime.getAsLong();
    }

    /** Returns true if {@code duration} has passed since the clock showed {@code sinceNanos}. */
    public boolean hasPassed(Duration duration, long sinceNanos) {
        return Duration.ofNanos(nowNanos() - sinceNanos).compareTo(duration) >= 0;
    }
}
