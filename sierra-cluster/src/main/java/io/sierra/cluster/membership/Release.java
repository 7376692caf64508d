package io.sierra.cluster.membership;

import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Program that a node runs. Several releases may have one version, so the protocol is part of the
 * name.
 *
 * @param protocol newest version of the {@link Protocol} that it knows
 */
public record Release(String version, int protocol) {

    /** Whether it understands the messages of a capability. */
    public boolean has(Capability capability) {
        return protocol >= capability.protocol();
    }

    /** Whether its hellos have the address for TLS, if there is one. */
    public boolean tellsTlsAddress() {
        return protocol >= Protocol.WITH_TLS_ADDRESS;
    }

    /** Refusal of a capability that a node with this release lacks. */
    public String refusalOf(Capability capability, int node) {
        return refusalOf(capability.title() + " cannot be used", node);
    }

    /** A limit, with the node of this release that causes it. */
    String refusalOf(String limit, int node) {
        return "%s until node %d, which has version %s, is upgraded".formatted(limit, node, this);
    }

    /** End of a sentence on what does not work beside a newer release. */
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
