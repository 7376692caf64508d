package io.sierra.cluster.manager;

import io.sierra.cluster.consistency.LeaderRoundExchange;
import io.sierra.cluster.remote.OfflineReplicaReadRoutes;
import io.sierra.cluster.remote.OfflineReplicaReadRoutes.Route;
import io.sierra.cluster.remote.PartitionMetadataCache;
import io.sierra.cluster.remote.RemoteCommitPositionFinder;
import io.sierra.cluster.remote.RemoteReadManager;
import io.sierra.cluster.replica.ReplicaManager;
import io.sierra.cluster.replica.ReplicaStateTable;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.IntConsumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Polls other nodes for the leader and the committed end of each partition whose local replica is
 * offline, so that its reads can be forwarded. Leaders broadcast that metadata only to nodes that
 * are not voters. Confined to the {@link ClusterThread}, except for {@link #searchEnd}.
 */
public final class OfflineReplicaPoller {
    private static final Logger LOG = LoggerFactory.getLogger(OfflineReplicaPoller.class);

    /** With more offline replicas than this, their leaders are polled only at each review. */
    private static final int MAX_POLLS_PER_TICK = 32;

    private final int ownNode;
    private final int partitionCount;
    private final RemoteReadManager remote;
    private final PartitionMetadataCache known;
    private final OfflineReplicaReadRoutes offline;
    private final LeaderRoundExchange rounds;
    private final IntConsumer onRouteChanged;
    private final NodeRuntime runtime;
    private final Set<Integer> runningSearches = ConcurrentHashMap.newKeySet();

    /** The routes of the polled partitions at the last review. */
    private final Map<Integer, Route> routes = new TreeMap<>();

    public OfflineReplicaPoller(
            int ownNode,
            int partitionCount,
            RemoteReadManager remote,
            LeaderRoundExchange rounds,
            IntConsumer onRouteChanged,
            NodeRuntime runtime) {
        this.ownNode = ownNode;
        this.partitionCount = partitionCount;
        this.remote = remote;
        this.known = remote.metadataCache();
        this.offline = known.offlineReplicaRoutes();
        this.rounds = rounds;
        this.onRouteChanged = onRouteChanged;
        this.runtime = runtime;
        rounds.setPollReceiver(
                (node, id, end) -> runtime.thread().execute(() -> onResponse(node, id, end)));
    }

    /** Polls the known leaders, so that subscribers receive new events promptly. */
    void onTick() {
        if (routes.size() <= MAX_POLLS_PER_TICK) {
            routes.keySet().forEach(this::pollLeader);
        }
    }

    /** Finds and polls the offline replicas; returns true if there are any, or have just been. */
    boolean review(long nowNanos, QuorumTracker.Members members) {
        boolean wasPolling = !routes.isEmpty();
        for (int id = 0; id < partitionCount; id++) {
            if (offline.checkNeedsPolling(id, known.isEndKnown(id), nowNanos)) {
                poll(id, members);
                Route route = known.readRouteOf(id);
                if (routes.put(id, route) != route) {
                    onRouteChanged.accept(id);
                }
            } else if (wasPolling && routes.remove(id) != null) {
                onRouteChanged.accept(id);
            }
        }
        return wasPolling || !routes.isEmpty();
    }

    private boolean pollLeader(int partitionId) {
        int leader = known.polledLeaderOf(partitionId);
        if (leader == ReplicaStateTable.NOBODY) {
            return false;
        }
        rounds.pollCommittedEnd(leader, partitionId);
        return true;
    }

    private void poll(int partitionId, QuorumTracker.Members members) {
        if (known.hasRecentRemoteMetadata(partitionId) || pollLeader(partitionId)) {
            return;
        }
        List<Integer> others =
                members.byNode().keySet().stream().filter(node -> node != ownNode).toList();
        others.forEach(node -> rounds.pollCommittedEnd(node, partitionId));
        List<Integer> voters =
                others.stream().filter(node -> isVoter(node, partitionId, members)).toList();
        if (!voters.isEmpty() && runningSearches.add(partitionId)) {
            Thread.startVirtualThread(() -> searchEnd(partitionId, voters));
        }
    }

    /**
     * Returns true if a node has a voter's replica of the partition. A node whose disk was replaced
     * does not count, because the partition would appear to be empty there.
     */
    private boolean isVoter(int node, int partitionId, QuorumTracker.Members members) {
        return members.reportOf(node).withoutQuorum().containsKey(partitionId)
                || known.replicaStateOf(partitionId).voters().stream()
                        .anyMatch(voter -> voter.node() == node && members.isRunning(voter));
    }

    private void searchEnd(int partitionId, List<Integer> voters) {
        try {
            RemoteCommitPositionFinder search = new RemoteCommitPositionFinder(remote);
            List<Integer> sources = new ArrayList<>();
            for (int node : voters) {
                if (search.tryAdvanceEndFrom(node, partitionId)) {
                    sources.add(node);
                }
            }
            runtime.thread()
                    .execute(() ->
                            offline.onIntactReplicas(partitionId, sources, runtime.nanoTime()));
        } catch (IOException e) {
            LOG.debug("cannot find the end of partition {}: {}", partitionId, e.toString());
        } finally {
            runningSearches.remove(partitionId);
        }
    }

    private void onResponse(int node, int partitionId, long end) {
        if (end == ReplicaManager.NO_END) {
            offline.onFollower(partitionId, node);
        } else {
            remote.onCommittedEnd(partitionId, end);
            offline.onLeader(partitionId, node, runtime.nanoTime());
        }
    }
}
