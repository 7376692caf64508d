package io.sierra.client.internal.connection;

import io.sierra.client.internal.Published;
import io.sierra.client.internal.connection.NodeConnector.LoginRejectedException;
import java.io.IOException;
import java.lang.System.Logger.Level;
import java.net.SocketTimeoutException;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Tracks the nodes whose last connection attempt failed, and why. Logs when all nodes become
 * unreachable, and when one is reachable again.
 */
public final class UnreachableNodeTracker {
    private static final System.Logger LOG = System.getLogger("io.sierra.client");

    private static final int MAX_EXTRA_MILLIS = 6_000;

    private final Set<NodeAddress> nodes;

    /** The discovered nodes whose last connection attempt succeeded. Guarded by this. */
    private final Set<NodeAddress> reachable = new HashSet<>();

    /** Replaced by {@link #update}. */
    @Published private volatile Findings findings = new Findings(Map.of(), 0);

    /** The last error of each unreachable node, and the extra time that slow handshakes get. */
    private record Findings(Map<NodeAddress, IOException> reasons, int extraMillis) {}

    UnreachableNodeTracker(List<NodeAddress> nodes) {
        this.nodes = Set.copyOf(nodes);
    }

    int extraMillis() {
        return findings.extraMillis();
    }

    void onFailed(NodeAddress node, IOException reason) {
        update(node, reason, /* tookMillis= */ 0);
    }

    void onOpened(NodeAddress node, long tookMillis) {
        update(node, /* reason= */ null, tookMillis);
    }

    /** Records an attempt. Synchronized, because each connecting thread must see its own update. */
    private synchronized void update(
            NodeAddress node, @Nullable IOException reason, long tookMillis) {
        boolean wasStoreLost = !isAnyListedNodeReachable() && reachable.isEmpty();
        Map<NodeAddress, IOException> next = new LinkedHashMap<>(findings.reasons());
        if (nodes.contains(node)) {
            next.compute(node, (same, before) -> reason);
        } else if (reason == null) {
            reachable.add(node);
        } else {
            reachable.remove(node);
        }
        boolean isStoreLost = next.size() == nodes.size() && reachable.isEmpty();
        // A timeout extends later handshakes only if there is no node to fail over to.
        boolean mayBeSlow = isStoreLost && reason instanceof SocketTimeoutException;
        int extra = reason == null ? (int) Math.min(tookMillis, MAX_EXTRA_MILLIS) : extraMillis();
        findings = new Findings(next, mayBeSlow ? MAX_EXTRA_MILLIS : extra);
        if (isStoreLost && !wasStoreLost) {
            LOG.log(Level.WARNING, "no node is reachable: {0}", this);
        } else if (wasStoreLost && !isStoreLost) {
            LOG.log(Level.INFO, "reconnected to the store at {0}", node);
        }
    }

    boolean isReachable(NodeAddress listed) {
        return !findings.reasons().containsKey(listed);
    }

    boolean isAnyListedNodeReachable() {
        return findings.reasons().size() < nodes.size();
    }

    /** Returns true if every node rejected the login, so that retrying is pointless. */
    public boolean isLoginRejected() {
        Map<NodeAddress, IOException> known = findings.reasons();
        return known.size() == nodes.size()
                && known.values().stream().allMatch(LoginRejectedException.class::isInstance);
    }

    /** Returns true if every address has failed, and one of them has a node that is not ready. */
    public boolean isStoreStarting() {
        Map<NodeAddress, IOException> known = findings.reasons();
        return known.size() == nodes.size()
                && known.values().stream().anyMatch(StoreGuard.NotReadyException.class::isInstance);
    }

    /** Lists the unreachable nodes with their errors; empty if all are reachable. */
    @Override
    public String toString() {
        return findings.reasons().entrySet().stream()
                .map(reason -> describe(reason.getKey(), reason.getValue()))
                .collect(Collectors.joining("; "));
    }

    private static String describe(NodeAddress node, IOException reason) {
        String prefix = reason instanceof StoreGuard.OtherStoreException ? "" : node + ": ";
        return prefix + reason.getMessage();
    }
}
