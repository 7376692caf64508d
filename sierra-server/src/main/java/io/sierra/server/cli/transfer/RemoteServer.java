package io.sierra.server.cli.transfer;

import io.sierra.client.resp.RespValue;
import io.sierra.server.cli.tool.CommandFailedException;
import io.sierra.server.config.HostAndPort;
import io.sierra.server.tls.ClientTls;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.net.UnknownHostException;
import org.jspecify.annotations.Nullable;

/** The address, credentials and TLS settings (null for plain text) of a server connection. */
public record RemoteServer(HostAndPort address, Credentials credentials, @Nullable ClientTls tls) {

    /** Returns a different server with the same credentials and TLS settings. */
    public RemoteServer at(HostAndPort other) {
        return new RemoteServer(other, credentials, tls);
    }

    /** Connects a new socket, which the caller closes; returns that socket or its TLS wrapper. */
    Socket connect(Socket socket, int timeoutMillis) throws IOException {
        InetSocketAddress target = new InetSocketAddress(address.host(), address.port());
        if (target.isUnresolved()) {
            throw new UnknownHostException("no such host: " + address.host());
        }
        socket.setTcpNoDelay(true);
        socket.setSoTimeout(timeoutMillis);
        socket.connect(target, timeoutMillis);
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
