package io.sierra.cluster.remote;

import io.sierra.cluster.replica.PartitionTable;
import io.sierra.protocol.internal.Internal;
import io.sierra.protocol.reply.Failure;
import io.sierra.storage.concurrent.Published;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.function.IntFunction;
import org.jspecify.annotations.Nullable;

/**
 * Records which offline local replicas have their reads forwarded, and to which nodes. An offline
 * replica is still a voter, so it never counts as moved. Thread-safe.
 */
@Internal
public final class OfflineReplicas {
    /** Time without a response from an intact replica after which a partition's reads fail. */
    private static final long SOURCE_TIMEOUT_NANOS = TimeUnit.SECONDS.toNanos(5);

    private static final long LEADER_TIMEOUT_NANOS = TimeUnit.SECONDS.toNanos(1);

    private final IntFunction<@Nullable Failure> storeFailures;
    private final State[] states;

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

    private static final class State {
        /** The route that applies whenever the replica is offline. */
        @Published volatile Route route = Route.PENDING;

        @Published volatile boolean isTracked;
        @Published volatile int leader = PartitionTable.NOBODY;
        @Published volatile List<Integer> sources = List.of();
        long sourceNanos;
        long leaderNanos;
    }

    OfflineReplicas(int partitionCount, IntFunction<@Nullable Failure> storeFailures) {
        this.storeFailures = storeFailures;
        this.states = new State[partitionCount];
        Arrays.setAll(states, _ -> new State());
    }

    /** Returns true if the local replica is corrupt, or its bucket cannot be opened. */
    public boolean contains(int partitionId) {
        return storeFailures.apply(partitionId) instanceof Failure.PartitionFailed;
    }

    Route routeOf(int partitionId) {
        State state = states[partitionId];
        Route route = state.route;
        // A healed replica publishes its state only after the store has cleared the failure.
        boolean isReturning = state.isTracked && route == Route.FORWARDED;
        return isReturning || contains(partitionId) ? route : Route.ONLINE;
    }

    /**
     * Expires old responses, and returns true if the partition needs polling. Call periodically.
     *
     * @param isKnown see {@link KnownPartitions#isKnown}
     */
    public synchronized boolean review(int partitionId, boolean isKnown, long nowNanos) {
        State state = states[partitionId];
        if (isKnown && storeFailures.apply(partitionId) == null) {
            state.isTracked = false;
            state.route = Route.FORWARDED;
            state.leader = PartitionTable.NOBODY;
            state.sources = List.of();
        } else if (state.isTracked) {
            if (nowNanos - state.leaderNanos >= LEADER_TIMEOUT_NANOS) {
                state.leader = PartitionTable.NOBODY;
            }
            if (nowNanos - state.sourceNanos >= SOURCE_TIMEOUT_NANOS) {
                state.route = Route.FAILED;
            }
        } else if (contains(partitionId)) {
            state.isTracked = true;
            state.sourceNanos = nowNanos;
        }
        return state.isTracked;
    }

    /** Records the nodes with intact replicas. Call after recording the end that they reported. */
    public synchronized void onSources(int partitionId, List<Integer> nodes, long nowNanos) {
        State state = states[partitionId];
        if (state.isTracked && !nodes.isEmpty()) {
            state.sources = List.copyOf(nodes);
            state.sourceNanos = nowNanos;
            state.route = Route.FORWARDED;
        }
    }

    /** Records that a node has confirmed its leadership. Call after recording its end. */
    public synchronized void onLeader(int partitionId, int node, long nowNanos) {
        State state = states[partitionId];
        if (state.isTracked) {
            state.leader = node;
            state.leaderNanos = nowNanos;
            onSources(partitionId, List.of(node), nowNanos);
        }
    }

    /** Records that a node does not lead a partition. */
    public synchronized void onFollower(int partitionId, int node) {
        if (states[partitionId].leader == node) {
            states[partitionId].leader = PartitionTable.NOBODY;
        }
    }

    /** Returns the leader that polling has found, or {@link PartitionTable#NOBODY}. */
    int leaderOf(int partitionId) {
        return states[partitionId].leader;
    }

    List<Integer> sourcesOf(int partitionId) {
        return states[partitionId].sources;
    }
}
