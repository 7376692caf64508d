package io.sierra.cluster.remote;

import io.sierra.cluster.ClusterStatus.Conflict;
import io.sierra.cluster.partition.Member;
import io.sierra.cluster.partition.Terms;
import io.sierra.cluster.replica.PartitionTable;
import io.sierra.cluster.replica.PartitionView;
import io.sierra.storage.concurrent.Published;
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

    @Published private volatile Member self;
    private final PartitionTable table;
    private final AtomicReferenceArray<@Nullable Heard> heard;

    /** Exclusive ends of what is confirmed, as other nodes have told; they never fall. */
    private final AtomicLongArray ends;

    /** Nodes that have gone, as 1 by node index: their partitions have no leader. */
    private final AtomicIntegerArray gone;

    /** Newest metadata of a partition, and the time at which its leader was last heard. */
    private record Heard(PartitionMetadata metadata, long nanos) {
        Heard with(PartitionMetadata told, long nowNanos) {
            if (told.term() < metadata.term()) {
                return this;
            }
            boolean isNewer =
                    told.term() > metadata.term()
                            || told.confirmedIndex() >= metadata.confirmedIndex();
            return new Heard(isNewer ? told : metadata, nowNanos);
        }
    }

    /** Begins with what the table says. */
    public KnownPartitions(Member self, PartitionTable table, int partitionCount) {
        this.self = self;
        this.table = table;
        this.heard = new AtomicReferenceArray<>(partitionCount);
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
        PartitionMetadata told = metadataOf(partitionId);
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
        return metadataOf(partitionId) != null || isHere(partitionId) || isInConflict(partitionId);
    }

    /** Whether this node has confirmed events that the others have gone on without. */
    public boolean isInConflict(int partitionId) {
        return table.viewOf(partitionId).conflict() != null;
    }

    /** Index of the node that leads a partition, or {@link PartitionTable#NOBODY}. */
    public int leaderOf(int partitionId) {
        PartitionMetadata told = metadataOf(partitionId);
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
        Heard last = heard.get(partitionId);
        boolean isTold = last != null && System.nanoTime() - last.nanos < NEWS_NANOS;
        return isTold ? leaderOf(partitionId) : PartitionTable.NOBODY;
    }

    /** State of a partition as seen here, or by its leader if this node has no part in it. */
    public PartitionView viewOf(int partitionId) {
        PartitionView view = table.viewOf(partitionId);
        PartitionMetadata told = metadataOf(partitionId);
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
        long now = System.nanoTime();
        heard.updateAndGet(
                partitionId, last -> last == null ? new Heard(told, now) : last.with(told, now));
        return leaderOf(partitionId) != before;
    }

    private @Nullable PartitionMetadata metadataOf(int partitionId) {
        Heard last = heard.get(partitionId);
        return last == null ? null : last.metadata;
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
