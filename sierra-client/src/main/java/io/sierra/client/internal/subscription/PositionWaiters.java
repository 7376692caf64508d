package io.sierra.client.internal.subscription;

import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.BooleanSupplier;

/** Lets threads wait until a subscription or partition reaches a position. */
public final class PositionWaiters {
    private record Wait(BooleanSupplier isReached, CompletableFuture<Boolean> reached) {
        void check() {
            if (isReached.getAsBoolean()) {
                reached.complete(true);
            }
        }
    }

    private final Queue<Wait> waits = new ConcurrentLinkedQueue<>();

    /** Waits until the timeout or until {@code isReached}, which any thread may call, is true. */
    public void await(BooleanSupplier isReached, long nanos) throws InterruptedException {
        Wait wait = new Wait(isReached, new CompletableFuture<>());
        waits.add(wait);
        try {
            wait.check(); // after registering, so that no update is missed
            wait.reached().get(nanos, TimeUnit.NANOSECONDS);
        } catch (TimeoutException | ExecutionException e) {
            // The caller checks the position itself.
        } finally {
            waits.remove(wait);
        }
    }

    /** Wakes the waiters whose position is reached. Call this after publishing a new position. */
    public void onMoved() {
        if (!waits.isEmpty()) {
            waits.forEach(Wait::check);
        }
    }
}
