package io.sierra.kafka;

import java.time.Duration;
import java.util.function.LongSupplier;

/** Limits an action to once a minute. The action is due initially. Not thread-safe. */
final class OncePerMinuteLimiter {
    static final Duration INTERVAL = Duration.ofMinutes(1);

    private final LongSupplier nanoClock;
    private long dueNanos;

    OncePerMinuteLimiter(LongSupplier nanoClock) {
        this.nanoClock = nanoClock;
        this.dueNanos = nanoClock.getAsLong();
    }

    boolean isDue() {
        return nanoClock.getAsLong() - dueNanos >= 0;
    }

    void onDone() {
        dueNanos = nanoClock.getAsLong() + INTERVAL.toNanos();
    }
}
