package io.sierra.consumers.subscription;

import io.sierra.cluster.commit.LeaderConnectivity;
import io.sierra.protocol.reply.Failure;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * Keeps a consumer from mistaking an outdated node for a quiet store. A consumer passes a read
 * barrier before it reports that no events remain, and fails if its node is cut off. Thread-safe;
 * never blocks.
 */
public interface StalenessGuard {
    /** Trusts the local data, as on a standalone node or after {@code READONLY}. */
    StalenessGuard NONE =
            new StalenessGuard() {
                @Override
                public CompletableFuture<@Nullable Failure> readBarrier(int[] partitionIds) {
                    return CompletableFuture.completedFuture(null);
                }

                @Override
                public CompletableFuture<Void> initialConnectivity() {
                    return LeaderConnectivity.ALONE.initialConnectivity();
                }

                @Override
                public @Nullable Failure isolationFailure() {
                    return null;
                }

                @Override
                public void addIsolationListener(Runnable onIsolated) {}

                @Override
                public void removeIsolationListener(Runnable onIsolated) {}
            };

    /** Like {@code Node.readBarrier}, but fails at once if the node is cut off. */
    CompletableFuture<@Nullable Failure> readBarrier(int[] partitionIds);

    /**
     * See {@link LeaderConnectivity#initialConnectivity}. No consumer may start before it
     * completes.
     */
    CompletableFuture<Void> initialConnectivity();

    /** Returns the failure for consumers while the node is cut off, and null otherwise. */
    @Nullable Failure isolationFailure();

    /** Adds a listener, which is called repeatedly while the node is cut off and must not block. */
    void addIsolationListener(Runnable onIsolated);

    void removeIsolationListener(Runnable onIsolated);
}
