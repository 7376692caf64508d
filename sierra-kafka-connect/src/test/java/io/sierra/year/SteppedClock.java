package io.sierra.year;

import io.sierra.server.state.ConsumerClock;
import io.sierra.storage.age.ClockJumpDetector;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;

/**
 * The wall clock and the monotonic clock of retention, deadlines, compaction, groups and backups.
 * Both run at the speed of real time between the steps. Elections keep the system's clock.
 */
final class SteppedClock implements InstantSource, ConsumerClock {
    private final long originMillis;
    private final AtomicLong offsetNanos = new AtomicLong(-System.nanoTime());

    /** Starts in the past, because backups distrust a clock that is ahead of the file system's. */
    SteppedClock(Duration ago) {
        originMillis = System.currentTimeMillis() - ago.toMillis();
    }

    void step(Duration step) {
        if (step.compareTo(ClockJumpDetector.MAX_STEP) >= 0) {
            throw new IllegalArgumentException("a step of " + step + " suspends retention");
        }
        offsetNanos.addAndGet(step.toNanos());
    }

    @Override
    public long nanoTime() {
        return System.nanoTime() + offsetNanos.get();
    }

    @Override
    public long millis() {
        return originMillis + TimeUnit.NANOSECONDS.toMillis(nanoTime());
    }

    @Override
    public Instant instant() {
        return Instant.ofEpochMilli(millis());
    }

    @Override
    public void sleep(Duration duration) {
        ConsumerClock.SYSTEM.sleep(duration);
    }
}
