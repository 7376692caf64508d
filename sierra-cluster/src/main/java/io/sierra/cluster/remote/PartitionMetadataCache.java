package io.sierra.cluster.remote;

import io.sierra.cluster.membership.RemovedReplicas;
import io.sierra.cluster.membership.RemovedReplicas.Removal;
import io.sierra.cluster.partition.ElectionTerms;
import io.sierra.cluster.partition.Member;
import io.sierra.cluster.partition.TermIndex;
import io.sierra.cluster.remote.OfflineReplicaReadRoutes.Route;
import io.sierra.cluster.replica.ReplicaStateTable;
import io.sierra.cluster.replica.ReplicaStateView;
import io.sierra.cluster.status.ClusterStatus.Conflict;
import io.sierra.protocol.reply.Failure;
import io.sierra.storage.concurrent.Published;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.List;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicIntegerArray;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicLongArray;
import java.util.concurrent.atomic.AtomicReferenceArray;
import java.util.function.IntFunction;
import java.util.function.IntPredicate;
import java.util.function.LongSupplier;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * What this node knows about every partition: its leader, its voters and how far it is committed.
 * The data comes from the local replicas, and from the metadata that other nodes broadcast.
 * Thread-safe.
 */
public final class PartitionMetadataCache {
    /** Silence after which a remote leader, which broadcasts every two seconds, counts as lost. */
    private static final long METADATA_TIMEOUT_NANOS = TimeUnit.SECONDS.toNanos(5);

    @Published private volatile Member self;
    private final ReplicaStateTable table;
    private final AtomicReferenceArray<@Nullable ReceivedMetadata> received;

    /** By partition id: the highest committed end (exclusive) that another node has reported. */
    private final AtomicLongArray ends;

    /** By node index: 1 if the node is down, in which case its partitions have no leader. */
    private final AtomicIntegerArray downNodes;

    private final RemovedReplicas removed = new RemovedReplicas();
    private final OfflineReplicaReadRoutes offline;
    private final AtomicLong version = new AtomicLong();

    /** The {@link #version} at the start of the last {@link #expireStaleMetadata}. */
    private long reviewedVersion = -1;

    @Published private volatile IntPredicate isAssigned = _ -> true;

    /** Set before other threads use this object. */
    private LongSupplier nanoClock = System::nanoTime;

    @Published private volatile Coverage coverage = new Coverage(-1, /* isComplete= */ false);

    /** Whether all partitions were here at a {@link #version}. */
    private record Coverage(long version, boolean isComplete) {}

    private enum Source {
        LEADER,
        /** A voter that hears no leader, or a leader that has since left. */
        VOTER,
        /** No replica has sent metadata within the timeout. */
        EXPIRED
    }

    /** The newest metadata of a partition, and when its source was last heard from. */
    private record ReceivedMetadata(PartitionMetadata metadata, long nanos, Source source) {
        ReceivedMetadata with(PartitionMetadata reported, long nowNanos) {
            if (reported.term() < metadata.term()) {
                return this;
            }
            boolean isNewer =
                    reported.term() > metadata.term()
                            || reported.committedIndex() >= metadata.committedIndex();
            return new ReceivedMetadata(isNewer ? reported : metadata, nowNanos, Source.LEADER);
        }

        ReceivedMetadata without(int node) {
            return source == Source.LEADER && metadata.leader() == node
                    ? new ReceivedMetadata(metadata, nanos, Source.VOTER)
                    : this;
        }
    }

    public PartitionMetadataCache(
            Member self,
            ReplicaStateTable table,
            int partitionCount,
            IntFunction<@Nullable Failure> storeFailures) {
        this.offline = new OfflineReplicaReadRoutes(partitionCount, storeFailures);
        this.self = self;
        this.table = table;
        this.received = new AtomicReferenceArray<>(partitionCount);
        this.ends = new AtomicLongArray(partitionCount);
        this.downNodes = new AtomicIntegerArray(ElectionTerms.MAX_NODES);
    }

    /** Replaces the monotonic clock. Call before messages arrive. */
    public void setClock(LongSupplier clock) {
        nanoClock = clock;
    }

    void beginIncarnation(Member member) {
        self = member;
        version.incrementAndGet();
    }

    /** Returns true if this node is a voter of the partition, and so has a current replica. */
    public boolean isLocalVoter(int partitionId) {
        ReplicaStateView view = table.replicaStateOf(partitionId);
        return mayBeHere(partitionId, view) && !isDoubtful(partitionId, view);
    }

    /** Returns true if every partition {@linkplain #isLocalVoter is here}. */
    public boolean isLocalVoterForAll() {
        long current = version();
        Coverage last = coverage;
        if (last.version != current) {
            last =
                    new Coverage(
                            current,
                            IntStream.range(0, partitionCount()).allMatch(this::isLocalVoter));
            coverage = last;
        }
        return last.isComplete;
    }

    /**
     * Returns true if the local replica may have been removed, and no other node has said so yet.
     */
    public boolean isLocalReplicaUnconfirmed(int partitionId) {
        ReplicaStateView view = table.replicaStateOf(partitionId);
        return mayBeHere(partitionId, view) && isDoubtful(partitionId, view);
    }

    /**
     * Returns true if a replica was due to leave, and has had no leader since startup. Such a
     * replica may have been removed without a record: by an older release, or just before a crash.
     */
    private boolean isDoubtful(int partitionId, ReplicaStateView view) {
        return view.leaderChanges() == 0
                && !(view.voters().contains(self) && isAssigned.test(partitionId));
    }

    /** Returns false if the local replica is absent, diverged, or known to have been removed. */
    private boolean mayBeHere(int partitionId, ReplicaStateView view) {
        PartitionMetadata reported = metadataOf(partitionId);
        long reportedIndex =
                reported == null ? removalIndex(partitionId, view) : reported.configurationIndex();
        if (view.conflict() != null || (reported != null && supersedes(reported, view))) {
            return false;
        }
        if (view.voters().contains(self)) {
            // A removed voter never receives the CONFIG entry that removes it.
            return reportedIndex <= view.configurationIndex();
        }
        // An uncommitted configuration does not remove any node yet. A log that lacks committed
        // entries may instead be that of a clone, which was never a voter.
        return view.lag() == 0
                && view.committedIndex() < view.configurationIndex()
                && reportedIndex < view.configurationIndex();
    }

    /**
     * Returns true if the local configuration is uncommitted, and the log has continued without
     * this node. The index of such a configuration may exceed the index of the committed one.
     */
    private static boolean supersedes(PartitionMetadata reported, ReplicaStateView view) {
        return view.committedIndex() < view.configurationIndex()
                && (reported.term() > view.term()
                        || reported.committedIndex() >= view.configurationIndex());
    }

    /**
     * Returns the index of the stored configuration that excludes this node; 0 if there is none.
     */
    private long removalIndex(int partitionId, ReplicaStateView view) {
        Removal removal = removed.removalOf(partitionId);
        if (removal == null) {
            return 0;
        }
        // A recovery from data loss can continue a log from before the removal.
        boolean isSuperseded =
                view.leader() != null && view.term() > removal.term() && view.lag() == 0;
        return isSuperseded ? 0 : removal.configurationIndex();
    }

    /**
     * Returns the removals, which the caller loads at startup and saves after {@link
     * #expireStaleMetadata}.
     */
    public RemovedReplicas removedReplicas() {
        return removed;
    }

    public int partitionCount() {
        return ends.length();
    }

    public OfflineReplicaReadRoutes offlineReplicaRoutes() {
        return offline;
    }

    /** Returns whether the local replica is offline, and if so, whether others serve its reads. */
    public Route readRouteOf(int partitionId) {
        Route route = offline.routeOf(partitionId);
        if (route == Route.ONLINE) {
            return route;
        }
        if (hasRecentRemoteMetadata(partitionId)) {
            return Route.FORWARDED;
        }
        boolean isOnlyReplica = isLocalVoter(partitionId) && holdersOf(partitionId).isEmpty();
        return isOnlyReplica ? Route.FAILED : route;
    }

    /** Returns the leader that was found for an offline replica, or NOBODY. */
    public int polledLeaderOf(int partitionId) {
        int leader = offline.leaderOf(partitionId);
        return leader == ReplicaStateTable.NOBODY || isGone(leader)
                ? ReplicaStateTable.NOBODY
                : leader;
    }

    /** Sets the test of whether the agreed placement assigns a partition to this node. */
    public void setAssignmentPredicate(IntPredicate placement) {
        isAssigned = placement;
        version.incrementAndGet();
    }

    /** Returns a number that grows after each change other than ordinary commits. */
    public long version() {
        return table.version() + version.get();
    }

    /** Expires old metadata and updates {@link #removed}. Call periodically, from one thread. */
    public void expireStaleMetadata(long nowNanos) {
        long current = version();
        boolean hasChanged = current != reviewedVersion;
        reviewedVersion = current;
        for (int id = 0; id < received.length(); id++) {
            ReceivedMetadata last = received.get(id);
            if (last != null
                    && last.source != Source.EXPIRED
                    && nowNanos - last.nanos >= METADATA_TIMEOUT_NANOS) {
                received.compareAndSet(
                        id, last, new ReceivedMetadata(last.metadata, last.nanos, Source.EXPIRED));
                version.incrementAndGet();
            }
            if (!hasChanged && removed.removalOf(id) == null) {
                continue;
            }
            ReplicaStateView view = table.replicaStateOf(id);
            if (isLocalVoter(id)) {
                removed.setRemoval(id, null);
            } else if (last != null
                    && view.voters().contains(self)
                    && last.metadata.configurationIndex() > view.configurationIndex()) {
                removed.setRemoval(
                        id,
                        new Removal(
                                last.metadata.configurationIndex(),
                                Math.max(last.metadata.term(), view.term())));
            }
        }
    }

    /**
     * Returns true if this node has no replica, and its old copy is being deleted or no replica has
     * reported the end recently.
     */
    boolean isOutdated(int partitionId) {
        ReceivedMetadata last = received.get(partitionId);
        return last != null
                && (last.source == Source.EXPIRED
                        || removed.deletedLogFloors().containsKey(partitionId))
                && !isLocalVoter(partitionId);
    }

    /**
     * Returns the leader's term and commit index if a partition has completely moved to the given
     * other nodes, all of which are up; otherwise null.
     */
    @Nullable TermIndex movedTo(int partitionId, List<Integer> nodes) {
        ReceivedMetadata last = received.get(partitionId);
        boolean hasMoved =
                last != null
                        && hasLeader(last)
                        && !mayBeHere(partitionId, table.replicaStateOf(partitionId))
                        && !hasDiverged(partitionId)
                        && Set.copyOf(last.metadata.voters()).equals(Set.copyOf(nodes))
                        && nodes.stream().noneMatch(this::isGone);
        return last != null && hasMoved
                ? new TermIndex(last.metadata.term(), last.metadata.committedIndex())
                : null;
    }

    /**
     * Returns true if a current replica, local or remote, has told this node the partition's end.
     */
    public boolean isEndKnown(int partitionId) {
        return (metadataOf(partitionId) != null && !isLocalReplicaUnconfirmed(partitionId))
                || isLocalVoter(partitionId)
                || hasDiverged(partitionId);
    }

    /** Returns true if a replica on another node has sent metadata recently. */
    public boolean hasRecentRemoteMetadata(int partitionId) {
        ReceivedMetadata last = received.get(partitionId);
        return last != null && last.source != Source.EXPIRED;
    }

    /** Returns true if the local log has committed events that the other replicas lack. */
    public boolean hasDiverged(int partitionId) {
        return table.replicaStateOf(partitionId).conflict() != null;
    }

    /** Index of the node that leads a partition, or {@link ReplicaStateTable#NOBODY}. */
    public int leaderOf(int partitionId) {
        int polled = polledLeaderOf(partitionId);
        if (polled != ReplicaStateTable.NOBODY) {
            return polled;
        }
        ReceivedMetadata reported = received.get(partitionId);
        int leader = table.leaderOf(partitionId);
        if (reported == null
                || leader == self.node()
                || (leader != ReplicaStateTable.NOBODY && isLocalVoter(partitionId))) {
            return leader;
        }
        if (hasLeader(reported)) {
            return reported.metadata.leader();
        }
        // Leaders send no metadata to a new voter, even if that voter is still copying the log.
        boolean isFollowing =
                reported.source == Source.EXPIRED && table.replicaStateOf(partitionId).lag() > 0;
        return isFollowing || hasDiverged(partitionId) ? leader : ReplicaStateTable.NOBODY;
    }

    private boolean hasLeader(ReceivedMetadata last) {
        return last.source == Source.LEADER && !isGone(last.metadata.leader());
    }

    /** Like {@link #leaderOf}, but returns NOBODY if the leader was not heard from recently. */
    public int reachableLeaderOf(int partitionId) {
        int polled = polledLeaderOf(partitionId);
        if (polled != ReplicaStateTable.NOBODY) {
            return polled;
        }
        ReplicaStateView view = table.replicaStateOf(partitionId);
        if (isLocalVoter(partitionId) || view.conflict() != null) {
            Member leader = view.leader();
            return leader == null ? ReplicaStateTable.NOBODY : leader.node();
        }
        ReceivedMetadata last = received.get(partitionId);
        boolean isRecent =
                last != null && nanoClock.getAsLong() - last.nanos < METADATA_TIMEOUT_NANOS;
        return isRecent ? leaderOf(partitionId) : ReplicaStateTable.NOBODY;
    }

    /** Returns the local replica's view of a partition, or the leader's if there is no replica. */
    public ReplicaStateView replicaStateOf(int partitionId) {
        ReplicaStateView view = table.replicaStateOf(partitionId);
        PartitionMetadata reported = metadataOf(partitionId);
        if (reported == null || isLocalVoter(partitionId)) {
            return view;
        }
        return new ReplicaStateView(
                /* leader= */ null,
                reported.term(),
                reported.configurationIndex(),
                reported.committedIndex(),
                view.lastIndex(),
                reported.voters().stream()
                        .map(node -> new Member(node, /* incarnation= */ 0))
                        .toList(),
                view.leaderChanges(),
                view.lag(),
                view.conflict());
    }

    /**
     * Returns the nodes of a view's voters. A log that this node has copied or inherited may still
     * list an earlier incarnation of this node, which does not make the node a voter (rule M5).
     */
    public List<Integer> voterNodesOf(ReplicaStateView view) {
        return view.voters().stream()
                .filter(voter -> voter.node() != self.node() || voter.equals(self))
                .map(Member::node)
                .toList();
    }

    /** Returns the nodes that are voters in at least one partition. */
    public SortedSet<Integer> allVoters() {
        BitSet nodes = new BitSet();
        for (int id = 0; id < received.length(); id++) {
            PartitionMetadata reported = metadataOf(id);
            if (reported == null || isLocalVoter(id)) {
                table.replicaStateOf(id).voters().forEach(voter -> nodes.set(voter.node()));
            } else {
                reported.voters().forEach(nodes::set);
            }
        }
        return new TreeSet<>(nodes.stream().boxed().toList());
    }

    boolean isVoter(int node, int partitionId) {
        return replicaStateOf(partitionId).voters().stream()
                .anyMatch(voter -> voter.node() == node);
    }

    /** Returns the indexes of the other nodes that replicate a partition, the leader first. */
    List<Integer> holdersOf(int partitionId) {
        List<Integer> holders = new ArrayList<>();
        int leader = leaderOf(partitionId);
        if (leader != ReplicaStateTable.NOBODY) {
            holders.add(leader);
        }
        for (Member voter : replicaStateOf(partitionId).voters()) {
            if (voter.node() != leader) {
                holders.add(voter.node());
            }
        }
        for (int source : offline.sourcesOf(partitionId)) {
            if (!holders.contains(source)) {
                holders.add(source); // a corrupt log may have lost its configuration
            }
        }
        holders.remove(/* element */ (Integer) self.node());
        return holders;
    }

    /** Caps a local end sequence at the point where the local log diverges from other replicas. */
    long commonEnd(int partitionId, long end) {
        Conflict conflict = table.conflictOf(partitionId);
        return conflict == null ? end : Math.min(end, conflict.firstSequence());
    }

    /** Returns the highest committed end (exclusive) that another node has reported. */
    long endOf(int partitionId) {
        return ends.get(partitionId);
    }

    /** Records a committed end reported by another node; returns true if the end advanced. */
    boolean raiseEnd(int partitionId, long end) {
        return ends.getAndAccumulate(partitionId, end, Math::max) < end;
    }

    /**
     * Records that a replica is going offline. Its end stays visible, even if healing reopens the
     * log at an earlier commit index.
     */
    public void onOffline(int partitionId, long end) {
        var _ = raiseEnd(partitionId, end);
        if (table.replicaStateOf(partitionId).leaderChanges() > 0) {
            offline.onEndKnown(partitionId);
        }
    }

    /** Records metadata from a leader; returns true if the partition's leader changed. */
    boolean onMetadata(PartitionMetadata reported) {
        int partitionId = reported.partitionId();
        int before = leaderOf(partitionId);
        long now = nanoClock.getAsLong();
        ReceivedMetadata replaced =
                received.getAndUpdate(
                        partitionId,
                        last ->
                                last == null
                                        ? new ReceivedMetadata(reported, now, Source.LEADER)
                                        : last.with(reported, now));
        if (replaced == null
                || replaced.source != Source.LEADER
                || replaced.metadata.term() != reported.term()
                || replaced.metadata.configurationIndex() != reported.configurationIndex()) {
            version.incrementAndGet();
        }
        return leaderOf(partitionId) != before;
    }

    /** Records metadata from a voter that hears no leader, unless this node knows better. */
    void onLeaderless(PartitionMetadata reported) {
        int id = reported.partitionId();
        ReplicaStateView view = table.replicaStateOf(id);
        if (reported.configurationIndex()
                < Math.max(view.configurationIndex(), removalIndex(id, view))) {
            return;
        }
        long now = nanoClock.getAsLong();
        received.updateAndGet(
                id,
                last -> {
                    // A voter's promised term may exceed the term of the next leader, so it is not
                    // recorded.
                    if (last == null) {
                        return new ReceivedMetadata(
                                reported.withLeader(reported.leader(), 0), now, Source.VOTER);
                    }
                    PartitionMetadata before = last.metadata;
                    boolean hasSteppedDown =
                            reported.leader() == before.leader()
                                    && reported.term() >= before.term();
                    return (hasLeader(last) && !hasSteppedDown)
                                    || reported.configurationIndex() < before.configurationIndex()
                            ? last
                            : new ReceivedMetadata(
                                    reported.withLeader(before.leader(), before.term()),
                                    now,
                                    Source.VOTER);
                });
        version.incrementAndGet();
    }

    private @Nullable PartitionMetadata metadataOf(int partitionId) {
        ReceivedMetadata last = received.get(partitionId);
        return last == null ? null : last.metadata;
    }

    /** Returns true if the local replica has been removed but still believes that it is a voter. */
    boolean isLeftOut(int partitionId) {
        ReplicaStateView view = table.replicaStateOf(partitionId);
        return !mayBeHere(partitionId, view) && view.voters().contains(self);
    }

    boolean isGone(int node) {
        return downNodes.get(node) != 0;
    }

    void onNode(int node, boolean isUp) {
        int state = isUp ? 0 : 1;
        if (downNodes.getAndSet(node, state) != state) {
            // The next process with this index has not inherited the leaderships.
            for (int id = 0; !isUp && id < received.length(); id++) {
                received.updateAndGet(id, last -> last == null ? null : last.without(node));
            }
            version.incrementAndGet();
        }
    }
}
