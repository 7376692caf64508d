package io.sierra.client.internal.connection;

import io.sierra.client.internal.Published;
import io.sierra.client.resp.RespConnection;
import java.io.IOException;
import java.net.InetAddress;
import java.net.UnknownHostException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Finds the nodes of a cluster in the background. An advertised address is used only after a node
 * has proved its identity there, so no call waits for an address that is unreachable from here or
 * leads to another server. Thread-safe.
 */
final class NodeDiscovery {
    private static final long INTERVAL_NANOS = TimeUnit.SECONDS.toNanos(30);
    private static final long MIN_INTERVAL_NANOS = TimeUnit.SECONDS.toNanos(1);

    private final List<NodeAddress> listed;
    private final NodeConnector connector;
    private final RetryingCommandSender dispatcher;

    // The addresses that have worked, by node index.
    private final Map<Integer, NodeAddress> configured = new ConcurrentHashMap<>();
    private final Map<Integer, NodeAddress> advertised = new ConcurrentHashMap<>();

    /** The listed addresses at which different nodes have answered, as behind a load balancer. */
    private final Set<NodeAddress> balanced = ConcurrentHashMap.newKeySet();

    /** The time from the last refresh to the next, which doubles while no connection fails. */
    private final AtomicLong intervalNanos = new AtomicLong();

    private final AtomicBoolean isRefreshing = new AtomicBoolean();
    private final AtomicBoolean hasSlowCalls = new AtomicBoolean();

    /** Timer thread only. */
    private long refreshedNanos = System.nanoTime() - MIN_INTERVAL_NANOS;

    @Published private volatile ClusterTopologySnapshot map = ClusterTopologySnapshot.NONE;

    NodeDiscovery(
            List<NodeAddress> listed, NodeConnector connector, RetryingCommandSender dispatcher) {
        this.listed = listed;
        this.connector = connector;
        this.dispatcher = dispatcher;
    }

    ClusterTopologySnapshot map() {
        return map;
    }

    /** Returns the listed addresses, followed by the discovered addresses. */
    List<NodeAddress> addresses() {
        return Stream.concat(listed.stream(), advertised.values().stream()).toList();
    }

    /** Returns a node's address, preferring a listed one; null if none is known to work. */
    @Nullable NodeAddress addressOf(int index) {
        NodeAddress address = configured.get(index);
        return address != null ? address : advertised.get(index);
    }

    /** Records which node has answered at an address; -1 for a single server. */
    synchronized void onConnected(NodeAddress address, int index) {
        boolean isListed = listed.contains(address);
        Map<Integer, NodeAddress> known = isListed ? configured : advertised;
        if (index < 0 || address.equals(known.get(index)) || balanced.contains(address)) {
            return;
        }
        boolean ledToAnotherNode = known.values().remove(address);
        if (isListed && ledToAnotherNode) {
            balanced.add(address);
        } else {
            known.put(index, address);
        }
        intervalNanos.compareAndSet(0, MIN_INTERVAL_NANOS);
    }

    /** Stops routing to an address until a connection to it succeeds again. */
    void onFailed(NodeAddress address) {
        if (configured.values().remove(address) || advertised.values().remove(address)) {
            refreshSoon();
        }
    }

    /** Forgets the nodes of a store that the client has left. */
    synchronized void forget() {
        configured.clear();
        advertised.clear();
        balanced.clear();
        connector.discovered().clear();
        map = ClusterTopologySnapshot.NONE;
        refreshSoon();
    }

    /** Asks which partitions have no leader, even if the client discovers no nodes. */
    void onSlowCalls() {
        hasSlowCalls.set(true);
        refreshSoon();
    }

    void refreshSoon() {
        intervalNanos.accumulateAndGet(MIN_INTERVAL_NANOS, Math::min);
    }

    /** Starts a refresh if one is due, which it never is for a single server. Timer thread only. */
    void onTick(NodeAddress current) {
        long interval = intervalNanos.get();
        if (interval > 0
                && System.nanoTime() - refreshedNanos >= interval
                && isRefreshing.compareAndSet(false, true)) {
            refreshedNanos = System.nanoTime();
            intervalNanos.compareAndSet(interval, Math.min(2 * interval, INTERVAL_NANOS));
            dispatcher.runInBackground(() -> {
                try {
                    refresh(current);
                } finally {
                    isRefreshing.set(false);
                }
            });
        }
    }

    private void refresh(NodeAddress current) {
        listed.forEach(this::probe); // also notices if another store has taken an address
        List<NodeAddress> sources = new ArrayList<>(configured.values());
        sources.add(current);
        sources.addAll(addresses());
        boolean needsMap = hasSlowCalls.getAndSet(false) || connector.discovers();
        if (!needsMap || sources.stream().distinct().noneMatch(this::fetchMap)) {
            return;
        }
        ClusterTopologySnapshot known = map;
        known.partitions().forEach(dispatcher::onPartition);
        if (!connector.discovers()) {
            return;
        }
        advertised.keySet().retainAll(known.nodes().keySet());
        known.nodes()
                .forEach((index, node) -> {
                    NodeAddress used = addressOf(index);
                    if (used != null && !node.isUp() && !listed.contains(used)) {
                        probe(used);
                    }
                    NodeAddress address =
                            node.isUp() && !configured.containsKey(index)
                                    ? usable(node.address(), listed)
                                    : null;
                    if (address != null && !listed.contains(address)) {
                        connector.discovered().put(address, node.identity());
                        if (!address.equals(advertised.get(index))) {
                            probe(address);
                        }
                    }
                });
    }

    /**
     * Parses an advertised address. Returns null if it is invalid, or if a remote cluster
     * advertises an address of the client's own host.
     */
    static @Nullable NodeAddress usable(String advertised, List<NodeAddress> listed) {
        try {
            NodeAddress address = NodeAddress.parse(advertised);
            return isLocal(address) && listed.stream().noneMatch(NodeDiscovery::isLocal)
                    ? null
                    : address;
        } catch (IllegalArgumentException e) {
            return null;
        }
    }

    private static boolean isLocal(NodeAddress address) {
        try {
            InetAddress host = InetAddress.getByName(address.host());
            return host.isLoopbackAddress() || host.isAnyLocalAddress();
        } catch (UnknownHostException e) {
            return false;
        }
    }

    private boolean fetchMap(NodeAddress address) {
        try {
            NodeConnector.OpenedConnection opened = connector.open(address);
            try (RespConnection connection = opened.connection()) {
                if (opened.clusterId().isEmpty()) {
                    return false; // without the id, no discovered node could be verified
                }
                opened.socket().setSoTimeout(NodeConnector.TIMEOUT_MILLIS);
                ClusterTopologySnapshot fetched =
                        ClusterTopologySnapshot.of(
                                connection, opened.clusterId(), connector.tls() != null);
                if (fetched.reporter() >= 0 && !fetched.isUp(fetched.reporter())) {
                    return false; // a fenced node cannot speak for the cluster
                }
                if (map.reporter() >= 0 || fetched.reporter() >= 0) {
                    map = fetched;
                }
                return true;
            }
        } catch (IOException e) {
            return false;
        }
    }

    private void probe(NodeAddress address) {
        dispatcher.runInBackground(() -> {
            try {
                NodeConnector.OpenedConnection opened = connector.open(address);
                opened.connection().close();
                onConnected(address, opened.index());
            } catch (IOException e) {
                onFailed(address);
            }
        });
    }
}
