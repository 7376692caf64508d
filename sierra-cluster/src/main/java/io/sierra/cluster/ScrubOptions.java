package io.sierra.cluster;

import java.time.Duration;

/**
 * Settings of the scrub, which rereads sealed segments to find corruption.
 *
 * @param delay from the start to the first pass, 0 or more
 * @param bytesPerSecond maximum rate; 0 to read only where another read has met damage
 * @param interval from the end of one pass to the beginning of the next
 * @param doubt from a check that has found damage to the one that has to find the same, 0 or more:
 *     a disk may fail for a while
 */
public record ScrubOptions(Duration delay, long bytesPerSecond, Duration interval, Duration doubt) {
    public ScrubOptions {
        if (delay.isNegative()
                || bytesPerSecond < 0
                || interval.isNegative()
                || interval.isZero()
                || doubt.isNegative()) {
            throw new IllegalArgumentException(
                    "invalid scrub options: delay %s, %d bytes per second, interval %s, recheck time %s"
                            .formatted(delay, bytesPerSecond, interval, doubt));
        }
    }
}
