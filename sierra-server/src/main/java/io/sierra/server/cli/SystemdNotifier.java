package io.sierra.server.cli;

import io.sierra.server.config.SettingsException;
import io.sierra.server.tls.TlsFileException;
import io.sierra.storage.meta.WrongSettingException;
import io.sierra.tools.CommandFailedException;
import java.io.IOException;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Reports the outcome of startup to systemd, for services of {@code Type=notify}. */
final class SystemdNotifier {
    private static final Logger LOG = LoggerFactory.getLogger("sierradb");

    private static final String SOCKET = "NOTIFY_SOCKET";

    private static final int FAILURE = 1;

    /** Exit code EX_TEMPFAIL, which systemd retries. */
    private static final int TEMPORARY_FAILURE = 75;

    /** EX_CONFIG. The unit's RestartPreventExitStatus stops systemd from retrying on this code. */
    private static final int INVALID_CONFIG = 78;

    private SystemdNotifier() {}

    /** Reports readiness from this process: systemd before 246 can miss the message of a child. */
    static void reportReady(Map<String, String> environment) {
        String socket = environment.get(SOCKET);
        if (socket == null) {
            return;
        }
        try {
            UnixDatagramSender.send(socket, "READY=1");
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

    /** Returns the exit code for a failed tool, such as the backup service. */
    static int exitCodeOfTool(Exception failure, Map<String, String> environment) {
        boolean isPermanent = isWrongSetting(failure) || isWrongSetting(failure.getCause());
        return isPermanent && environment.containsKey(SOCKET) ? INVALID_CONFIG : FAILURE;
    }

    private static boolean isWrongSetting(@Nullable Throwable failure) {
        return failure instanceof SettingsException
                || failure instanceof TlsFileException
                || failure instanceof WrongSettingException;
    }

    private static boolean isConfigError(Exception failure) {
        // With any other cause, such as a port in use, a later start may succeed.
        return failure.getCause() == null
                ? failure instanceof SettingsException || failure instanceof CommandFailedException
                : isWrongSetting(failure.getCause());
    }
}
