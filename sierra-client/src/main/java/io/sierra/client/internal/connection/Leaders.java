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
 * Nodes that lead partitions, as the answers of others tell. Appends that go to them directly save
 * the cluster a message there and one back. Nothing depends on it: any node takes any append.
 *
 * <p>The hints have no owner: callers use and change them with each append, without a hand-over.
 */
final class Leaders {
    private static final int UNKNOWN = -1;

    private static final long SEARCH_NANOS = TimeUnit.SECONDS.toNanos(10);

    private final List<NodeAddress> nodes;
    private final Connector connector;
    private final Calls calls;

    /** Index of the leader by partition. */
    private final AtomicIntegerArray leaders;

    /** Session that the last append of a partition went to. */
    private final AtomicReferenceArray<@Nullable Session> lastUsed;

    /** Addresses by index of the node. */
    private final Map<Integer, NodeAddress> addresses = new ConcurrentHashMap<>();

    private final Map<NodeAddress, Session> sessions = new ConcurrentHashMap<>();
    private final AtomicLong nextSearchNanos = new AtomicLong(System.nanoTime());

    Leaders(List<NodeAddress> nodes, Connector connector, Calls calls, int partitions) {
        this.nodes = nodes;
        this.connector = connector;
        this.calls = calls;
        this.leaders = new AtomicIntegerArray(partitions);
        this.lastUsed = new AtomicReferenceArray<>(partitions);
        for (int id = 0; id < partitions; id++) {
            leaders.set(id, UNKNOWN);
        }
    }

    /**
     * Chooses where an append goes. As long as earlier ones of its partition are under way it
     * follows them, so that they keep their order.
     *
     * @param keyHash of its partition key
     * @param current session that takes all calls without a better place
     */
    Session choose(int keyHash, Session current) {
        int partition = keyHash % leaders.length();
        Session last = lastUsed.get(partition);
        if (last != null && last.isUsedFor(keyHash)) {
            return last;
        }
        Session chosen = sessionOf(leaders.get(partition), current);
        lastUsed.lazySet(partition, chosen);
        return chosen;
    }

    private Session sessionOf(int leader, Session current) {
        NodeAddress address = leader == UNKNOWN ? current.node : addresses.get(leader);
        if (address == null) {
            searchNow();
            return current;
        }
        if (address.equals(current.node)) {
            return current;
        }
        if (!sessions.containsKey(address) && connector.unreachable().contains(address)) {
            searchNow();
            return current;
        }
        Session known = sessions.computeIfAbsent(address, calls::begin);
        if (known.isClosed()) {
            forget(known);
            return current;
        }
        return known;
    }

    /** Has all nodes asked who they are, on another thread. */
    private void searchNow() {
        long due = nextSearchNanos.get();
        long now = System.nanoTime();
        if (now - due >= 0 && nextSearchNanos.compareAndSet(due, now + SEARCH_NANOS)) {
            calls.help(this::search);
        }
    }

    private void search() {
        for (NodeAddress node : nodes) {
            if (!addresses.containsValue(node) || connector.unreachable().contains(node)) {
                try {
                    Connector.Opened opened = connector.open(node);
                    opened.connection().close();
                    onNode(node, opened.index());
                } catch (IOException e) {
                    // Its partitions get their appends by the way of another node.
                }
            }
        }
    }

    /** Notes which node answers at an address. */
    void onNode(NodeAddress address, int index) {
        if (index != UNKNOWN) {
            addresses.values().remove(address); // another node may have answered there before
            addresses.put(index, address);
        }
    }

    /** Notes what an answer tells of the leader of a key's partition. */
    void onLeader(int keyHash, int leader) {
        int partition = keyHash % leaders.length();
        if (leader != UNKNOWN && leaders.get(partition) != leader) {
            leaders.set(partition, leader);
        }
    }

    /** Sends no more appends to this session. Others may go to its node. */
    void leave(Session session) {
        sessions.remove(session.node, session);
    }

    /** Sends no more appends to a session that refuses them, or has ended. */
    void forget(Session session) {
        if (sessions.remove(session.node, session)) {
            for (int id = 0; id < leaders.length(); id++) {
                int leader = leaders.get(id);
                if (session.node.equals(addresses.get(leader))) {
                    leaders.compareAndSet(id, leader, UNKNOWN);
                }
            }
        }
    }

    /** Whether appends may go to this session. */
    boolean uses(Session session) {
        return sessions.get(session.node) == session;
    }
}
