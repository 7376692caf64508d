package io.sierra.server.cli;

import io.sierra.server.config.Settings;
import io.sierra.server.connection.TlsEndpoint;
import io.sierra.server.tls.TlsContext;
import io.sierra.server.tls.TlsFileException;
import io.sierra.tools.CommandFailedException;
import org.jspecify.annotations.Nullable;

/** Builds the TLS listener configuration for clients from the settings. */
final class TlsSetup {
    private TlsSetup() {}

    /** Loads key and certificate, throwing if a file is invalid; returns null if TLS is off. */
    static @Nullable TlsEndpoint of(Settings.@Nullable Tls settings) {
        if (settings == null) {
            return null;
        }
        try {

            return new TlsEndpoint(
                    NodeLauncher.resolve(settings.address()),
                    settings.isOnly(),
                    TlsContext.of(settings.files()));
        } catch (TlsFileException e) {
            throw new CommandFailedException(String.valueOf(e.getMessage()), e);
        }
    }
}
