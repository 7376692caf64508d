package io.sierra.client.internal.projection;

import io.sierra.client.RefusedException;
import io.sierra.client.internal.Published;
import java.lang.System.Logger.Level;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeoutException;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** Counts and logs the expired events that a processor skips, or stops the processor at them. */
public final class ExpiredEvents {
    private static final System.Logger LOG = System.getLogger("io.sierra.client");

    private final String processor;
    private final @Nullable Function<String, RuntimeException> failure;

    /** Written by the subscription's thread, or by the processor's while there is none. */
    @Published private volatile long skipped;

    /** True if the server refuses to return tombstones. Subscription's thread only. */
    private boolean isRefused;

    /**
     * Creates the policy of one processor.
     *
     * @param failure creates the exception from its message; null to skip expired events
     */
    public ExpiredEvents(String processor, @Nullable Function<String, RuntimeException> failure) {
        this.processor = processor;
        this.failure = failure;
    }

    /**
     * Checks the sequences that a queue is about to skip, up to before {@code end}.
     *
     * @return false if they must not be skipped yet, because the tombstones are unavailable
     */
    boolean maySkip(PartitionQueue queue, ExpiryDetector detector, long end) {
        if (isRefused) {
            return true;
        }
        long start = queue.receivedCheckpoint().position();
        try {
            detector.refresh(start);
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
            if (failure != null) {
                return false;
            }
        }
        ExpiryDetector.Expiry missed = detector.skip(start, end);
        if (missed != null) {
            report(missed);
        }
        return true;
    }

    private void report(ExpiryDetector.Expiry missed) {
        if (failure != null) {
            throw failure.apply(
                    "%s cannot handle events of %s, because they have expired. To skip them, start the processor without failOnExpiredEvents()"
                            .formatted(processor, missed.streams()));
        }
        long before = skipped;
        skipped = before + missed.events();
        LOG.log(
                before == 0 ? Level.WARNING : Level.DEBUG,
                "{0} is skipping expired events of {1}, so its results may be incomplete",
                processor,
                missed.streams());
    }

    /** Returns the least number of events that were skipped since the start or {@link #clear}. */
    long skipped() {
        return skipped;
    }

    void clear() {
        skipped = 0;
    }
}
