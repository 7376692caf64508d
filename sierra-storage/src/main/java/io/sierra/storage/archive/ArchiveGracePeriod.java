package io.sierra.storage.archive;

import java.time.Duration;
import java.util.function.LongSupplier;

/**
 * How long a segment's local file is kept after it was copied to cold storage, and the clock that
 * measures this grace period and detects stalls.
 *
 * @param grace time for which the local file is kept after its copy has been verified
 * @param nanoTime a monotonic clock, so that a jump of the wall clock shortens no grace period
 */
public record ArchiveGracePeriod(Duration grace, LongSupplier nanoTime) {
    /** A grace period of one minute. */
    public static final ArchiveGracePeriod DEFAULT =
            new ArchiveGracePeriod(Duration.ofSeconds(60), System::nanoTime);

    public ArchiveGracePeriod {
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
