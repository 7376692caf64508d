package io.sierra.tools.remote;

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

/** The address, credentials and TLS settings (null for plain text) of a server connection. */
public record RemoteServer(HostAndPort address, Credentials credentials, @Nullable ClientTls tls) {

    /** How long a silent address delays the attempt at the next one. */
    private static final int NEXT_ADDRESS_MILLIS = 4_000;

    /** Returns a different server with the same credentials and TLS settings. */
    public RemoteServer at(HostAndPort other) {
        return new RemoteServer(other, credentials, tls);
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

    /** Returns a connected socket's TLS wrapper, or without TLS the socket itself. */
    public Socket secure(Socket socket) throws IOException {
        return tls == null ? socket : tls.begin(socket, address.host());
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
