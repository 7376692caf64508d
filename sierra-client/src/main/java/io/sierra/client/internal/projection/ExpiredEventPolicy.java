package io.sierra.client.internal.projection;

import io.sierra.client.ExpiredEventsException;
import io.sierra.client.RefusedException;
import java.lang.System.Logger.Level;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicLong;

/**
 * Decides what a consumer does about events that were trimmed or expired before it could handle
 * them: it either counts, logs and skips them, or stops.
 */
public final class ExpiredEventPolicy {
    private static final System.Logger LOG = System.getLogger("io.sierra.client");
    private static final long MAX_TIMEOUT_MILLIS = 16_000;

    private final String consumer;
    private final boolean allowsExpired;

    private final AtomicLong skipped = new AtomicLong();

    /** Grows if the consumer cannot continue without a reply. Subscription's thread only. */
    private long timeoutMillis = 1_000;

    /** True if the server refuses to return tombstones. Subscription's thread only. */
    private boolean isRefused;

    public ExpiredEventPolicy(String consumer, boolean allowsExpired) {
        this.consumer = consumer;
        this.allowsExpired = allowsExpired;
    }

    /**
     * Checks the sequences that a consumer is about to skip, from {@code start} to before {@code
     * end}.
     *
     * @param batch the subscription's batch that contains the gap
     * @return false if they must not be skipped yet, because the tombstones are unavailable
     */
    boolean maySkip(MissedExpiredEventDetector detector, long start, long end, long batch) {
        if (isRefused) {
            return true;
        }
        try {
            detector.refresh(start, batch);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            return false;
        } catch (ExecutionException | TimeoutException e) {
            if (!allowsExpired && e.getCause() instanceof RefusedException refusal) {
                throw new ExpiredEventsException(
                        "%s cannot tell whether its events have expired (%s). Let the user read the stream $erased, or call allowExpired()"
                                .formatted(consumer, refusal.getMessage()));
            }
            isRefused = e.getCause() instanceof RefusedException;
            LOG.log(
                    isRefused ? Level.WARNING : Level.DEBUG,
                    "{0} cannot check for expired events: {1}",
                    consumer,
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
        return !allowsExpired;
    }

    /** Returns the timeout of a request for tombstones. */
    long timeoutMillis() {
        return timeoutMillis;
    }

    /** Throws if the consumer needs every event, and otherwise logs the skip. */
    void beforeSkip(String streams) {
        if (!allowsExpired) {
            throw new ExpiredEventsException(
                    "%s cannot handle events of %s, because they have expired. Exclude these streams with streamsWithPrefix(...), or accept the gap with allowExpired(). In Spring, set streams or allowExpired"
                            .formatted(consumer, streams));
        }
        LOG.log(
                skipped.get() == 0 ? Level.WARNING : Level.DEBUG,
                "{0} is skipping expired events of {1}, so its results may be incomplete",
                consumer,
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
