package io.sierra.cluster.membership;

import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;

/** The release of each other node, according to its last handshake. Thread-safe. */
public final class Releases {
    private final Map<Integer, Release> byNode = new ConcurrentHashMap<>();

    /** Records a node's release; returns true if it is the first seen or has changed. */
    public boolean onHello(int node, Release release) {
        return !release.equals(byNode.put(node, release));
    }

    /** Returns an error message if the node is known to lack the capability; otherwise null. */
    public @Nullable String refusalOf(Capability capability, int node) {
        Release release = byNode.get(node);
        return release == null || release.has(capability)
                ? null
                : release.refusalOf(capability, node);
    }
}
