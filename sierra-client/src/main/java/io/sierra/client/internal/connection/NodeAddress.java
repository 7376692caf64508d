package io.sierra.client.internal.connection;

/** A node's client address: {@code host}, {@code host:port} or {@code [::1]:port}. */
public record NodeAddress(String host, int port) {
    private static final int DEFAULT_PORT = 9090;
    private static final int MAX_PORT = 65_535;

    public static NodeAddress parse(String text) {
        int colon = text.lastIndexOf(':');
        boolean hasPort =
                colon > text.lastIndexOf(']') && colon == text.indexOf(':', endOfHost(text));
        String host = hasPort ? text.substring(0, colon) : text;
        try {
            int port = hasPort ? Integer.parseInt(text.substring(colon + 1)) : DEFAULT_PORT;
            if (!host.isBlank() && port > 0 && port <= MAX_PORT) {
                return new NodeAddress(host, port);
            }
        } catch (NumberFormatException e) {
            // Reported below.
        }
        throw new IllegalArgumentException(
                "'" + text + "' is not a valid address: expected host:port, such as db1:9090");
    }

    private static int endOfHost(String text) {
        return text.startsWith("[") ? Math.max(0, text.indexOf(']')) : 0;
    }

    @Override
    public String toString() {
        return host + ":" + port;
    }
}
