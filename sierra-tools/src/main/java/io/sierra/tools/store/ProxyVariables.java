package io.sierra.tools.store;

import io.sierra.storage.meta.WrongSettingException;
import java.net.MalformedURLException;
import java.net.URI;
import java.net.URISyntaxException;
import java.net.URL;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;

/**
 * Selects the proxy for a request from {@code HTTPS_PROXY}, {@code HTTP_PROXY} and {@code
 * NO_PROXY}, by the rules of the AWS CLI.
 */
record ProxyVariables(Map<String, String> environment) {
    private static final Set<String> PROXY_SCHEMES = Set.of("http", "https");

    /** Returns the proxy, or empty for a direct connection. */
    Optional<HttpProxy> proxyFor(URI request) throws WrongSettingException {
        String variable = nameOf(request.getScheme() + "_proxy");
        String value = environment.getOrDefault(variable, "").strip();
        if (value.isEmpty() || isExcluded(request)) {
            return Optional.empty();
        }
        return Optional.of(parse(variable, value));
    }

    /** The lowercase variable takes precedence. */
    private String nameOf(String lowercase) {
        return environment.containsKey(lowercase) ? lowercase : lowercase.toUpperCase(Locale.ROOT);
    }

    private boolean isExcluded(URI request) {
        String host = "." + request.getHost().toLowerCase(Locale.ROOT);
        String hostAndPort = host + ":" + request.getPort();
        String list = environment.getOrDefault(nameOf("no_proxy"), "").toLowerCase(Locale.ROOT);
        return list.strip().equals("*")
                || Stream.of(list.split(",", -1))
                        .map(String::strip)
                        .filter(entry -> !entry.isEmpty())
                        .map(entry -> entry.startsWith(".") ? entry : "." + entry)
                        .anyMatch(suffix -> host.endsWith(suffix) || hostAndPort.endsWith(suffix));
    }

    private static HttpProxy parse(String variable, String value) throws WrongSettingException {
        try {
            URL url = new URI(value.contains("://") ? value : "http://" + value).toURL();
            if (!url.getHost().isEmpty() && PROXY_SCHEMES.contains(url.getProtocol())) {
                return HttpProxy.of(url);
            }
        } catch (URISyntaxException | MalformedURLException | IllegalArgumentException _) {
            // The exception's message would show the password.
        }
        throw new WrongSettingException(
                variable
                        + " must be like http://host:port, or like http://user:password@host:port"
                        + " with percent-encoded special characters");
    }
}
