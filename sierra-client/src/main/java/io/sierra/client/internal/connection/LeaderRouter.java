package io.sierra.client.internal.connection;

import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicIntegerArray;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicReferenceArray;
import org.jspecify.annotations.Nullable;

/**
 * Routes appends to partition leaders, as learned from replies, which saves the cluster a round
 * trip. This is only an optimization, because any node accepts any append.
 *
 * <p>Caller threads read and update the hints directly, which avoids a thread hand-over.
 */
final class LeaderRouter {
    private static final int UNKNOWN = -1;

    private static final long DISCOVERY_INTERVAL_NANOS = TimeUnit.SECONDS.toNanos(10);

    private final List<NodeAddress> nodes;
    private final NodeConnector connector;
    private final RetryingDispatcher dispatcher;

    /** The leader's node index, by partition. */
    private final AtomicIntegerArray leaders;

    /** The session that received the last append, by partition. */
    private final AtomicReferenceArray<@Nullable NodeSession> lastUsed;

    /** Addresses by node index. */
    private final Map<Integer, NodeAddress> addresses = new ConcurrentHashMap<>();

    private final Map<NodeAddress, NodeSession> sessions = new ConcurrentHashMap<>();
    private final AtomicLong nextDiscoveryNanos = new AtomicLong(System.nanoTime());

    LeaderRouter(
            List<NodeAddress> nodes,
            NodeConnector connector,
            RetryingDispatcher dispatcher,
            int partitions) {
        this.nodes = nodes;
        this.connector = connector;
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
    NodeSession choose(int keyHash, NodeSession current) {
        int partition = keyHash % leaders.length();
        NodeSession last = lastUsed.get(partition);
        if (last != null && last.hasAppendsInFlight(keyHash)) {
            return last;
        }
        NodeSession chosen = sessionOf(leaders.get(partition), current);
        lastUsed.lazySet(partition, chosen);
        return chosen;
    }

    private NodeSession sessionOf(int leader, NodeSession current) {
        NodeAddress address = leader == UNKNOWN ? current.node : addresses.get(leader);
        if (address == null) {
            scheduleDiscovery();
            return current;
        }
        if (address.equals(current.node)) {
            return current;
        }
        if (!sessions.containsKey(address) && connector.unreachable().contains(address)) {
            scheduleDiscovery();
            return current;
        }
        NodeSession known = sessions.computeIfAbsent(address, dispatcher::newSession);
        if (known.isClosed()) {
            forget(known);
            return current;
        }
        return known;
    }

    /** Looks up the index of each node in the background, at most once every ten seconds. */
    private void scheduleDiscovery() {
        long due = nextDiscoveryNanos.get();
        long now = System.nanoTime();
        if (now - due >= 0
                && nextDiscoveryNanos.compareAndSet(due, now + DISCOVERY_INTERVAL_NANOS)) {
            dispatcher.runInBackground(this::discoverNodes);
        }
    }

    private void discoverNodes() {
        for (NodeAddress node : nodes) {
            if (!addresses.containsValue(node) || connector.unreachable().contains(node)) {
                try {
                    NodeConnector.OpenedConnection opened = connector.open(node);
                    opened.connection().close();
                    onNode(node, opened.index());
                } catch (IOException e) {
                    // Appends for this node's partitions go through another node.
                }
            }
        }
    }

    void onNode(NodeAddress address, int index) {
        if (index != UNKNOWN) {
            addresses.values().remove(address); // the address may have belonged to another node
            addresses.put(index, address);
        }
    }

    void onLeader(int keyHash, int leader) {
        int partition = keyHash % leaders.length();
        if (leader != UNKNOWN && leaders.get(partition) != leader) {
            leaders.set(partition, leader);
        }
    }

    /** Stops using a session, but keeps its node as the leader for a new session. */
    void stopUsing(NodeSession session) {
        sessions.remove(session.node, session);
    }

    /** Stops using a failed session, and forgets which partitions its node leads. */
    void forget(NodeSession session) {
        if (sessions.remove(session.node, session)) {
            for (int id = 0; id < leaders.length(); id++) {
                int leader = leaders.get(id);
                if (session.node.equals(addresses.get(leader))) {
                    leaders.compareAndSet(id, leader, UNKNOWN);
                }
            }
        }
    }

    /** Returns true if appends may be routed to this session. */
    boolean uses(NodeSession session) {
        return sessions.get(session.node) == session;
    }
}
