package io.sierra.server.config;

import java.net.InetAddress;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Parses the address of a cluster node in the settings, given as {@code host:port} or as a
 * multiaddr such as {@code /ip4/host/tcp/port}.
 */
final class ClusterAddressParser {
    /** The placeholder address in configuration files of the original SierraDB. */
    private static final String ANY = "/ip4/0.0.0.0/tcp/0";

    /** The multiaddr syntax that the original SierraDB uses. */
    private static final Pattern PATH =
            Pattern.compile("/(?:ip4|ip6|dns|dns4|dns6)/([^/]+)/tcp/(\\d+)");

    private ClusterAddressParser() {}

    /** Returns true if the text leaves the choice of address to the server. */
    static boolean isAutomatic(String text) {
        return text.equalsIgnoreCase(OptionTypes.AUTO) || text.equals(ANY);
    }

    /**
     * Parses {@code host:port} or {@code /ip4/host/tcp/port}.
     *
     * @throws IllegalArgumentException if the text is malformed, or the port is 0, which peers
     *     could not know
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
     * Returns true if only this machine can reach the address. A host name other than {@code
     * localhost} counts as remote, because its target may change.
     */
    static boolean isLoopback(HostAndPort address) {
        return literal(address)
                .map(InetAddress::isLoopbackAddress)
                .orElse(address.host().equalsIgnoreCase("localhost"));
    }

    static boolean isWildcard(HostAndPort address) {
        return literal(address).map(InetAddress::isAnyLocalAddress).orElse(false);
    }

    /** Parses an IP literal without a DNS lookup; empty for a host name. */
    private static Optional<InetAddress> literal(HostAndPort address) {
        try {
            return Optional.of(InetAddress.ofLiteral(address.host()));
        } catch (IllegalArgumentException _) {
            return Optional.empty();
        }
    }
}
