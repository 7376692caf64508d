package io.sierra.server.config;

import io.sierra.server.tls.TlsFiles;
import java.nio.file.Path;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/** Builds and validates the settings of the client, TLS and admin listeners. */
record ListenerSettingsBuilder(ParsedOptionValues values, HostEnvironment host) {
    /**
     * Default offset of the admin port from the client port. Servers on one machine thus get
     * distinct admin ports, in a range that is rarely used.
     */
    private static final int ADMIN_PORT_OFFSET = 10_000;

    private static final int DEFAULT_CLIENT_PORT = 9090;

    private static final List<ConfigOption<Optional<Path>>> TLS_FILES =
            List.of(
                    ConfigOptions.TLS_CERTIFICATE,
                    ConfigOptions.TLS_KEY,
                    ConfigOptions.TLS_PASSWORD_FILE,
                    ConfigOptions.TLS_CLIENT_AUTHORITIES);

    /** Reports settings that contradict each other. */
    void check() {
        Optional<HostAndPort> plain = plaintext();
        Optional<HostAndPort> tls = values.get(ConfigOptions.NETWORK_TLS_ADDRESS);
        if (plain.isEmpty() && tls.isEmpty()) {
            values.problem(
                    ConfigOptions.NETWORK_CLIENT_ADDRESS,
                    "no client listener is enabled: set network.client_address or"
                            + " network.tls_address");
        }
        if (tls.isPresent() && plain.isPresent() && overlap(tls.get(), plain.get())) {
            values.problem(
                    ConfigOptions.NETWORK_TLS_ADDRESS,
                    "must differ from network.client_address; to accept only TLS, set"
                            + " network.client_address to \"off\"");
        }
        if (tls.isPresent() && values.get(ConfigOptions.TLS_CERTIFICATE).isEmpty()) {
            values.problem(
                    ConfigOptions.TLS_CERTIFICATE,
                    "must be set to a certificate file when network.tls_address is set");
        }
        for (ConfigOption<Optional<Path>> file : TLS_FILES) {
            if (tls.isEmpty() && values.get(file).isPresent()) {
                values.problem(
                        file,
                        "requires network.tls_address, the address for TLS clients, such as"
                                + " 0.0.0.0:9443");
            }
        }
    }

    private static boolean overlap(HostAndPort one, HostAndPort other) {
        return one.port() != 0
                && one.port() == other.port()
                && (one.equals(other)
                        || ClusterAddressParser.isWildcard(one)
                        || ClusterAddressParser.isWildcard(other));
    }

    /** Returns the plaintext address. With TLS, only local clients can reach the default. */
    private Optional<HostAndPort> plaintext() {
        boolean hasTls = values.get(ConfigOptions.NETWORK_TLS_ADDRESS).isPresent();
        HostAndPort automatic =
                new HostAndPort(hasTls ? "127.0.0.1" : "0.0.0.0", DEFAULT_CLIENT_PORT);
        return values.get(ConfigOptions.NETWORK_CLIENT_ADDRESS).orElse(Optional.of(automatic));
    }

    /** Returns the plaintext client address, or the TLS address if there is none. */
    HostAndPort clients() {
        return plaintext().or(() -> values.get(ConfigOptions.NETWORK_TLS_ADDRESS)).orElseThrow();
    }

    Settings.Admin admin() {
        Set<String> names =
                values.get(ConfigOptions.NETWORK_ADMIN_NAMES).stream()
                        .map(name -> name.toLowerCase(Locale.ROOT))
                        .collect(Collectors.toSet());
        return values.get(ConfigOptions.NETWORK_ADMIN_ADDRESS)
                .map(chosen -> new Settings.Admin(chosen.orElse(null), /* isChosen= */ true, names))
                .orElseGet(() ->
                        new Settings.Admin(defaultAdminAddress(), /* isChosen= */ false, names));
    }

    /** Returns the default admin address, on loopback; null if the client port is 0. */
    private @Nullable HostAndPort defaultAdminAddress() {
        int port = clients().port();
        return port == 0
                ? null
                : new HostAndPort(
                        "127.0.0.1",
                        port + ADMIN_PORT_OFFSET <= HostAndPort.MAX_PORT
                                ? port + ADMIN_PORT_OFFSET
                                : port - ADMIN_PORT_OFFSET);
    }

    Settings.@Nullable Tls tls() {
        HostAndPort address = values.get(ConfigOptions.NETWORK_TLS_ADDRESS).orElse(null);
        Path certificate = file(ConfigOptions.TLS_CERTIFICATE);
        return address == null || certificate == null
                ? null
                : new Settings.Tls(
                        address,
                        plaintext().isEmpty(),
                        new TlsFiles(
                                certificate,
                                file(ConfigOptions.TLS_KEY),
                                file(ConfigOptions.TLS_PASSWORD_FILE),
                                file(ConfigOptions.TLS_CLIENT_AUTHORITIES)));
    }

    private @Nullable Path file(ConfigOption<Optional<Path>> option) {
        return values.get(option).map(host.workingDirectory()::resolve).orElse(null);
    }
}
