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

/**
 * Address of a server, with credentials and TLS.
 *
 * @param tls null: in plain text
 */
public record RemoteServer(HostAndPort address, Credentials credentials, @Nullable ClientTls tls) {

    /** Another server with the same credentials and TLS. */
    public RemoteServer at(HostAndPort other) {
        return new RemoteServer(other, credentials, tls);
    }

    /**
     * Connects.
     *
     * @param socket a new one, which the caller closes
     * @return the socket to write to and read from
     */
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

    /** The failure of a command that this server has not served. */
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
