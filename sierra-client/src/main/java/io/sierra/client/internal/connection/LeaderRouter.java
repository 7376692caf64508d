package io.sierra.client.internal.connection;

import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicIntegerArray;

/**
 * Routes appends and reads to partition leaders, which saves the cluster a round trip. This is only
 * an optimization, because any node accepts any call.
 *
 * <p>Caller threads read and update the hints directly, which avoids a thread hand-over.
 */
final class LeaderRouter {
    private static final int UNKNOWN = -1;

    private final NodeDiscovery discovery;
    private final RetryingCommandSender dispatcher;

    /** The leader's node index, by partition. */
    private final AtomicIntegerArray leaders;

    private final LeaderlessPartitions leaderless;

    private final Map<NodeAddress, NodeConnectionPool> sessions = new ConcurrentHashMap<>();

    LeaderRouter(NodeDiscovery discovery, RetryingCommandSender dispatcher, int partitions) {
        this.discovery = discovery;
        this.dispatcher = dispatcher;
        this.leaders = new AtomicIntegerArray(partitions);
        this.leaderless = new LeaderlessPartitions(partitions);
        for (int id = 0; id < partitions; id++) {
            leaders.set(id, UNKNOWN);
        }
    }

    /**
     * Chooses the session of a partition's leader.
     *
     * @param scope the partition's id, or the hash of a partition key
     * @param current the session to use if the leader is unknown or unreachable
     */
    NodeConnectionPool chooseLeader(int scope, NodeConnectionPool current) {
        return sessionOf(leaders.get(scope % leaders.length()), current);
    }

    /** Chooses the current session if it has a replica, and else the leader. */
    NodeConnectionPool chooseReplica(int scope, NodeConnectionPool current) {
        int partition = scope % leaders.length();
        List<Integer> voters = discovery.map().votersOf(partition);
        boolean isReplica =
                voters.isEmpty()
                        || voters.stream().map(discovery::addressOf).anyMatch(current.node::equals);
        return isReplica ? current : sessionOf(leaders.get(partition), current);
    }

    LeaderlessPartitions leaderless() {
        return leaderless;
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

    /** Records a partition's leader, and returns true if that is news. */
    boolean onLeader(int scope, int leader) {
        int partition = scope % leaders.length();
        if (leader == UNKNOWN || leaders.get(partition) == leader) {
            return false;
        }
        leaders.set(partition, leader);
        return true;
    }

    /** Stops using a session, but keeps its node as the leader for a new session. */
    void stopUsing(NodeConnectionPool session) {
        sessions.remove(session.node, session);
    }

    /** Stops using a failed session, and forgets which partitions its node leads. */
    void forget(NodeConnectionPool session) {
        if (sessions.remove(session.node, session)) {
            forgetLeader(session.node);
        }
    }

    /** Forgets which partitions a node leads. */
    void forgetLeader(NodeAddress node) {
        for (int id = 0; id < leaders.length(); id++) {
            int leader = leaders.get(id);
            if (node.equals(discovery.addressOf(leader))) {
                leaders.compareAndSet(id, leader, UNKNOWN);
            }
        }
    }

    /** Returns true if calls may be routed to this session. */
    boolean uses(NodeConnectionPool session) {
        return sessions.get(session.node) == session;
    }
}
