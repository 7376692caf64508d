package io.sierra.cluster.manager;

import io.sierra.cluster.membership.Handshake;
import io.sierra.cluster.membership.NodeHealthReport;
import io.sierra.cluster.partition.Member;

/**
 * What this node knows about another connected server process, from the last handshake in which
 * that process described itself.
 *
 * @param id the transport's incarnation, which is greater for a later process
 * @param handshake the encoded form of {@code hello} and {@code report}
 * @param connectedNanos when the first handshake arrived
 */
record PeerProcess(
        int node,
        long id,
        byte[] handshake,
        Handshake hello,
        NodeHealthReport report,
        long connectedNanos) {

    /** Returns the member that the process claims to be. */
    Member member() {
        return new Member(node, hello.incarnation());
    }

    boolean isFenced() {
        return !report.fence().isEmpty();
    }
}
