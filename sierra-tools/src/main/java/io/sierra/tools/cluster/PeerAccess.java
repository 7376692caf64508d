package io.sierra.tools.cluster;

import io.sierra.client.resp.ExpectedNode;
import io.sierra.cluster.status.ClusterStatus.Member;
import io.sierra.server.config.HostAndPort;
import io.sierra.server.info.NodeContactAddress;
import io.sierra.tools.remote.Credentials;
import io.sierra.tools.remote.RemoteServer;
import java.util.Optional;

/**
 * Decides how a tool connects to the nodes that the seed node names. An advertised address can lead
 * to any server, so a node must prove its identity before it gets the credentials or its report is
 * trusted.
 *
 * @param clusterId the id that the seed has reported; empty if it is fenced or has not joined
 */
record PeerAccess(RemoteServer seed, String clusterId) {
    /** Returns how to connect to a node: over TLS if and only if the seed is queried over TLS. */
    NodeContactAddress contactOf(Member member) {
        return seed.tls() == null
                ? NodeContactAddress.forPlaintext(member)
                : NodeContactAddress.forTls(member);
    }

    /** Returns a node's server; empty if the node has no usable address. */
    Optional<RemoteServer> serverOf(Member member) {
        return addressOf(member)
                .map(address ->
                        canVerify()
                                ? seed.discoveredAt(
                                        address,
                                        new ExpectedNode(
                                                clusterId, member.index(), member.upSinceMillis()))
                                : seed.anonymousAt(address));
    }

    /** Returns true if the nodes are queried without the credentials that the user has given. */
    boolean withholdsCredentials() {
        return !seed.credentials().equals(Credentials.NONE) && !canVerify();
    }

    private boolean canVerify() {
        return !clusterId.isEmpty();
    }

    private Optional<HostAndPort> addressOf(Member member) {
        NodeContactAddress contact = contactOf(member);
        if (!contact.obstacle().isEmpty()) {
            return Optional.empty();
        }
        try {
            return Optional.of(HostAndPort.parse(contact.address()));
        } catch (IllegalArgumentException _) {
            return Optional.empty(); // the node never joined, so it has no address
        }
    }
}
