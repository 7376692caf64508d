package io.sierra.server.cli.transfer;

import io.sierra.client.resp.RespValue;
import io.sierra.server.cli.transfer.internal.remote.RespClient;
import java.io.IOException;
import java.time.Duration;
import java.util.List;

/** Runs a single command, such as INFO, over a short-lived connection. */
public final class ServerInfo {
    private ServerInfo() {}

    /** Like {@link #ask}, for one section of the server's INFO reply. */
    public static String section(RemoteServer server, String name, Duration timeout)
            throws IOException {
        return ask(server, timeout, "INFO", name);
    }

    /** Like {@link #ask}, for a command that returns an array. */
    public static List<RespValue> list(RemoteServer server, Duration timeout, Object... command)
            throws IOException {
        try (RespClient client = new RespClient(server, timeout)) {
            return switch (client.call(command)) {
                case RespValue.Array(List<RespValue> elements) -> elements;
                case RespValue other -> throw RespValue.unexpected(other);
            };
        }
    }

    /**
     * Runs a command and returns its reply as text. The timeout applies to connecting and to each
     * reply, and an error reply is thrown as an IOException.
     */
    public static String ask(RemoteServer server, Duration timeout, Object... command)
            throws IOException {
        try (RespClient client = new RespClient(server, timeout)) {
            return switch (client.call(command)) {
                case RespValue.Text text -> text.toString();
                case RespValue other -> throw RespValue.unexpected(other);
            };
        }
    }
}
