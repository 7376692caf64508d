package io.sierra.server.e2e;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.sierra.server.testing.RespClient;
import io.sierra.testing.ReadsManual;
import io.sierra.testing.ServerProcess;
import io.sierra.testing.SystemTest;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.Timeout.ThreadMode;
import org.junit.jupiter.api.io.TempDir;

/** The tutorial shows the whole example program, and its commands print what the page says. */
@Timeout(value = 600, threadMode = ThreadMode.SEPARATE_THREAD)
@ReadsManual
class TutorialTest {
    private static final Path PAGE = Path.of("..", "docs", "start", "tutorial.md");
    private static final Path PROGRAM = Path.of("..", "docs", "examples", "shop.py");
    private static final String CTRL_C = "^C\n";
    private static final Pattern COMMAND_AND_OUTPUT =
            Pattern.compile("(?m)^\\$ (.+)\n((?:[^$].*\n)*)");

    @Test
    void codeBlocks_matchTheTutorialSource() throws IOException {
        assertThat(String.join("\n\n", CodeBlocks.of(PAGE, "python")))
                .isEqualTo(Files.readString(PROGRAM));
    }

    @Test
    @SystemTest
    void tutorialAndWorker_runAsTheUserOfTheChecklist(@TempDir Path directory) throws Exception {
        RedisCli.assumeInstalled();
        PythonExamples python = new PythonExamples(directory);
        List<MatchResult> steps =
                COMMAND_AND_OUTPUT
                        .matcher(String.join("", CodeBlocks.of(PAGE, "console")))
                        .results()
                        .toList();
        assertThat(steps).hasSizeGreaterThan(8);
        Files.copy(PROGRAM, directory.resolve("shop.py"));

        try (ServerProcess server =
                ServerLauncher.startWithQuickLogins(directory.resolve("data"))) {
            String url = ChecklistUsers.createOn(server);
            for (MatchResult step : steps) {
                String command =
                        step.group(1).replace("-p 9090", "--no-raw --no-auth-warning -u " + url);
                String output = step.group(2);
                ProcessBuilder shell =
                        python.shell("exec " + command, url).directory(directory.toFile());
                if (output.endsWith(CTRL_C)) {
                    assertPrintsAndStops(shell, output.replace(CTRL_C, ""));
                } else {
                    assertThat(PythonExamples.outputOf(shell)).as(command).isEqualTo(output);
                }
            }
            Process worker = python.shell("exec python3 -m feed_worker worker-1", url).start();
            try (RespClient shop = new RespClient(server.address())) {
                assertThat(worker.inputReader(UTF_8).readLine())
                        .isEqualTo("order-{17} 0 OrderPlaced");
                for (String command :
                        List.of(
                                "AUTH shop shop-secret",
                                "EGROUP billing RETRY",
                                "ESUBS GROUPS",
                                "XGROUP CREATE invoices billing 0 MKSTREAM",
                                "AUTH admin admin-secret",
                                "EERASE order-{17} - +")) {
                    assertThat(shop.call(command.split(" "))).as(command).doesNotStartWith("-");
                }
                worker.toHandle().destroy();
                assertThat(worker.waitFor()).isZero();
            } finally {
                worker.destroyForcibly();
            }
        }
    }

    @Test
    void client_retriesTheErrorsThatTheReferenceNames() throws IOException {
        List<String> codes =
                Pattern.compile("(?m)^\\| \\[`(\\w+)`.*\\| Yes, [^|]*\\|$")
                        .matcher(Files.readString(Path.of("../docs/reference/errors.md")))
                        .results()
                        .map(row -> '"' + row.group(1) + '"')
                        .toList();

        assertThat(codes).isNotEmpty();
        assertThat(Files.readString(PythonExamples.CLIENT.resolve("sierradb/_errors.py")))
                .contains(codes);
    }

    /** Stops a worker with SIGTERM, because a background build may ignore the signal of Ctrl-C. */
    private static void assertPrintsAndStops(ProcessBuilder command, String output)
            throws Exception {
        Process worker = command.start();
        try {
            for (String line : output.lines().toList()) {
                assertThat(worker.inputReader(UTF_8).readLine()).isEqualTo(line);
            }
            worker.toHandle().destroy();
            assertThat(worker.waitFor()).isZero();
        } finally {
            worker.destroyForcibly();
        }
    }
}
