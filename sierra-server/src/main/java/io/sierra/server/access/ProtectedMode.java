package io.sierra.server.access;

import java.net.InetSocketAddress;
import java.net.SocketAddress;
import org.jspecify.annotations.Nullable;

/**
 * Decides which clients a server without a password accepts.
 *
 * @param isOn true if only local clients are accepted
 * @param isInContainer true if the entry point of the Docker image has started the server
 */
public record ProtectedMode(boolean isOn, boolean isInContainer) {
    private static final String DENIED =
            "DENIED this server has no password, so it accepts only local clients: ";

    private static final String ADVICE =
            "set a password (access.password), listen only on loopback (--client-address"
                    + " 127.0.0.1:9090), or allow all clients (access.protected_mode = false).";

    private static final String ADVICE_IN_CONTAINER =
            "add -e SIERRA_ACCESS_PASSWORD=... to the container, or publish its port only on this"
                    + " machine and turn protected mode off: docker run -p 127.0.0.1:9090:9090 -v"
                    + " sierradb:/app/data -e SIERRA_ACCESS_PROTECTED_MODE=false sierradb";

    static ProtectedMode of(boolean isOn) {
        return new ProtectedMode(isOn, Boolean.getBoolean("sierra.container"));
    }

    /**
     * Returns true if a client may work without a login: the mode is off, or the client connects
     * from a loopback address or from the server's own address. The latter does not count in a
     * container, because rootless Podman forwards all remote clients from that address.
     */
    public boolean trusts(@Nullable SocketAddress client, @Nullable SocketAddress server) {
        return !isOn
                || !(client instanceof InetSocketAddress from)
                || from.getAddress().isLoopbackAddress()
                || (!isInContainer
                        && server instanceof InetSocketAddress to
                        && from.getAddress().equals(to.getAddress()));
    }

    /** Returns the error reply to a client that is not trusted. */
    public String denialMessage() {
        return DENIED + (isInContainer ? ADVICE_IN_CONTAINER : ADVICE);
    }
}
