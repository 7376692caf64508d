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
 * Validates the Host and Origin headers of console requests, to block cross-site requests and DNS
 * rebinding by other web sites that the user has open.
 *
 * @param names the allowed host names besides {@code localhost}, in lower case
 */
record ConsoleOriginPolicy(Set<String> names) {
    /** Matches a host name, IPv4 address or bracketed IPv6 address, with an optional port. */
    private static final Pattern HOST = Pattern.compile("(?:\\[([^]]+)]|([^:\\[\\]]+))(?::\\d+)?");

    private static final Pattern SCHEME = Pattern.compile("^https?://");

    ConsoleOriginPolicy {
        names = Set.copyOf(names);
    }

    /** Returns the error text if the Host header is not allowed, or else null. */
    @Nullable String rejectionOfHost(HttpHeaders headers) {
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

    /** Returns the error text if the request is cross-origin, or else null. */
    @Nullable String rejectionOfOrigin(HttpHeaders headers) {
        String origin = headers.get(HttpHeaderNames.ORIGIN, "");
        String site = SCHEME.matcher(origin).replaceFirst("");
        boolean isOwn =
                !site.equals(origin)
                        && site.equalsIgnoreCase(headers.get(HttpHeaderNames.HOST, ""));
        return isOwn ? null : "cross-origin connection rejected: only the console may connect";
    }
}
