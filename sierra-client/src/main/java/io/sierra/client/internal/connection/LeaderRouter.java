package io.sierra.client.internal.connection;

import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicIntegerArray;
import java.util.concurrent.atomic.AtomicReferenceArray;
import org.jspecify.annotations.Nullable;

/**
 * Routes appends to partition leaders and reads to replicas, which saves the cluster a round trip.
 * This is only an optimization, because any node accepts any call.
 *
 * <p>Caller threads read and update the hints directly, which avoids a thread hand-over.
 */
final class LeaderRouter {
    private static final int UNKNOWN = -1;

    private final NodeDiscovery discovery;
    private final RetryingCommandSender dispatcher;

    /** The leader's node index, by partition. */
    private final AtomicIntegerArray leaders;

    /** The session that received the last append, by partition. */
    private final AtomicReferenceArray<@Nullable NodeConnectionPool> lastUsed;

    private final Map<NodeAddress, NodeConnectionPool> sessions = new ConcurrentHashMap<>();

    LeaderRouter(NodeDiscovery discovery, RetryingCommandSender dispatcher, int partitions) {
        this.discovery = discovery;
        this.dispatcher = dispatcher;
        this.leaders = new AtomicIntegerArray(partitions);
        this.lastUsed = new AtomicReferenceArray<>(partitions);
        for (int id = 0; id < partitions; id++) {
            leaders.set(id, UNKNOWN);
        }
    }

    /**
     * Chooses the session for an append. While earlier appends to the partition are in flight,
     * their session is reused to preserve the order.
     *
     * @param keyHash the hash of the append's partition key
     * @param current the session to use if the leader is unknown or unreachable
     */
    NodeConnectionPool choose(int keyHash, NodeConnectionPool current) {
        int partition = keyHash % leaders.length();
        NodeConnectionPool last = lastUsed.get(partition);
        if (last != null && last.hasAppendsInFlight(keyHash)) {
            return last;
        }
        NodeConnectionPool chosen = sessionOf(leaders.get(partition), current);
        lastUsed.lazySet(partition, chosen);
        return chosen;
    }

    /** Chooses the current session if it has a replica, and else the leader. */
    NodeConnectionPool chooseForRead(RemoteCall<?> call, NodeConnectionPool current) {
        int partition = call.scope % leaders.length();
        List<Integer> voters = discovery.map().votersOf(partition);
        boolean isReplica =
                voters.isEmpty()
                        || voters.stream().map(discovery::addressOf).anyMatch(current.node::equals);
        return isReplica ? current : sessionOf(leaders.get(partition), current);
    }

    int partitions() {
        return leaders.length();
    }

    private NodeConnectionPool sessionOf(int leader, NodeConnectionPool current) {
        NodeAddress address = discovery.addressOf(leader);
        if (address == null || address.equals(current.node)) {
            return current;
        }
        NodeConnectionPool known = sessions.computeIfAbsent(address, dispatcher::newSession);
        if (known.isClosed()) {
            forget(known);
            return current;
        }
        return known;
    }

    void onLeader(int keyHash, int leader) {
        int partition = keyHash % leaders.length();
        if (leader != UNKNOWN && leaders.get(partition) != leader) {
            leaders.set(partition, leader);
        }
    }

    /** Stops using a session, but keeps its node as the leader for a new session. */
    void stopUsing(NodeConnectionPool session) {
        sessions.remove(session.node, session);
    }

    /** Stops using a failed session, and forgets which partitions its node leads. */
    void forget(NodeConnectionPool session) {
        if (sessions.remove(session.node, session)) {
            for (int id = 0; id < leaders.length(); id++) {
                int leader = leaders.get(id);
                if (session.node.equals(discovery.addressOf(leader))) {
                    leaders.compareAndSet(id, leader, UNKNOWN);
                }
            }
        }
    }

    /** Returns true if appends may be routed to this session. */
    boolean uses(NodeConnectionPool session) {
        return sessions.get(session.node) == session;
    }
}
