package io.sierra.server.config;

import java.net.InetAddress;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Reads addresses of nodes, and tells who can reach them. */
final class ClusterAddress {
    /** Address in SierraDB's own files when nobody has chosen one. */
    private static final String ANY = "/ip4/0.0.0.0/tcp/0";

    /** Form in which SierraDB writes addresses. */
    private static final Pattern PATH =
            Pattern.compile("/(?:ip4|ip6|dns|dns4|dns6)/([^/]+)/tcp/(\\d+)");

    private ClusterAddress() {}

    /** Whether the text leaves the choice to the server. */
    static boolean isAutomatic(String text) {
        return text.equalsIgnoreCase(ValueTypes.AUTO) || text.equals(ANY);
    }

    /**
     * Reads {@code host:port} or {@code /ip4/host/tcp/port}.
     *
     * @throws IllegalArgumentException if it has another form or no port that others could know
     */
    static HostAndPort parse(String text) {
        Matcher path = PATH.matcher(text);
        HostAndPort address =
                path.matches()
                        ? HostAndPort.parse(bracketed(path.group(1)) + ":" + path.group(2))
                        : HostAndPort.parse(text);
        if (address.port() == 0) {
            throw new IllegalArgumentException("port 0 is not allowed: " + text);
        }
        return address;
    }

    private static String bracketed(String host) {
        return host.contains(":") ? "[" + host + "]" : host;
    }

    /**
     * Whether only this machine reaches the address. Names count as other machines: their target
     * may change.
     */
    static boolean isLoopback(HostAndPort address) {
        return literal(address)
                .map(InetAddress::isLoopbackAddress)
                .orElse(address.host().equalsIgnoreCase("localhost"));
    }

    /** Whether the address stands for all addresses of a machine. */
    static boolean isWildcard(HostAndPort address) {
        return literal(address).map(InetAddress::isAnyLocalAddress).orElse(false);
    }

    /** The address without a look-up; empty for a name. */
    private static Optional<InetAddress> literal(HostAndPort address) {
        try {
            return Optional.of(InetAddress.ofLiteral(address.host()));
        } catch (IllegalArgumentException _) {
            return Optional.empty();
        }
    }
}
