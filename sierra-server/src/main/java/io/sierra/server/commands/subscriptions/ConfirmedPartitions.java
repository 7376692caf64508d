package io.sierra.server.commands.subscriptions;

import io.sierra.cluster.Node;
import io.sierra.consumers.subscription.StalenessGuard;
import io.sierra.consumers.subscription.SubscriptionProgress;
import io.sierra.protocol.reply.Failure;
import java.util.BitSet;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * The partitions whose ends a read barrier has confirmed for one listing of consumers. The lag in
 * any other partition is unknown.
 */
final class ConfirmedPartitions {
    /** Shorter than the timeout of reads, because operators need the listing during an outage. */
    private static final long TIMEOUT_MILLIS = 2000;

    private final BitSet unconfirmed = new BitSet();

    private ConfirmedPartitions() {}

    /** Passes a barrier for each partition. Blocks. */
    static ConfirmedPartitions await(Node node, StalenessGuard guard) {
        ConfirmedPartitions result = new ConfirmedPartitions();
        if (StalenessGuard.NONE.equals(guard)) {
            return result;
        }
        Map<Integer, CompletableFuture<@Nullable Failure>> barriers = new HashMap<>();
        for (int id = 0; id < node.partitioning().partitionCount(); id++) {
            if (node.availability().knowsLeaderOf(id)) {
                barriers.put(
                        id,
                        guard.readBarrier(new int[] {id})
                                .copy()
                                .completeOnTimeout(
                                        new Failure.NoLeader(id),
                                        TIMEOUT_MILLIS,
                                        TimeUnit.MILLISECONDS));
            } else {
                result.unconfirmed.set(id);
            }
        }
        barriers.forEach((id, barrier) -> result.unconfirmed.set(id, barrier.join() != null));
        return result;
    }

    boolean coversAll() {
        return unconfirmed.isEmpty();
    }

    boolean covers(SubscriptionProgress progress) {
        return progress.positions().stream().noneMatch(at -> unconfirmed.get(at.partitionId()));
    }
}
