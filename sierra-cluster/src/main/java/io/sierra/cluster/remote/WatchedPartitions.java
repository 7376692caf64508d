package io.sierra.cluster.remote;

import io.sierra.cluster.commit.WatchListener;
import io.sierra.storage.concurrent.Published;
import java.util.BitSet;
import java.util.function.IntPredicate;

/**
 * The partitions for whose events a consumer on this node waits. The node lists them in its
 * heartbeats, so that leaders send their ends without delay. A partition stays listed for one to
 * two {@linkplain #renew periods} after its last consumer, because a long poll soon returns.
 * Thread-safe.
 */
public final class WatchedPartitions implements WatchListener {
    private final int partitionCount;
    private final IntPredicate hasReplica;

    /** The partitions that were watched in the current period. Copied on write. */
    @Published private volatile BitSet current = new BitSet();

    /** The partitions that were watched in the previous period. Guarded by this. */
    private BitSet previous = new BitSet();

    @Published private volatile Runnable onAdded = () -> {};

    WatchedPartitions(int partitionCount, IntPredicate hasReplica) {
        this.partitionCount = partitionCount;
        this.hasReplica = hasReplica;
    }

    /** Sets the listener for newly listed partitions that have no replica on this node. */
    public void setAdditionListener(Runnable listener) {
        onAdded = listener;
    }

    /** Returns the ids of the listed partitions. */
    public synchronized BitSet ids() {
        BitSet ids = (BitSet) current.clone();
        ids.or(previous);
        return ids;
    }

    @Override
    public void onWatch(int partitionId) {
        if (!current.get(partitionId)) {
            add(partitionId, partitionId + 1);
        }
    }

    @Override
    public void onWatchAll() {
        if (current.cardinality() < partitionCount) {
            add(0, partitionCount);
        }
    }

    private void add(int firstId, int endId) {
        BitSet added = new BitSet();
        added.set(firstId, endId);
        synchronized (this) {
            BitSet next = (BitSet) current.clone();
            next.or(added);
            added.andNot(ids());
            current = next;
        }
        if (!added.stream().allMatch(hasReplica)) {
            onAdded.run();
        }
    }

    @Override
    public synchronized void renew(IntPredicate isWatched) {
        BitSet next = new BitSet();
        for (int id = 0; id < partitionCount; id++) {
            next.set(id, isWatched.test(id));
        }
        previous = current;
        current = next;
    }
}
