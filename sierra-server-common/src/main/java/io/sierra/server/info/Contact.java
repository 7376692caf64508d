package io.sierra.server.info;

import io.sierra.cluster.ClusterStatus.Member;

/**
 * The address at which a command-line tool contacts a node.
 *
 * @param address empty if the node has never been seen
 * @param obstacle why the node cannot be reached with the tool's TLS setting, or empty
 */
public record Contact(String address, String obstacle) {

    public static Contact plain(Member node) {
        boolean isTls =
                !node.tlsAddress().isEmpty() && node.tlsAddress().equals(node.clientAddress());
        return new Contact(
                node.clientAddress(), isTls ? "accepts only TLS connections, use --tls" : "");
    }

    /**
     * Returns the contact for a tool that uses TLS.
     *
     * @param areClientAddressesTls true if the nodes' client addresses accept TLS, which is the
     *     fallback for older versions that report no TLS address
     */
    public static Contact byTls(Member node, boolean areClientAddressesTls) {
        if (areClientAddressesTls && !node.release().tellsTlsAddress()) {
            return new Contact(node.clientAddress(), "");
        }
        return new Contact(
                node.tlsAddress(), node.tlsAddress().isEmpty() ? "no TLS address known" : "");
    }
}
