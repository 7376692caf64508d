package io.sierra.consumers.subscription;

import io.sierra.protocol.reply.Failure;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** The guard that the consumers of a cluster node share. One timer serves all that are waiting. */
final class ClusterStalenessGuard implements StalenessGuard {
    private static final long CHECK_INTERVAL_NANOS = TimeUnit.MILLISECONDS.toNanos(100);

    private final SubscriptionContext owner;
    private final Function<int[], CompletableFuture<@Nullable Failure>> readBarrier;
    private final Set<Runnable> listeners = ConcurrentHashMap.newKeySet();
    private final AtomicBoolean isCheckScheduled = new AtomicBoolean();

    ClusterStalenessGuard(
            SubscriptionContext owner,
            Function<int[], CompletableFuture<@Nullable Failure>> readBarrier) {
        this.owner = owner;
        this.readBarrier = readBarrier;
    }

    @Override
    public CompletableFuture<@Nullable Failure> readBarrier(int[] partitionIds) {
        Failure cutOff = isolationFailure();
        return cutOff == null
                ? readBarrier.apply(partitionIds)
                : CompletableFuture.completedFuture(cutOff);
    }

    @Override
    public CompletableFuture<Void> initialConnectivity() {
        return owner.connectivity().initialConnectivity();
    }

    @Override
    public @Nullable Failure isolationFailure() {
        return owner.connectivity().isIsolated() ? new Failure.NoMajority() : null;
    }

    @Override
    public void addIsolationListener(Runnable onIsolated) {
        listeners.add(onIsolated);
        scheduleCheck();
    }

    @Override
    public void removeIsolationListener(Runnable onIsolated) {
        listeners.remove(onIsolated);
    }

    private void scheduleCheck() {
        if (!listeners.isEmpty() && isCheckScheduled.compareAndSet(false, true)) {
            var _ = owner.schedule(CHECK_INTERVAL_NANOS, this::check);
        }
    }

    private void check() {
        isCheckScheduled.set(false);
        scheduleCheck();
        if (owner.connectivity().isIsolated()) {
            listeners.forEach(Runnable::run);
        }
    }
}
