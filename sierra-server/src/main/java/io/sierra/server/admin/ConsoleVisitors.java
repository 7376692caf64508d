package io.sierra.server.admin;

import io.netty.handler.codec.http.HttpHeaderNames;
import io.netty.handler.codec.http.HttpHeaders;
import io.netty.util.NetUtil;
import java.util.Locale;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * Tells the console from other web sites that a browser has open. Such a site can send requests to
 * this server in the visitor's name, and its owner can let a host name lead here.
 *
 * @param names that lead here, besides {@code localhost}, in lower case
 */
record ConsoleVisitors(Set<String> names) {
    /** Host and port of an address; the host is IPv6 in brackets, or a text without colons. */
    private static final Pattern HOST = Pattern.compile("(?:\\[([^]]+)]|([^:\\[\\]]+))(?::\\d+)?");

    private static final Pattern SCHEME = Pattern.compile("^https?://");

    ConsoleVisitors {
        names = Set.copyOf(names);
    }

    /** Reason why the requested host is not the console's; null if it is. */
    @Nullable String refusalOfHost(HttpHeaders headers) {
        String host = headers.get(HttpHeaderNames.HOST, "");
        Matcher parts = HOST.matcher(host);
        if (parts.matches() && isKnown(parts.group(1), parts.group(2))) {
            return null;
        }
        return "this host name is not allowed for the console: use the server's IP address or"
                + " localhost, or add the name to network.admin_names";
    }

    private boolean isKnown(@Nullable String address, @Nullable String name) {
        if (address != null) {
            return NetUtil.isValidIpV6Address(address);
        }
        String known = name == null ? "" : name.toLowerCase(Locale.ROOT);
        return known.equals("localhost")
                || NetUtil.isValidIpV4Address(known)
                || names.contains(known);
    }

    /** Reason why a connection does not come from the console; null if it does. */
    @Nullable String refusalOfOrigin(HttpHeaders headers) {
        String origin = headers.get(HttpHeaderNames.ORIGIN, "");
        String site = SCHEME.matcher(origin).replaceFirst("");
        boolean isOwn =
                !site.equals(origin)
                        && site.equalsIgnoreCase(headers.get(HttpHeaderNames.HOST, ""));
        return isOwn ? null : "cross-origin connection rejected: only the console may connect";
    }
}
