package io.sierra.server.connection;

import io.sierra.server.tls.TlsContext;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.SocketAddress;
import org.jspecify.annotations.Nullable;

/**
 * The address and certificates with which the server accepts TLS connections from clients.
 *
 * @param isOnly true if the server has no plaintext endpoint
 * @param context the server's certificates; closed with the listener
 */
public record TlsEndpoint(InetSocketAddress address, boolean isOnly, TlsContext context) {
    /**
     * Returns the error for a console client that may not connect without TLS, or else null. The
     * console accepts every client that could use the plaintext port.
     *
     * @param plaintextHost the address on which the plaintext port listens, if there is one
     */
    @Nullable String rejectionWithout(@Nullable SocketAddress client, InetAddress plaintextHost) {
        boolean isLocal =
                client instanceof InetSocketAddress from && from.getAddress().isLoopbackAddress();
        if (!isOnly && (isLocal || !plaintextHost.isLoopbackAddress())) {
            return null;
        }
        if (context.requiresClientCertificates()) {
            return "DENIED this server requires client certificates (tls.client_authorities), which"
                    + " the console does not support";
        }
        return isLocal
                ? null
                : "DENIED this server requires TLS for remote clients: open the console on the"
                        + " server's machine, or through an SSH tunnel (ssh -L)";
    }
}
