package io.sierra.server.contract;

import static org.assertj.core.api.Assertions.assertThat;

import io.sierra.server.testing.AbstractServerTest;
import io.sierra.server.testing.RealServer;
import java.io.IOException;
import java.time.Instant;
import org.junit.jupiter.api.Test;

/** Tests that INFO shows the backup which a client has reported with ECUT DONE. */
class LastBackupInfoTest extends AbstractServerTest<RealServer> {
    @Override
    protected RealServer newServer() throws IOException {
        return new RealServer();
    }

    @Test
    void ageOfTheRecoveryPoint_movesTheTimeBack() throws IOException {
        long before = Instant.now().getEpochSecond();
        assertThat(client.call("ECUT", "DONE", "3600000")).isEqualTo("+OK\r\n");

        String time =
                client.call("INFO", "persistence")
                        .replaceAll("(?s).*last_backup_time:(\\d+).*", "$1");
        assertThat(Long.parseLong(time) + 3_600).isBetween(before, Instant.now().getEpochSecond());
        assertThat(client.call("ECUT", "DONE", "-1")).contains("age must be a number");
    }

    @Test
    void completedBackup_appearsInInfo() throws IOException {
        client.call("ECUT");
        assertThat(client.call("INFO", "persistence")).contains("\r\nlast_backup_time:0\r\n");

        assertThat(client.call("ECUT", "DONE")).isEqualTo("+OK\r\n");

        assertThat(client.call("INFO", "persistence")).containsPattern("last_backup_time:[1-9]");
        assertThat(client.call("ECUT", "NOW")).contains("expected ECUT [AVAILABLE|DONE]");
    }

    @Test
    void eachKind_keepsItsTimeUntilItIsRetired() throws IOException {
        client.call("ECUT", "DONE", "3600000", "5000");
        String continuous =
                client.call("INFO", "persistence")
                        .replaceAll("(?s).*(backup_time_continuous:\\d+).*", "$1");
        client.call("ECUT", "DONE");
        assertThat(client.call("INFO", "persistence"))
                .contains(continuous, "backup_time_address:", "backup_interval_ms:5000");

        assertThat(client.call("ECUT", "RETIRE", "continuous")).isEqualTo("+OK\r\n");

        assertThat(client.call("INFO", "persistence"))
                .contains("backup_time_address:")
                .doesNotContain("backup_time_continuous");
        assertThat(client.call("ECUT", "RETIRE", "hourly")).startsWith("-INVALIDARG");
    }

    @Test
    void recoveryPointWithoutAnInterval_announcesNoContinuousBackup() throws IOException {
        client.call("ECUT", "DONE", "1000");
        assertThat(client.call("INFO", "persistence")).doesNotContain("backup_time_");

        client.call("ECUT", "DONE", "1000", "0");
        assertThat(client.call("INFO", "persistence"))
                .contains("backup_time_address:")
                .doesNotContain("backup_time_continuous");
    }
}
