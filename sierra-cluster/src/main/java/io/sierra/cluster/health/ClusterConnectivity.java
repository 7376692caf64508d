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
    @Published private volatile @Nullable Long cutOffNanos;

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
        boolean hearsMajority = hearsMajority();
        if (hearsMajority || cutOffNanos == null) {
            cutOffNanos = nowNanos + Math.max(timeout.toNanos(), MIN_CUT_OFF_NANOS);
        }
        if (hearsMajority || isCutOff()) {
            firstContact.complete(null);
        }
    }

    @Override
    public boolean isCutOff() {
        Long deadline = cutOffNanos;
        return deadline != null && nanoClock.getAsLong() - deadline >= 0;
    }

    @Override
    public CompletableFuture<Void> firstContact() {
        return firstContact;
    }

    @Override
    public int firstUnheard(int[] partitionIds) {
        for (int id : partitionIds) {
            if (!hearsLeader(id) && mayHaveLeader(id)) {
                return id;
            }
        }
        return hearsMajority() ? COMPLETE : partitionIds[0];
    }

    @Override
    public boolean hearsMajority() {
        Set<Integer> all = nodes.get();
        return 2 * all.stream().filter(this::hears).count() > all.size();
    }

    /** Returns true if a node is unheard, although its process is not known to have exited. */
    public boolean isNodeSilent() {
        return nodes.get().stream().anyMatch(node -> !hears(node) && !heartbeats.hasEnded(node));
    }

    @Override
    public List<Integer> heardNodes() {
        return nodes.get().stream().filter(this::hears).toList();
    }

    @Override
    public boolean hearsLeader(int partitionId) {
        return hears(known.heardLeaderOf(partitionId));
    }

    public boolean hears(int node) {
        return node == ownNode || (node != ReplicaStateTable.NOBODY && heartbeats.isHeard(node));
    }

    /**
     * Returns true if enough voters may be running to have elected a leader. Silent voters count as
     * running, because they may be partitioned from this node only.
     */
    private boolean mayHaveLeader(int partitionId) {
        List<Member> voters = known.viewOf(partitionId).voters();
        long able = voters.stream().filter(voter -> mayVote(voter.node(), partitionId)).count();
        return voters.isEmpty() || 2 * able > voters.size();
    }

    private boolean mayVote(int node, int partitionId) {
        return !heartbeats.hasEnded(node) && !(hears(node) && isOffline.test(node, partitionId));
    }

    @Override
    public Duration patience() {
        return timeout;
    }
}
