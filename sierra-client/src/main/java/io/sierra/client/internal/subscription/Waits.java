package io.sierra.client.internal.subscription;

import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.BooleanSupplier;

/** Callers that wait for a position. Each has a future, which completes when it is reached. */
public final class Waits {
    private record Wait(BooleanSupplier isReached, CompletableFuture<Boolean> reached) {
        void check() {
            if (isReached.getAsBoolean()) {
                reached.complete(true);
            }
        }
    }

    private final Queue<Wait> waits = new ConcurrentLinkedQueue<>();

    /**
     * Waits until a position is reached, or until the time is up.
     *
     * @param isReached reads published state only, as any thread may ask it
     */
    public void await(BooleanSupplier isReached, long nanos) throws InterruptedException {
        Wait wait = new Wait(isReached, new CompletableFuture<>());
        waits.add(wait);
        try {
            wait.check(); // after adding it, so that no move is missed
            wait.reached().get(nanos, TimeUnit.NANOSECONDS);
        } catch (TimeoutException | ExecutionException e) {
            // The caller looks at the position itself.
        } finally {
            waits.remove(wait);
        }
    }

    /** Ends the waits that are over; called after a position is published. */
    public void onMoved() {
        if (!waits.isEmpty()) {
            waits.forEach(Wait::check);
        }
    }
}
