package io.sierra.cluster.health;

import io.sierra.cluster.commit.LeaderConnectivity;
import io.sierra.cluster.partition.Member;
import io.sierra.cluster.remote.PartitionMetadataCache;
import io.sierra.cluster.replica.ReplicaStateTable;
import io.sierra.storage.concurrent.Published;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.BiPredicate;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** Reports whether this node is in contact with a majority of nodes and with partition leaders. */
public final class ClusterConnectivity implements LeaderConnectivity {
    /** Keeps a late tick from cutting off a node whose timeout is very short. */
    private static final long MIN_CUT_OFF_NANOS = TimeUnit.SECONDS.toNanos(2);

    private final int ownNode;
    private final PartitionMetadataCache known;
    private final HeartbeatMonitor heartbeats;
    private final Duration timeout;
    private final LongSupplier nanoClock;

    /** Supplies the indexes of the nodes that hold replicas. */
    private final Supplier<Set<Integer>> nodes;

    /** Tests whether a node has reported that its replica of a partition cannot store entries. */
    private final BiPredicate<Integer, Integer> isOffline;

    /** When the node is cut off, unless it hears a majority again; null before the first tick. */
    @Published private volatile @Nullable Long isolationDeadlineNanos;

    private final CompletableFuture<Void> firstContact = new CompletableFuture<>();

    public ClusterConnectivity(
            int ownNode,
            PartitionMetadataCache known,
            HeartbeatMonitor heartbeats,
            Supplier<Set<Integer>> nodes,
            BiPredicate<Integer, Integer> isOffline,
            Duration timeout,
            LongSupplier nanoClock) {
        this.isOffline = isOffline;
        this.ownNode = ownNode;
        this.known = known;
        this.heartbeats = heartbeats;
        this.nodes = nodes;
        this.timeout = timeout;
        this.nanoClock = nanoClock;
    }

    /** Must be called several times per second, after the heartbeats were checked. */
    public void onTick(long nowNanos) {
        boolean isMajorityReachable = isMajorityReachable();
        if (isMajorityReachable || isolationDeadlineNanos == null) {
            isolationDeadlineNanos = nowNanos + Math.max(timeout.toNanos(), MIN_CUT_OFF_NANOS);
        }
        if (isMajorityReachable || isIsolated()) {
            firstContact.complete(null);
        }
    }

    @Override
    public boolean isIsolated() {
        Long deadline = isolationDeadlineNanos;
        return deadline != null && nanoClock.getAsLong() - deadline >= 0;
    }

    @Override
    public CompletableFuture<Void> initialConnectivity() {
        return firstContact;
    }

    @Override
    public int firstUnreachablePartition(int[] partitionIds) {
        for (int id : partitionIds) {
            if (!isLeaderReachable(id) && mayHaveLeader(id)) {
                return id;
            }
        }
        return isMajorityReachable() ? COMPLETE : partitionIds[0];
    }

    @Override
    public boolean isMajorityReachable() {
        Set<Integer> all = nodes.get();
        return 2 * all.stream().filter(this::isReachable).count() > all.size();
    }

    /** Returns true if a node is unheard, although its process is not known to have exited. */
    public boolean isAnyNodeUnresponsive() {
        return nodes.get().stream()
                .anyMatch(node -> !isReachable(node) && !heartbeats.hasEnded(node));
    }

    @Override
    public List<Integer> reachableNodes() {
        return nodes.get().stream().filter(this::isReachable).toList();
    }

    @Override
    public boolean isLeaderReachable(int partitionId) {
        return isReachable(known.reachableLeaderOf(partitionId));
    }

    public boolean isReachable(int node) {
        return node == ownNode
                || (node != ReplicaStateTable.NOBODY && heartbeats.isReachable(node));
    }

    /**
     * Returns true if enough voters may be running to have elected a leader. Silent voters count as
     * running, because they may be partitioned from this node only.
     */
    private boolean mayHaveLeader(int partitionId) {
        List<Member> voters = known.replicaStateOf(partitionId).voters();
        long able = voters.stream().filter(voter -> mayVote(voter.node(), partitionId)).count();
        return voters.isEmpty() || 2 * able > voters.size();
    }

    private boolean mayVote(int node, int partitionId) {
        return !heartbeats.hasEnded(node)
                && !(isReachable(node) && isOffline.test(node, partitionId));
    }

    @Override
    public Duration isolationTimeout() {
        return timeout;
    }
}
