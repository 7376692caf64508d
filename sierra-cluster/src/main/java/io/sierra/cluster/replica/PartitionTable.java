package io.sierra.cluster.replica;

import io.sierra.cluster.partition.Member;
import io.sierra.protocol.internal.Internal;
import io.sierra.storage.concurrent.Published;
import java.util.concurrent.atomic.AtomicIntegerArray;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicReferenceArray;
import java.util.function.IntConsumer;
import org.jspecify.annotations.Nullable;

/** Publishes the state of the local replicas to threads that do not own them. Thread-safe. */
public final class PartitionTable {
    /** Sentinel node index: no leader is known. */
    public static final int NOBODY = -1;

    private final AtomicIntegerArray leaders;
    private final AtomicReferenceArray<PartitionView> views;
    private final AtomicLong version = new AtomicLong();
    @Published private volatile IntConsumer onLeaderChanged = _ -> {};

    public PartitionTable(int partitionCount) {
        leaders = new AtomicIntegerArray(partitionCount);
        views = new AtomicReferenceArray<>(partitionCount);
        for (int id = 0; id < partitionCount; id++) {
            leaders.set(id, NOBODY);
            views.set(id, PartitionView.UNKNOWN);
        }
    }

    /** Sets the listener that receives a partition id whenever its leader changes or is lost. */
    public void onLeaderChanged(IntConsumer listener) {
        onLeaderChanged = listener;
    }

    /** Index of the node that leads a partition, or {@link #NOBODY}. */
    public int leaderOf(int partitionId) {
        return leaders.get(partitionId);
    }

    /** Returns the most recently published state of a partition. */
    public PartitionView viewOf(int partitionId) {
        return views.get(partitionId);
    }

    void setLeader(int partitionId, @Nullable Member leader) {
        leaders.set(partitionId, leader == null ? NOBODY : leader.node());
        version.incrementAndGet();
        onLeaderChanged.accept(partitionId);
    }

    public void setView(int partitionId, PartitionView view) {
        if (!view.differsOnlyByCommits(views.getAndSet(partitionId, view))) {
            version.incrementAndGet();
        }
    }

    /** Returns a number that grows after each change other than ordinary commits. */
    @Internal
    public long version() {
        return version.get();
    }
}
