package io.sierra.server.connection;

import io.sierra.server.tls.TlsContext;
import java.net.InetSocketAddress;
import java.net.SocketAddress;
import org.jspecify.annotations.Nullable;

/**
 * The endpoint for TLS clients.
 *
 * @param isOnly true if the server has no plaintext endpoint
 * @param context the server's certificates; closed with the listener
 */
public record TlsEntrance(InetSocketAddress address, boolean isOnly, TlsContext context) {
    /** Returns the error for a client that may not connect without TLS, or else null. */
    @Nullable String refusalWithout(@Nullable SocketAddress client) {
        if (!isOnly) {
            return null;
        }
        if (context.asksForCertificates()) {
            return "DENIED this server requires client certificates (tls.client_authorities), which"
                    + " the console does not support";
        }
        return client instanceof InetSocketAddress from && from.getAddress().isLoopbackAddress()
                ? null
                : "DENIED this server requires TLS for remote clients: open the console on the"
                        + " server's machine, or through an SSH tunnel (ssh -L)";
    }
}
