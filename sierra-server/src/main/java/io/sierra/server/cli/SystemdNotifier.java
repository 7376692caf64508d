package io.sierra.server.cli;

import io.sierra.server.cli.tool.CommandFailedException;
import io.sierra.server.config.SettingsException;
import io.sierra.server.tls.TlsFileException;
import io.sierra.storage.WrongSettingException;
import java.io.IOException;
import java.util.Map;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Reports the outcome of startup to systemd, for services of {@code Type=notify}. */
final class SystemdNotifier {
    private static final Logger LOG = LoggerFactory.getLogger("sierradb");

    private static final String SOCKET = "NOTIFY_SOCKET";

    private static final int FAILURE = 1;

    /** Exit code EX_TEMPFAIL, which systemd retries. The JVM uses 1 for invalid flags. */
    private static final int TEMPORARY_FAILURE = 75;

    /** EX_CONFIG. The unit's RestartPreventExitStatus stops systemd from retrying on this code. */
    private static final int INVALID_CONFIG = 78;

    private SystemdNotifier() {}

    /** Reports readiness through systemd-notify, as the JDK has no Unix datagram sockets. */
    static void reportReady(Map<String, String> environment) {
        if (!environment.containsKey(SOCKET)) {
            return;
        }
        try {
            new ProcessBuilder("systemd-notify", "--ready").inheritIO().start();
        } catch (IOException e) {
            LOG.warn("cannot notify systemd that the server is ready: {}", e.getMessage());
        }
    }

    /** Returns the exit code for a failed startup, which is always 1 outside systemd. */
    static int exitCodeOf(Exception failure, Map<String, String> environment) {
        if (!environment.containsKey(SOCKET)) {
            return FAILURE;
        }
        return isConfigError(failure) ? INVALID_CONFIG : TEMPORARY_FAILURE;
    }

    private static boolean isConfigError(Exception failure) {
        return switch (failure.getCause()) {
            case null ->
                    failure instanceof SettingsException
                            || failure instanceof CommandFailedException;
            case TlsFileException _, WrongSettingException _ -> true;
            default -> false; // a port or a disk may be available later
        };
    }
}
