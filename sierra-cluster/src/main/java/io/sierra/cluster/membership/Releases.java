package io.sierra.cluster.membership;

import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;

/** Releases of the other nodes, by their last hellos. Any thread. */
public final class Releases {
    private final Map<Integer, Release> byNode = new ConcurrentHashMap<>();

    /** Notes the release of a node; true if it had another one before, or was not heard. */
    public boolean onHello(int node, Release release) {
        return !release.equals(byNode.put(node, release));
    }

    /**
     * Reason why a node must not get the messages of a capability, which names the node and its
     * release. Null if it understands them, or was never heard: nothing reaches it then.
     */
    public @Nullable String refusalOf(Capability capability, int node) {
        Release release = byNode.get(node);
        return release == null || release.has(capability)
                ? null
                : release.refusalOf(capability, node);
    }
}
