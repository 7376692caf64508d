package io.sierra.server.info;

import io.sierra.cluster.status.ClusterStatus.Member;

/**
 * The address at which a command-line tool can reach a cluster node, given whether the tool uses
 * TLS.
 *
 * @param address empty if the node has never been seen
 * @param obstacle why the node cannot be reached with the tool's TLS setting, or empty
 */
public record NodeContactAddress(String address, String obstacle) {

    public static NodeContactAddress forPlaintext(Member node) {
        boolean isTls =
                !node.tlsAddress().isEmpty() && node.tlsAddress().equals(node.clientAddress());
        return new NodeContactAddress(
                node.clientAddress(), isTls ? "accepts only TLS connections, use --tls" : "");
    }

    public static NodeContactAddress forTls(Member node) {
        return new NodeContactAddress(
                node.tlsAddress(), node.tlsAddress().isEmpty() ? "no TLS address known" : "");
    }
}
