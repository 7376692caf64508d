package io.sierra.server.connection;

import io.sierra.server.tls.TlsContext;
import java.net.InetSocketAddress;
import java.net.SocketAddress;
import org.jspecify.annotations.Nullable;

/**
 * Address for clients that connect by TLS.
 *
 * @param isOnly whether there is no other address
 * @param context shown to the clients; closed with the listener
 */
public record TlsEntrance(InetSocketAddress address, boolean isOnly, TlsContext context) {
    /** Why a client may not come in without TLS, as an error; null if it may. */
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
