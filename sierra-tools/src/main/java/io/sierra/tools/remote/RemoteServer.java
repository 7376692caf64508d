package io.sierra.tools.remote;

import io.sierra.client.resp.ExpectedNode;
import io.sierra.client.resp.RespValue;
import io.sierra.server.config.HostAndPort;
import io.sierra.server.tls.ClientTls;
import io.sierra.tools.CommandFailedException;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.net.UnknownHostException;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * How to connect to a server.
 *
 * @param tls null for plain text
 * @param expected the node that must prove its identity on each connection before the login; null
 *     if the user gave the address, or if no cluster id is known
 */
public record RemoteServer(
        HostAndPort address,
        Credentials credentials,
        @Nullable ClientTls tls,
        @Nullable ExpectedNode expected) {

    /** How long a silent address delays the attempt at the next one. */
    private static final int NEXT_ADDRESS_MILLIS = 4_000;

    /** Describes a server whose address the user gave. */
    public RemoteServer(HostAndPort address, Credentials credentials, @Nullable ClientTls tls) {
        this(address, credentials, tls, /* expected= */ null);
    }

    /**
     * Returns a discovered node, which gets this server's credentials after proving its identity.
     */
    public RemoteServer discoveredAt(HostAndPort other, ExpectedNode node) {
        return new RemoteServer(other, credentials, tls, node);
    }

    /** Returns a server with the same TLS settings, which gets no credentials. */
    public RemoteServer anonymousAt(HostAndPort other) {
        return new RemoteServer(other, Credentials.NONE, tls);
    }

    /** Returns this server without the login. A discovered node must still prove its identity. */
    public RemoteServer withoutCredentials() {
        return new RemoteServer(address, Credentials.NONE, tls, expected);
    }

    /** Connects to the first of the name's addresses that accepts a connection. */
    public Socket connect(int timeoutMillis) throws IOException {
        IOException failure = null;
        InetAddress[] hosts = resolve();
        for (int i = 0; i < hosts.length; i++) {
            Socket socket = new Socket();
            try {
                socket.setTcpNoDelay(true);
                socket.setSoTimeout(timeoutMillis);
                socket.connect(
                        new InetSocketAddress(hosts[i], address.port()),
                        i == hosts.length - 1
                                ? timeoutMillis
                                : Math.min(timeoutMillis, NEXT_ADDRESS_MILLIS));
                return socket;
            } catch (IOException e) {
                socket.close();
                failure = failure == null ? e : failure;
            }
        }
        throw Objects.requireNonNull(failure);
    }

    private InetAddress[] resolve() throws UnknownHostException {
        try {
            return InetAddress.getAllByName(address.host());
        } catch (UnknownHostException _) {
            throw new UnknownHostException("no such host: " + address.host());
        }
    }

    /**
     * Makes a connected socket safe for the login: starts TLS, if used, and verifies a discovered
     * node. Returns the TLS wrapper, or without TLS the socket itself.
     */
    public Socket secure(Socket socket) throws IOException {
        Socket secured = tls == null ? socket : tls.startHandshake(socket, address.host());
        if (expected != null) {
            expected.verify(secured);
        }
        return secured;
    }

    /** Wraps a connection failure or error reply from this server in a message for the user. */
    public CommandFailedException failure(IOException cause) {
        String what =
                cause instanceof RespValue.RefusedException
                        ? address + " rejected the request: "
                        : "no SierraDB server at " + address + ": ";
        return new CommandFailedException(what + cause.getMessage(), cause);
    }

    @Override
    public String toString() {
        return address.toString();
    }
}
