package io.sierra.server.cli;

import io.sierra.server.cli.tool.CommandFailedException;
import io.sierra.server.config.SettingsException;
import io.sierra.server.tls.TlsFileException;
import io.sierra.storage.WrongSettingException;
import java.io.IOException;
import java.util.Map;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Reports the result of a start to systemd, for services of type notify. */
final class ServiceManager {
    private static final Logger LOG = LoggerFactory.getLogger("sierradb");

    private static final String SOCKET = "NOTIFY_SOCKET";

    private static final int FAILURE = 1;

    /** EX_TEMPFAIL. The JVM ends with 1 if it refuses its flags, where a retry is useless. */
    private static final int FAILURE_TO_TRY_AGAIN = 75;

    /** EX_CONFIG. The unit's RestartPreventExitStatus prevents retries of such a start. */
    private static final int WRONG_SETTING = 78;

    private ServiceManager() {}

    /**
     * Reports that the server is ready. systemd listens on a kind of socket that the JDK does not
     * have, so its own program sends the message.
     */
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

    /** Exit code of a failed start. Without systemd it is the same for all reasons. */
    static int exitCodeOf(Exception failure, Map<String, String> environment) {
        if (!environment.containsKey(SOCKET)) {
            return FAILURE;
        }
        return isWrongSetting(failure) ? WRONG_SETTING : FAILURE_TO_TRY_AGAIN;
    }

    private static boolean isWrongSetting(Exception failure) {
        return switch (failure.getCause()) {
            case null ->
                    failure instanceof SettingsException
                            || failure instanceof CommandFailedException;
            case TlsFileException _, WrongSettingException _ -> true;
            default -> false; // a port or a disk may be available later
        };
    }
}
