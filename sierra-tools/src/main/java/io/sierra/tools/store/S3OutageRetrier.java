package io.sierra.tools.store;

import io.sierra.storage.io.StorageUnavailableException;
import java.io.IOException;
import java.time.Duration;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import java.util.function.LongConsumer;
import java.util.function.LongSupplier;

/**
 * Retries S3 requests while the service is unreachable, up to a time limit, and tells the user
 * about the wait. Thread-safe.
 */
final class S3OutageRetrier {
    static final S3OutageRetrier NONE =
            new S3OutageRetrier(Duration.ZERO, _ -> {}, System::nanoTime, _ -> {});

    private static final Duration LIMIT = Duration.ofMinutes(15);
    private static final long MIN_PAUSE_NANOS = TimeUnit.SECONDS.toNanos(2);
    private static final long MAX_PAUSE_NANOS = TimeUnit.SECONDS.toNanos(20);

    private final Duration limit;
    private final Consumer<String> report;
    private final LongSupplier nanoClock;
    private final LongConsumer sleeper;
    private final AtomicLong nextReportNanos;

    interface Request<T> {
        T send() throws IOException;
    }

    private S3OutageRetrier(
            Duration limit, Consumer<String> report, LongSupplier nanoClock, LongConsumer sleeper) {
        this.limit = limit;
        this.report = report;
        this.nanoClock = nanoClock;
        this.sleeper = sleeper;
        this.nextReportNanos = new AtomicLong(nanoClock.getAsLong());
    }

    static S3OutageRetrier patient(
            Consumer<String> report, LongSupplier nanoClock, LongConsumer sleeper) {
        return new S3OutageRetrier(LIMIT, report, nanoClock, sleeper);
    }

    /** Repeats a request while it throws {@link StorageUnavailableException}. */
    <T> T call(Request<T> request) throws IOException {
        long start = nanoClock.getAsLong();
        while (true) {
            try {
                return request.send();
            } catch (StorageUnavailableException e) {
                long now = nanoClock.getAsLong();
                if (now - start >= limit.toNanos() || Thread.currentThread().isInterrupted()) {
                    throw e;
                }
                long due = nextReportNanos.get();
                if (now - due >= 0
                        && nextReportNanos.compareAndSet(due, now + TimeUnit.MINUTES.toNanos(1))) {
                    report.accept(
                            "%s; waiting up to %d minutes for S3"
                                    .formatted(
                                            e.getMessage(),
                                            Math.ceilDiv(
                                                    limit.toNanos() - (now - start),
                                                    TimeUnit.MINUTES.toNanos(1))));
                }
                sleeper.accept(Math.clamp(now - start, MIN_PAUSE_NANOS, MAX_PAUSE_NANOS));
            }
        }
    }
}
