package io.sierra.server.info;

import io.sierra.cluster.ClusterStatus.Member;

/**
 * Address at which a command asks a node.
 *
 * @param address empty if the node was never seen
 * @param obstacle why the node cannot be asked in the command's protocol; empty if it can
 */
public record Contact(String address, String obstacle) {

    /** Contact of a command that speaks no TLS. */
    public static Contact plain(Member node) {
        boolean isTls =
                !node.tlsAddress().isEmpty() && node.tlsAddress().equals(node.clientAddress());
        return new Contact(
                node.clientAddress(), isTls ? "accepts only TLS connections, use --tls" : "");
    }

    /**
     * Contact of a command that speaks nothing but TLS.
     *
     * @param areClientAddressesTls whether the nodes give their TLS addresses as those for clients,
     *     which is all that older releases tell
     */
    public static Contact byTls(Member node, boolean areClientAddressesTls) {
        if (areClientAddressesTls && !node.release().tellsTlsAddress()) {
            return new Contact(node.clientAddress(), "");
        }
        return new Contact(
                node.tlsAddress(), node.tlsAddress().isEmpty() ? "no TLS address known" : "");
    }
}
