package io.sierra.server.e2e;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.sierra.testing.ReadsManual;
import io.sierra.testing.ServerProcess;
import io.sierra.testing.SystemTest;
import io.sierra.testing.TestPorts;
import java.io.BufferedReader;
import java.nio.file.Path;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.Timeout.ThreadMode;
import org.junit.jupiter.api.io.TempDir;

/** Runs the Python examples of docs/develop/rules-across-entities.md. */
@Timeout(value = 300, threadMode = ThreadMode.SEPARATE_THREAD)
@SystemTest
@ReadsManual
class RulesAcrossEntitiesTest {
    private static final String RUN = "exec python3 src/test/python/test_rules.py ";

    private static PythonExamples python;

    @TempDir Path data;

    @BeforeAll
    static void install(@TempDir Path environment) throws Exception {
        python = new PythonExamples(environment);
    }

    @Test
    void rulesAndSaga_workForTheUserOfTheChecklist() throws Exception {
        try (ServerProcess server = ServerLauncher.start(data)) {
            PythonExamples.outputOf(python.shell(RUN + "Rules", ChecklistUsers.createOn(server)));
        }
    }

    @Test
    void fiftyClients_breakNoRule_throughServerKills() throws Exception {
        String address = "127.0.0.1:" + TestPorts.forNodes(1);
        ServerProcess server = ServerLauncher.startAt(data, address);
        Process race = python.shell(RUN + "Race", "redis://" + address).start();
        StringBuilder output = new StringBuilder();
        try (BufferedReader lines = race.inputReader(UTF_8)) {
            for (String line = lines.readLine(); line != null; line = lines.readLine()) {
                output.append(line).append('\n');
                if (line.equals("kill")) {
                    server.kill();
                    server = ServerLauncher.startAt(data, address);
                    race.getOutputStream().write('\n');
                    race.getOutputStream().flush();
                }
            }
            assertThat(race.waitFor()).as("%s", output).isZero();
            assertThat(output).containsSubsequence("kill\n", "kill\n");
        } finally {
            race.destroyForcibly();
            server.close();
        }
    }
}
