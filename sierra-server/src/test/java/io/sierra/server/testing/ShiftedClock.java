package io.sierra.server.testing;

import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.concurrent.atomic.AtomicLong;

/** The system clock plus an offset that tests can change. */
public final class ShiftedClock implements InstantSource {
    private final AtomicLong shiftMillis = new AtomicLong();

    public void shift(Duration step) {
        shiftMillis.addAndGet(step.toMillis());
    }

    @Override
    public Instant instant() {
        return Instant.now().plusMillis(shiftMillis.get());
    }
}
