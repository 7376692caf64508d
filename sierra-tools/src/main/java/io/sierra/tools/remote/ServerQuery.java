package io.sierra.tools.remote;

import io.sierra.client.resp.RespValue;
import java.io.IOException;
import java.time.Duration;
import java.util.List;

/**
 * Sends a single command, such as INFO, to a server over a short-lived connection, and returns the
 * reply.
 */
public final class ServerQuery {
    private ServerQuery() {}

    /** Like {@link #ask}, for a command that returns an array. */
    public static List<RespValue> list(RemoteServer server, Duration timeout, Object... command)
            throws IOException {
        try (RespClient client = new RespClient(server, timeout)) {
            return RespClient.elementsOf(client.call(command));
        }
    }

    /**
     * Runs a command and returns its reply as text. The timeout applies to connecting and to each
     * reply, and an error reply is thrown as an IOException.
     */
    public static String ask(RemoteServer server, Duration timeout, Object... command)
            throws IOException {
        try (RespClient client = new RespClient(server, timeout)) {
            return client.ask(command);
        }
    }
}
