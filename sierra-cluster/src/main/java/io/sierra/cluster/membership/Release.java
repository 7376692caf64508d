package io.sierra.cluster.membership;

import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * The software release that a node runs. Several releases can share a version string, so the
 * protocol version is part of the name.
 *
 * @param protocol newest {@link Protocol} version that the release supports
 */
public record Release(String version, int protocol) {

    public boolean has(Capability capability) {
        return protocol >= capability.protocol();
    }

    /** Returns true if this release's handshake includes the TLS address. */
    public boolean tellsTlsAddress() {
        return protocol >= Protocol.WITH_TLS_ADDRESS;
    }

    /** Returns the error message for a capability that a node with this release lacks. */
    public String refusalOf(Capability capability, int node) {
        return refusalOf(capability.title() + " cannot be used", node);
    }

    /** Returns an error message that names a restriction and the node to upgrade. */
    String refusalOf(String limit, int node) {
        return "%s until node %d, which has version %s, is upgraded".formatted(limit, node, this);
    }

    /** Describes what is unavailable while this release runs alongside a newer release. */
    public String limitsBeside(Release newer) {
        String lacking =
                Stream.of(Capability.values())
                        .filter(capability -> newer.has(capability) && !has(capability))
                        .map(Capability::title)
                        .collect(Collectors.joining(", "));
        if (newer.protocol > Protocol.OWN.newest()) {
            lacking += (lacking.isEmpty() ? "" : ", ") + "the new features of " + newer;
        }
        return lacking.isEmpty()
                ? "all commands remain available during the upgrade"
                : "unavailable until all nodes are upgraded: " + lacking;
    }

    @Override
    public String toString() {
        return "%s (protocol %d)".formatted(version, protocol);
    }
}
