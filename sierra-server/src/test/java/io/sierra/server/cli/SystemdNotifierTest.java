package io.sierra.server.cli;

import static org.assertj.core.api.Assertions.assertThat;

import io.sierra.storage.meta.WrongSettingException;
import io.sierra.tools.CommandFailedException;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests the exit codes that tell systemd whether to retry a failed startup. */
final class SystemdNotifierTest {
    private static final Path UNIT = Path.of("../deploy/systemd/sierradb.service");
    private static final Map<String, String> SYSTEMD = Map.of("NOTIFY_SOCKET", "/größe");

    @TempDir Path home;

    private int exitCode(Map<String, String> environment, Exception failure, String... arguments) {
        ServerLauncher launcher =
                _ -> {
                    throw new CommandFailedException("it cannot start", failure);
                };
        return CommandLineResult.of(home, environment, launcher, new StopSignal(), arguments)
                .exitCode();
    }

    @Test
    void invalidSetting_exitCodePreventsRestart() throws Exception {
        IOException invalidSetting = new WrongSettingException("there is no file");

        assertThat(exitCode(SYSTEMD, invalidSetting)).isEqualTo(78);
        assertThat(exitCode(SYSTEMD, invalidSetting, "--client-address", "x")).isEqualTo(78);
        assertThat(exitCode(SYSTEMD, invalidSetting, "--no-such-flag")).isEqualTo(2);
        assertThat(exitCode(SYSTEMD, invalidSetting, "--client-address", "\"x\"")).isEqualTo(78);
        assertThat(UNIT).content().contains("\nRestartPreventExitStatus=2 78\n");
        assertThat(exitCode(Map.of(), invalidSetting)).isEqualTo(1);
    }

    @Test
    void failedBackup_isRestartedUnlessASettingIsInvalid() {
        Exception unused = new IOException();

        assertThat(exitCode(SYSTEMD, unused, "backup", "s3:bucket")).isEqualTo(78);
        assertThat(exitCode(Map.of(), unused, "backup", "s3:bucket")).isOne();
        assertThat(exitCode(SYSTEMD, unused, "backup", "unmounted", "--no-create")).isOne();
    }

    @Test
    void portInUse_exitCodeAllowsRestart() {
        assertThat(exitCode(SYSTEMD, new IOException("in use"))).isEqualTo(75);
    }
}
