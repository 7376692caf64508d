package io.sierra.server.config;

import java.nio.file.Path;
import java.util.Locale;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/** Addresses where a server listens for clients and for monitoring. */
final class ListenerSettings {
    /**
     * Distance from the clients' port to the admin port. Servers on one machine have different
     * clients' ports, so their admin ports differ too; none of these is in common use.
     */
    private static final int TO_ADMIN_PORT = 10_000;

    private static final int LAST_PORT = 65_535;

    private final OptionValues values;
    private final Host host;

    ListenerSettings(OptionValues values, Host host) {
        this.values = values;
        this.host = host;
    }

    /** Reports settings that contradict each other. */
    void check() {
        Optional<HostAndPort> plain = values.get(Options.NETWORK_CLIENT_ADDRESS);
        Optional<HostAndPort> tls = values.get(Options.NETWORK_TLS_ADDRESS);
        if (plain.isEmpty() && tls.isEmpty()) {
            values.problem(
                    Options.NETWORK_CLIENT_ADDRESS,
                    "no client listener is enabled: set network.client_address or"
                            + " network.tls_address");
        }
        if (tls.isPresent() && tls.equals(plain) && tls.get().port() != 0) {
            values.problem(
                    Options.NETWORK_TLS_ADDRESS,
                    "must differ from network.client_address; to accept only TLS, set"
                            + " network.client_address to \"off\"");
        }
        if (tls.isPresent() && values.get(Options.TLS_CERTIFICATE).isEmpty()) {
            values.problem(
                    Options.TLS_CERTIFICATE,
                    "must be set to a certificate file when network.tls_address is set");
        }
    }

    /** The first address of the clients. */
    HostAndPort clients() {
        return values.get(Options.NETWORK_CLIENT_ADDRESS)
                .or(() -> values.get(Options.NETWORK_TLS_ADDRESS))
                .orElseThrow();
    }

    Settings.Admin admin() {
        Set<String> names =
                values.get(Options.NETWORK_ADMIN_NAMES).stream()
                        .map(name -> name.toLowerCase(Locale.ROOT))
                        .collect(Collectors.toSet());
        return values.get(Options.NETWORK_ADMIN_ADDRESS)
                .map(chosen -> new Settings.Admin(chosen.orElse(null), /* isChosen= */ true, names))
                .orElseGet(() -> new Settings.Admin(besideClients(), /* isChosen= */ false, names));
    }

    /** Default admin address, on this machine; null if the clients' port is unknown too. */
    private @Nullable HostAndPort besideClients() {
        int port = clients().port();
        return port == 0
                ? null
                : new HostAndPort(
                        "127.0.0.1",
                        port + TO_ADMIN_PORT <= LAST_PORT
                                ? port + TO_ADMIN_PORT
                                : port - TO_ADMIN_PORT);
    }

    /** Settings of TLS; null if clients cannot connect by it. */
    Settings.@Nullable Tls tls() {
        HostAndPort address = values.get(Options.NETWORK_TLS_ADDRESS).orElse(null);
        Path certificate = file(Options.TLS_CERTIFICATE);
        return address == null || certificate == null
                ? null
                : new Settings.Tls(
                        address,
                        values.get(Options.NETWORK_CLIENT_ADDRESS).isEmpty(),
                        certificate,
                        file(Options.TLS_KEY),
                        file(Options.TLS_PASSWORD_FILE),
                        file(Options.TLS_CLIENT_AUTHORITIES));
    }

    private @Nullable Path file(Option<Optional<Path>> option) {
        return values.get(option).map(host.workingDirectory()::resolve).orElse(null);
    }
}
