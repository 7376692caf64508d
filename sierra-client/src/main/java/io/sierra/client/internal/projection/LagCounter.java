package io.sierra.client.internal.projection;

import io.sierra.client.internal.request.EventLookup;
import java.util.Collection;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;

/** Computes a processor's consumer lag, without the sequences that restores have skipped. */
record LagCounter(EventLookup lookup) {
    /** A restore skips at least this many sequences, and no partition has as many events. */
    private static final long MIN_JUMP = 1_000_000_000_000L;

    private static final long TIMEOUT_MILLIS = 1_000;

    /** Returns the number of unhandled events, or NaN if a jump cannot be located. */
    double count(Collection<PartitionQueue> queues, Map<Integer, Long> ends) {
        CompletableFuture<Long> total = CompletableFuture.completedFuture(0L);
        for (PartitionQueue queue : queues) {
            long end = ends.getOrDefault(queue.partition, 0L);
            CompletableFuture<Long> lag = between(queue.partition, queue.handledPosition(), end);
            total = total.thenCombine(lag, Long::sum);
        }
        try {
            return total.get(TIMEOUT_MILLIS, TimeUnit.MILLISECONDS);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            return Double.NaN;
        } catch (ExecutionException | TimeoutException e) {
            return Double.NaN;
        }
    }

    /** Finds the events on both sides of each jump. Sends no request if the range has no jump. */
    private CompletableFuture<Long> between(int partition, long start, long end) {
        if (end - start < MIN_JUMP) {
            return CompletableFuture.completedFuture(Math.max(0, end - start));
        }
        long insideJump = start + MIN_JUMP - 1;
        CompletableFuture<Long> before =
                lookup.firstSequence(partition, insideJump, start)
                        .thenApply(last -> last.orElse(start - 1) + 1 - start);
        CompletableFuture<Long> after =
                lookup.firstSequence(partition, insideJump + 1, Long.MAX_VALUE)
                        .thenCompose(first -> between(partition, first.orElse(end), end));
        return before.thenCombine(after, Long::sum);
    }
}
