package io.sierra.cluster.replica;

import io.sierra.cluster.partition.Member;
import io.sierra.storage.concurrent.Published;
import java.util.concurrent.atomic.AtomicIntegerArray;
import java.util.concurrent.atomic.AtomicReferenceArray;
import java.util.function.IntConsumer;
import org.jspecify.annotations.Nullable;

/** State of all partitions, as far as known here, for threads that do not own them. Any thread. */
public final class PartitionTable {
    /** Index instead of a node's: no leader is known. */
    public static final int NOBODY = -1;

    private final AtomicIntegerArray leaders;
    private final AtomicReferenceArray<PartitionView> views;
    @Published private volatile IntConsumer onLeaderChanged = _ -> {};

    /** Creates a table of so many partitions, of which nothing is known. */
    public PartitionTable(int partitionCount) {
        leaders = new AtomicIntegerArray(partitionCount);
        views = new AtomicReferenceArray<>(partitionCount);
        for (int id = 0; id < partitionCount; id++) {
            leaders.set(id, NOBODY);
            views.set(id, PartitionView.UNKNOWN);
        }
    }

    /** Sets the listener for the ids of partitions that have another leader, or none. */
    public void onLeaderChanged(IntConsumer listener) {
        onLeaderChanged = listener;
    }

    /** Index of the node that leads a partition, or {@link #NOBODY}. */
    public int leaderOf(int partitionId) {
        return leaders.get(partitionId);
    }

    /** State of a partition a moment ago. */
    public PartitionView viewOf(int partitionId) {
        return views.get(partitionId);
    }

    void setLeader(int partitionId, @Nullable Member leader) {
        leaders.set(partitionId, leader == null ? NOBODY : leader.node());
        onLeaderChanged.accept(partitionId);
    }

    public void setView(int partitionId, PartitionView view) {
        views.set(partitionId, view);
    }
}
