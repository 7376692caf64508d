package io.sierra.client.internal.history;

import io.sierra.client.internal.request.ScanTarget;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;

/**
 * Verifies that a consumer's checkpoint still matches the store's history, before {@code awaitPast}
 * tells a caller that the consumer has processed its append. An append can reach a store that was
 * restored from a backup before the consumer has noticed the restore, so each partition is checked
 * again after the client reconnects. Thread-safe.
 */
public final class CheckpointVerifier {
    /** The least time for a check, so that a call without a timeout can succeed. */
    private static final long MIN_WAIT_NANOS = TimeUnit.SECONDS.toNanos(1);

    private final CheckpointDivergenceCheck check;

    /** The connection epoch of the last successful check, by partition. */
    private final Map<Integer, Long> verified = new ConcurrentHashMap<>();

    public CheckpointVerifier(CheckpointDivergenceCheck check) {
        this.check = check;
    }

    /** Returns false if the store has diverged from the checkpoint or does not reply in time. */
    public boolean isInStore(int partition, AnchoredCheckpoint checkpoint, long timeoutNanos) {
        long epoch = check.dispatcher().connectionEpoch();
        if (verified.getOrDefault(partition, -1L) == epoch) {
            return true;
        }
        try {
            var unused =
                    check.verify(ScanTarget.ofPartition(partition), checkpoint)
                            .get(Math.max(timeoutNanos, MIN_WAIT_NANOS), TimeUnit.NANOSECONDS);
            verified.put(partition, epoch);
            return true;
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            return false;
        } catch (ExecutionException | TimeoutException e) {
            return false; // the consumer reports a divergence when it reconnects
        }
    }
}
