package io.sierra.cluster.scrub;

import java.time.Duration;

/**
 * Settings of the scrub, which rereads the segments to find corruption.
 *
 * @param delay time from startup to the first pass, 0 or more
 * @param bytesPerSecond maximum read rate; 0 to check only segments in which a read hit corruption
 * @param interval time from the end of one pass to the start of the next
 * @param doubt wait before corruption is rechecked, 0 or more; a disk fault may be transient
 */
public record ScrubOptions(Duration delay, long bytesPerSecond, Duration interval, Duration doubt) {
    public ScrubOptions {
        if (delay.isNegative()
                || bytesPerSecond < 0
                || interval.isNegative()
                || interval.isZero()
                || doubt.isNegative()) {
            throw new IllegalArgumentException(
                    "invalid scrub options: delay %s, %d bytes per second, interval %s, recheck time %s; the interval must be positive, and the other values must not be negative"
                            .formatted(delay, bytesPerSecond, interval, doubt));
        }
    }
}
