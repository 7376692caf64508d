package io.sierra.server.cli.transfer;

import io.sierra.client.resp.RespValue;
import java.io.IOException;
import java.time.Duration;
import java.util.List;

/** Sends a single command, such as INFO, to a server. */
public final class ServerInfo {
    private ServerInfo() {}

    /**
     * The text of a section.
     *
     * @param patience longest time to connect, and to wait for each reply
     */
    public static String section(RemoteServer server, String name, Duration patience)
            throws IOException {
        return ask(server, patience, "INFO", name);
    }

    /** The reply to a command as a list; otherwise the same as {@link #ask}. */
    public static List<RespValue> list(RemoteServer server, Duration patience, Object... command)
            throws IOException {
        try (RespClient client = new RespClient(server, patience)) {
            return switch (client.call(command)) {
                case RespValue.Array(List<RespValue> elements) -> elements;
                case RespValue other -> throw RespValue.unexpected(other);
            };
        }
    }

    /**
     * The reply to a command as text.
     *
     * @param patience longest time to connect, and to wait for each reply
     * @throws IOException if the reply is an error, with its text
     */
    public static String ask(RemoteServer server, Duration patience, Object... command)
            throws IOException {
        try (RespClient client = new RespClient(server, patience)) {
            return switch (client.call(command)) {
                case RespValue.Text text -> text.toString();
                case RespValue other -> throw RespValue.unexpected(other);
            };
        }
    }
}
