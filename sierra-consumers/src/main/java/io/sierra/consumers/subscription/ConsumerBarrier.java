package io.sierra.consumers.subscription;

import io.sierra.protocol.reply.Failure;
import java.util.Arrays;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * The read barrier of one poll or subscription, which keeps reading while the barrier is pending.
 * Only a read that begins after the barrier has passed proves that no events remain. Not
 * thread-safe.
 */
public final class ConsumerBarrier {
    private final StalenessGuard guard;

    private int @Nullable [] partitionIds;
    private @Nullable CompletableFuture<@Nullable Failure> result;

    public ConsumerBarrier(StalenessGuard guard) {
        this.guard = guard;
    }

    /**
     * Starts the barrier, unless it has been started for the same partitions.
     *
     * @param onDone called on any thread once the barrier has passed or failed
     */
    public void start(int[] ids, Runnable onDone) {
        if (isNeeded() && !Arrays.equals(ids, partitionIds)) {
            partitionIds = ids;
            result = guard.readBarrier(ids);
            var _ = result.thenRun(onDone);
        }
    }

    /** Returns false if the local data is trusted, so that the barrier has always passed. */
    boolean isNeeded() {
        return !StalenessGuard.NONE.equals(guard);
    }

    /** Returns true if the barrier has passed for these partitions. */
    public boolean hasPassed(int[] ids) {
        return !isNeeded() || (isDone() && failure() == null && Arrays.equals(ids, partitionIds));
    }

    boolean isStarted() {
        return result != null;
    }

    boolean isDone() {
        return result != null && result.isDone();
    }

    /** Returns why the barrier has failed, or null. */
    public @Nullable Failure failure() {
        return result == null ? null : result.getNow(null);
    }

    /** Forgets the barrier, so that {@link #start} begins a new one. */
    void reset() {
        partitionIds = null;
        result = null;
    }
}
