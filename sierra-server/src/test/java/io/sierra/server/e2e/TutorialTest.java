package io.sierra.server.e2e;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.abort;

import io.sierra.server.testing.RealServer;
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
@Timeout(value = 120, threadMode = ThreadMode.SEPARATE_THREAD)
class TutorialTest {
    private static final Path PAGE = Path.of("..", "docs", "start", "tutorial.md");
    private static final Path PROGRAM = Path.of("..", "docs", "examples", "bank.py");
    private static final Pattern COMMAND_AND_OUTPUT =
            Pattern.compile("(?m)^\\$ (.+)\n((?:[^$].*\n)*)");

    /** Debian's python3-redis is visible only to the system's Python. */
    private static final List<String> PYTHONS = List.of("python3", "/usr/bin/python3");

    @Test
    void codeBlocks_matchTheTutorialSource() throws IOException {
        assertThat(String.join("\n\n", blocks("python"))).isEqualTo(Files.readString(PROGRAM));
    }

    @Test
    @SystemTest
    void theCommandsPrintWhatThePageShows(@TempDir Path directory) throws Exception {
        String python = pythonWithRedis();
        List<MatchResult> steps =
                COMMAND_AND_OUTPUT.matcher(String.join("", blocks("console"))).results().toList();
        assertThat(steps).hasSizeGreaterThan(8);
        Files.copy(PROGRAM, directory.resolve("bank.py"));

        try (RealServer server = new RealServer()) {
            for (MatchResult step : steps) {
                ProcessBuilder shell = shell(step.group(1).replace("python3", python));
                shell.environment().put("BANK_PORT", Integer.toString(server.address().getPort()));
                Process process = shell.directory(directory.toFile()).start();

                assertThat(new String(process.getInputStream().readAllBytes(), UTF_8))
                        .as(step.group(1))
                        .isEqualTo(step.group(2));
                assertThat(process.waitFor()).as(step.group(1)).isZero();
            }
        }
    }

    private static String pythonWithRedis() throws IOException, InterruptedException {
        for (String python : PYTHONS) {
            ProcessBuilder check = shell(python + " -c 'import redis'");
            if (check.redirectOutput(ProcessBuilder.Redirect.DISCARD).start().waitFor() == 0) {
                return python;
            }
        }
        return abort("SKIPPED: the tutorial: redis-py is not installed");
    }

    private static ProcessBuilder shell(String command) {
        return new ProcessBuilder("sh", "-c", command).redirectErrorStream(true);
    }

    private static List<String> blocks(String language) throws IOException {
        return Pattern.compile("(?s)```" + language + "\n(.*?)```")
                .matcher(Files.readString(PAGE))
                .results()
                .map(block -> block.group(1))
                .toList();
    }
}
