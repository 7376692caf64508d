package io.sierra.cluster.membership;

/**
 * The software release that a node runs. Several releases can share a version string, so the
 * protocol version is part of the name.
 *
 * @param protocol newest {@link ProtocolVersionRange} version that the release supports
 */
public record SoftwareRelease(String version, int protocol) {

    /** Describes what is unavailable while this release runs alongside a newer release. */
    public String describeMixedVersionLimits(SoftwareRelease newer) {
        return protocol == newer.protocol
                ? "all commands remain available during the upgrade"
                : "unavailable until all nodes are upgraded: the new features of " + newer;
    }

    @Override
    public String toString() {
        return "%s (protocol %d)".formatted(version, protocol);
    }
}
