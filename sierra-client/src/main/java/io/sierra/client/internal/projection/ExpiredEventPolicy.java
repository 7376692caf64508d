package io.sierra.client.internal.projection;

import io.sierra.client.RefusedException;
import java.lang.System.Logger.Level;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Decides what a processor does about events that were trimmed or expired before it could handle
 * them: it either counts, logs and skips them, or stops.
 */
public final class ExpiredEventPolicy {
    private static final System.Logger LOG = System.getLogger("io.sierra.client");
    private static final long MAX_TIMEOUT_MILLIS = 16_000;

    private final String processor;
    private final @Nullable Function<String, RuntimeException> failure;

    private final AtomicLong skipped = new AtomicLong();

    /** Grows if the processor cannot continue without a reply. Subscription's thread only. */
    private long timeoutMillis = 1_000;

    /** True if the server refuses to return tombstones. Subscription's thread only. */
    private boolean isRefused;

    /**
     * Creates the policy of one processor.
     *
     * @param failure creates the exception from its message; null to skip expired events
     */
    public ExpiredEventPolicy(
            String processor, @Nullable Function<String, RuntimeException> failure) {
        this.processor = processor;
        this.failure = failure;
    }

    /**
     * Checks the sequences that a queue is about to skip, up to before {@code end}.
     *
     * @param batch the subscription's batch that contains the gap
     * @return false if they must not be skipped yet, because the tombstones are unavailable
     */
    boolean maySkip(
            PartitionQueue queue, MissedExpiredEventDetector detector, long end, long batch) {
        if (isRefused) {
            return true;
        }
        long start = queue.receivedCheckpoint().position();
        try {
            detector.refresh(start, batch);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            return false;
        } catch (ExecutionException | TimeoutException e) {
            if (failure != null && e.getCause() instanceof RefusedException refusal) {
                throw refusal;
            }
            isRefused = e.getCause() instanceof RefusedException;
            LOG.log(
                    isRefused ? Level.WARNING : Level.DEBUG,
                    "{0} cannot check for expired events: {1}",
                    processor,
                    e);
            if (!isRefused) {
                timeoutMillis = Math.min(2 * timeoutMillis, MAX_TIMEOUT_MILLIS);
                return false;
            }
        }
        MissedExpiredEventDetector.Expiry missed = detector.skip(start, end);
        if (missed != null) {
            beforeSkip(missed.streams());
            onSkipped(missed.events());
        }
        return true;
    }

    boolean stopsProcessor() {
        return failure != null;
    }

    /** Returns the timeout of a request for tombstones. */
    long timeoutMillis() {
        return timeoutMillis;
    }

    /** Throws if the processor needs every event, and otherwise logs the skip. */
    void beforeSkip(String streams) {
        if (failure != null) {
            throw failure.apply(
                    "%s cannot handle events of %s, because they have expired. To skip them, start the processor without failOnExpiredEvents()"
                            .formatted(processor, streams));
        }
        LOG.log(
                skipped.get() == 0 ? Level.WARNING : Level.DEBUG,
                "{0} is skipping expired events of {1}, so its results may be incomplete",
                processor,
                streams);
    }

    void onSkipped(long events) {
        skipped.addAndGet(events);
    }

    /** Returns the least number of events that were skipped since the start or {@link #clear}. */
    long skipped() {
        return skipped.get();
    }

    void clear() {
        skipped.set(0);
    }
}
