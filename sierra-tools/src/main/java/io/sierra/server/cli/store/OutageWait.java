package io.sierra.server.cli.store;

import io.sierra.storage.io.UnreachableException;
import java.io.IOException;
import java.time.Duration;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import java.util.function.LongConsumer;
import java.util.function.LongSupplier;

/** Decides how long requests wait for the end of an S3 outage. Thread-safe. */
final class OutageWait {
    static final OutageWait NONE =
            new OutageWait(Duration.ZERO, _ -> {}, System::nanoTime, _ -> {});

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

    private OutageWait(
            Duration limit, Consumer<String> report, LongSupplier nanoClock, LongConsumer sleeper) {
        this.limit = limit;
        this.report = report;
        this.nanoClock = nanoClock;
        this.sleeper = sleeper;
        this.nextReportNanos = new AtomicLong(nanoClock.getAsLong());
    }

    static OutageWait patient(
            Consumer<String> report, LongSupplier nanoClock, LongConsumer sleeper) {
        return new OutageWait(LIMIT, report, nanoClock, sleeper);
    }

    /** Repeats a request while it throws {@link UnreachableException}. */
    <T> T call(Request<T> request) throws IOException {
        long start = nanoClock.getAsLong();
        while (true) {
            try {
                return request.send();
            } catch (UnreachableException e) {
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
