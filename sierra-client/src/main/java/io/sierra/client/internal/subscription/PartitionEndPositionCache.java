package io.sierra.client.internal.subscription;

import io.sierra.client.Positions;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Caches the latest position of each partition, from which all processors of a client compute their
 * consumer lag metrics. The callers share one request and its timeout, so a metrics scrape waits at
 * most once for an unavailable store. Thread-safe.
 */
public final class PartitionEndPositionCache {
    private final long limitNanos;
    private final LongSupplier nanoTime;
    private @Nullable Request latest;

    private record Request(long startNanos, CompletableFuture<Reply> reply) {}

    private record Reply(long endNanos, Optional<Positions> ends) {}

    /** Creates a cache that waits for a request, and keeps its result, for {@code limit} each. */
    public PartitionEndPositionCache(Duration limit, LongSupplier nanoTime) {
        this.limitNanos = limit.toNanos();
        this.nanoTime = nanoTime;
    }

    /** Returns the end positions, which are empty if the request has failed or is overdue. */
    public Optional<Positions> get(Supplier<CompletableFuture<Positions>> source) {
        Request request = current(source);
        long leftNanos = limitNanos - (nanoTime.getAsLong() - request.startNanos());
        try {
            return request.reply().get(Math.max(0, leftNanos), TimeUnit.NANOSECONDS).ends();
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            return Optional.empty();
        } catch (ExecutionException | TimeoutException e) {
            return Optional.empty();
        }
    }

    private synchronized Request current(Supplier<CompletableFuture<Positions>> source) {
        long now = nanoTime.getAsLong();
        if (latest == null
                || (latest.reply().isDone()
                        && now - latest.reply().join().endNanos() > limitNanos)) {
            CompletableFuture<Reply> reply =
                    source.get()
                            .thenApply(Optional::of)
                            .exceptionally(failure -> Optional.empty())
                            .thenApply(ends -> new Reply(nanoTime.getAsLong(), ends));
            latest = new Request(now, reply);
        }
        return latest;
    }
}
