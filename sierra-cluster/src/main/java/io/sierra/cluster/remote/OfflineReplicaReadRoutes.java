package io.sierra.cluster.remote;

import io.sierra.cluster.replica.ReplicaStateTable;
import io.sierra.protocol.reply.Failure;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.function.IntFunction;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * Records where to forward the reads of partitions whose local replica is offline, for example
 * because of corruption. An offline replica is still a voter, so it never counts as moved. One
 * thread records, and any thread may query.
 */
public final class OfflineReplicaReadRoutes {
    /** Time without a response from an intact replica after which a partition's reads fail. */
    private static final long SOURCE_TIMEOUT_NANOS = TimeUnit.SECONDS.toNanos(5);

    private static final long LEADER_TIMEOUT_NANOS = TimeUnit.SECONDS.toNanos(1);

    private final IntFunction<@Nullable Failure> storeFailures;

    /** The partitions that are being polled; usually none. */
    private final Map<Integer, State> states = new ConcurrentHashMap<>();

    /** The partitions whose end has not been known since startup. */
    private final Set<Integer> starting = ConcurrentHashMap.newKeySet();

    /** Where the reads of a partition go. */
    public enum Route {
        /** The local replica is not offline. */
        ONLINE,
        /** The replica has been offline since startup, so the partition's end is not known yet. */
        PENDING,
        FORWARDED,
        /** No intact replica responds. */
        FAILED
    }

    /** The result of polling, and the time of the last response from an intact replica. */
    private record State(Route route, int leader, List<Integer> sources, long heardNanos) {
        State withoutLeader(Route next) {
            return new State(next, ReplicaStateTable.NOBODY, sources, heardNanos);
        }
    }

    OfflineReplicaReadRoutes(int partitionCount, IntFunction<@Nullable Failure> storeFailures) {
        this.storeFailures = storeFailures;
        IntStream.range(0, partitionCount).forEach(starting::add);
    }

    /** Returns true if the local replica is corrupt, or its bucket cannot be opened. */
    public boolean isOffline(int partitionId) {
        return storeFailures.apply(partitionId) instanceof Failure.PartitionFailed;
    }

    /** Returns true if no partition is being polled. */
    public boolean isIdle() {
        return states.isEmpty();
    }

    Route routeOf(int partitionId) {
        State state = states.get(partitionId);
        if (state != null) {
            // The store clears the failure before the healed replica publishes its state. Reads
            // therefore stay forwarded until a review finds that state.
            return state.route == Route.FORWARDED || isOffline(partitionId)
                    ? state.route
                    : Route.ONLINE;
        }
        if (!isOffline(partitionId)) {
            return Route.ONLINE;
        }
        return starting.contains(partitionId) ? Route.PENDING : Route.FORWARDED;
    }

    /**
     * Expires old responses, and returns true if the partition needs polling. Call periodically.
     *
     * @param isKnown see {@link PartitionMetadataCache#isEndKnown}
     */
    public boolean checkNeedsPolling(int partitionId, boolean isKnown, long nowNanos) {
        if (isKnown && storeFailures.apply(partitionId) == null) {
            starting.remove(partitionId);
            states.remove(partitionId);
            return false;
        }
        State state = states.get(partitionId);
        if (state == null) {
            Route route = routeOf(partitionId);
            if (route == Route.ONLINE) {
                return false;
            }
            states.put(
                    partitionId, new State(route, ReplicaStateTable.NOBODY, List.of(), nowNanos));
        } else if (nowNanos - state.heardNanos >= SOURCE_TIMEOUT_NANOS) {
            states.put(partitionId, state.withoutLeader(Route.FAILED));
        } else if (nowNanos - state.heardNanos >= LEADER_TIMEOUT_NANOS) {
            states.put(partitionId, state.withoutLeader(state.route));
        }
        return true;
    }

    /** Records that the replica was online, possibly only since the last review. Thread-safe. */
    void onEndKnown(int partitionId) {
        starting.remove(partitionId);
    }

    /** Records the nodes with intact replicas. Call after recording the end that they reported. */
    public void onIntactReplicas(int partitionId, List<Integer> nodes, long nowNanos) {
        if (!nodes.isEmpty()) {
            states.replace(
                    partitionId,
                    new State(
                            Route.FORWARDED, leaderOf(partitionId), List.copyOf(nodes), nowNanos));
        }
    }

    /** Records that a node has confirmed its leadership. Call after recording its end. */
    public void onLeader(int partitionId, int node, long nowNanos) {
        states.replace(partitionId, new State(Route.FORWARDED, node, List.of(node), nowNanos));
    }

    /** Records that a node does not lead a partition. */
    public void onFollower(int partitionId, int node) {
        states.computeIfPresent(
                partitionId,
                (_, state) -> state.leader == node ? state.withoutLeader(state.route) : state);
    }

    /** Returns the leader that polling has found, or {@link ReplicaStateTable#NOBODY}. */
    int leaderOf(int partitionId) {
        State state = states.get(partitionId);
        return state == null ? ReplicaStateTable.NOBODY : state.leader;
    }

    List<Integer> sourcesOf(int partitionId) {
        State state = states.get(partitionId);
        return state == null ? List.of() : state.sources;
    }
}
