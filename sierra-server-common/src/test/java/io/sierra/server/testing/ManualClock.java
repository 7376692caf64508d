package io.sierra.server.testing;

import io.sierra.server.state.ConsumerClock;
import java.time.Duration;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;

/** A clock that starts at the current time, and advances only on request or during a sleep. */
public final class ManualClock implements ConsumerClock {
    private final long startMillis = System.currentTimeMillis();
    private final AtomicLong elapsedNanos = new AtomicLong();

    public void advance(Duration duration) {
        elapsedNanos.addAndGet(duration.toNanos());
    }

    @Override
    public long nanoTime() {
        return elapsedNanos.get();
    }

    @Override
    public long millis() {
        return startMillis + TimeUnit.NANOSECONDS.toMillis(elapsedNanos.get());
    }

    @Override
    public void sleep(Duration duration) {
        advance(duration);
    }
}
