package io.sierra.cluster.remote;

import io.sierra.cluster.ClusterStatus.Conflict;
import io.sierra.cluster.partition.Member;
import io.sierra.cluster.partition.Terms;
import io.sierra.cluster.replica.PartitionTable;
import io.sierra.cluster.replica.PartitionView;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicIntegerArray;
import java.util.concurrent.atomic.AtomicLongArray;
import java.util.concurrent.atomic.AtomicReferenceArray;
import org.jspecify.annotations.Nullable;

/**
 * State of all partitions, as far as known here: from this node's own replicas, and for other
 * partitions from their leaders. Any thread.
 */
public final class KnownPartitions {
    /**
     * Silence after which a leader is not heard any more: it repeats its metadata every two
     * seconds.
     */
    private static final long NEWS_NANOS = TimeUnit.SECONDS.toNanos(5);

    private volatile Member self;
    private final PartitionTable table;
    private final AtomicReferenceArray<@Nullable PartitionMetadata> metadata;

    /** Times at which {@link #metadata} came or was repeated, by partition id. */
    private final AtomicLongArray toldNanos;

    /** Exclusive ends of what is confirmed, as other nodes have told; they never fall. */
    private final AtomicLongArray ends;

    /** Nodes that have gone, as 1 by node index: their partitions have no leader. */
    private final AtomicIntegerArray gone;

    /** Begins with what the table says. */
    public KnownPartitions(Member self, PartitionTable table, int partitionCount) {
        this.self = self;
        this.table = table;
        this.metadata = new AtomicReferenceArray<>(partitionCount);
        this.toldNanos = new AtomicLongArray(partitionCount);
        this.ends = new AtomicLongArray(partitionCount);
        this.gone = new AtomicIntegerArray(Terms.MAX_NODES);
    }

    /** Changes the incarnation of this node. */
    void beginIncarnation(Member member) {
        self = member;
    }

    /**
     * Whether this node is a voter of a partition, and so has all of it, except for entries that
     * are on their way.
     */
    public boolean isHere(int partitionId) {
        PartitionView view = table.viewOf(partitionId);
        PartitionMetadata told = metadata.get(partitionId);
        long toldIndex = told == null ? 0 : told.configurationIndex();
        if (view.conflict() != null) {
            return false;
        }
        if (view.voters().contains(self)) {
            // A node that was left out of the voters has no entry in its log that says so.
            return toldIndex <= view.configurationIndex();
        }
        // A list that is not confirmed yet leaves no node out.
        return view.confirmedIndex() < view.configurationIndex()
                && toldIndex < view.configurationIndex();
    }

    public boolean isKnown(int partitionId) {
        return metadata.get(partitionId) != null
                || isHere(partitionId)
                || isInConflict(partitionId);
    }

    /** Whether this node has confirmed events that the others have gone on without. */
    public boolean isInConflict(int partitionId) {
        return table.viewOf(partitionId).conflict() != null;
    }

    /** Index of the node that leads a partition, or {@link PartitionTable#NOBODY}. */
    public int leaderOf(int partitionId) {
        PartitionMetadata told = metadata.get(partitionId);
        int leader = table.leaderOf(partitionId);
        if (told == null
                || leader == self.node()
                || (leader != PartitionTable.NOBODY && isHere(partitionId))) {
            return leader;
        }
        return gone.get(told.leader()) == 0 ? told.leader() : PartitionTable.NOBODY;
    }

    /**
     * Index of the node that leads a partition, or {@link PartitionTable#NOBODY} if this node has
     * not heard its metadata lately.
     */
    public int heardLeaderOf(int partitionId) {
        PartitionView view = table.viewOf(partitionId);
        if (isHere(partitionId) || view.conflict() != null) {
            Member leader = view.leader();
            return leader == null ? PartitionTable.NOBODY : leader.node();
        }
        boolean isTold =
                metadata.get(partitionId) != null
                        && System.nanoTime() - toldNanos.get(partitionId) < NEWS_NANOS;
        return isTold ? leaderOf(partitionId) : PartitionTable.NOBODY;
    }

    /** State of a partition as seen here, or by its leader if this node has no part in it. */
    public PartitionView viewOf(int partitionId) {
        PartitionView view = table.viewOf(partitionId);
        PartitionMetadata told = metadata.get(partitionId);
        if (told == null || isHere(partitionId)) {
            return view;
        }
        return new PartitionView(
                /* leader= */ null,
                told.term(),
                told.configurationIndex(),
                told.confirmedIndex(),
                view.lastIndex(),
                told.voters().stream().map(node -> new Member(node, /* incarnation= */ 0)).toList(),
                view.leaderChanges(),
                view.lag(),
                view.conflict());
    }

    /** Whether a node decides about a partition, and so has a copy that is up to date. */
    boolean isVoter(int node, int partitionId) {
        return viewOf(partitionId).voters().stream().anyMatch(voter -> voter.node() == node);
    }

    /** Indexes of the other nodes that have a partition, the leader first. */
    List<Integer> holdersOf(int partitionId) {
        List<Integer> holders = new ArrayList<>();
        int leader = leaderOf(partitionId);
        if (leader != PartitionTable.NOBODY) {
            holders.add(leader);
        }
        for (Member voter : viewOf(partitionId).voters()) {
            if (voter.node() != leader) {
                holders.add(voter.node());
            }
        }
        holders.remove((Integer) self.node());
        return holders;
    }

    /**
     * Exclusive end up to which this node has the same events of a partition as the others.
     *
     * @param end exclusive end of the sequences that it has
     */
    long commonEnd(int partitionId, long end) {
        Conflict conflict = table.viewOf(partitionId).conflict();
        return conflict == null ? end : Math.min(end, conflict.firstSequence());
    }

    /** Exclusive end of the sequences that other nodes have said to be confirmed. */
    long endOf(int partitionId) {
        return ends.get(partitionId);
    }

    /** Takes an end that another node reports as confirmed; true if it is new. */
    boolean raiseEnd(int partitionId, long end) {
        return ends.getAndAccumulate(partitionId, end, Math::max) < end;
    }

    /** Takes the metadata of a leader's partition; true if that has another leader now. */
    boolean onMetadata(PartitionMetadata told) {
        int partitionId = told.partitionId();
        int before = leaderOf(partitionId);
        PartitionMetadata latest =
                metadata.accumulateAndGet(
                        partitionId,
                        told,
                        (known, next) -> known == null || isNewer(next, known) ? next : known);
        if (latest != null && latest.term() == told.term()) {
            toldNanos.set(partitionId, System.nanoTime());
        }
        return leaderOf(partitionId) != before;
    }

    private static boolean isNewer(@Nullable PartitionMetadata next, PartitionMetadata known) {
        return next != null
                && (next.term() > known.term()
                        || (next.term() == known.term()
                                && next.confirmedIndex() >= known.confirmedIndex()));
    }

    /** Whether the replica here takes itself for a voter, and is none. */
    boolean isLeftOut(int partitionId) {
        return !isHere(partitionId) && table.viewOf(partitionId).voters().contains(self);
    }

    boolean isGone(int node) {
        return gone.get(node) != 0;
    }

    void onNode(int node, boolean isUp) {
        gone.set(node, isUp ? 0 : 1);
    }
}
