package io.sierra.server.state;

import java.time.Duration;

/** The source of time for consumer groups and pollers, which a test can replace. Thread-safe. */
public interface ConsumerClock {
    ConsumerClock SYSTEM =
            new ConsumerClock() {
                @Override
                public long nanoTime() {
                    return System.nanoTime();
                }

                @Override
                public long millis() {
                    return System.currentTimeMillis();
                }

                @Override
                public void sleep(Duration duration) {
                    try {
                        Thread.sleep(duration);
                    } catch (InterruptedException _) {
                        Thread.currentThread().interrupt();
                    }
                }
            };

    /** Returns the monotonic time, which only measures durations within one process. */
    long nanoTime();

    /** Returns the milliseconds since the Unix epoch, which can jump and differ between nodes. */
    long millis();

    /** Waits for a duration. An interrupt ends the wait, and remains set. */
    void sleep(Duration duration);
}
