package io.sierra.server.e2e;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.sierra.testing.ReadsManual;
import io.sierra.testing.ServerProcess;
import io.sierra.testing.SystemTest;
import java.io.BufferedReader;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.Timeout.ThreadMode;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The README and each client's page show a complete program, and the README's steps run it. */
@Timeout(value = 300, threadMode = ThreadMode.SEPARATE_THREAD)
@ReadsManual
class FirstProgramTest {
    private static final Path ROOT = Path.of("..").toAbsolutePath();
    private static final Path README = ROOT.resolve("README.md");
    private static final String PROGRAM = "docs/examples/orders.py";

    @ParameterizedTest
    @CsvSource({
        "README.md, python, " + PROGRAM,
        "docs/develop/python.md, python, " + PROGRAM,
        "docs/develop/typescript.md, ts, clients/typescript/orders.mts",
        "docs/develop/go.md, go, clients/go/example/orders/main.go"
    })
    void firstCodeBlock_isTheWholeProgram(String page, String language, String program)
            throws IOException {
        assertThat(CodeBlocks.of(ROOT.resolve(page), language).getFirst())
                .isEqualTo(Files.readString(ROOT.resolve(program)));
    }

    /** Types the commands of both terminals. Only the server's port and directory differ. */
    @Test
    @SystemTest
    void stepsOfTheReadme_workInANewVirtualEnvironment(@TempDir Path clone) throws Exception {
        RedisCli.assumeInstalled();
        PythonExamples.assumeInstalled();
        List<String> steps = CodeBlocks.of(README, "sh");
        assertThat(steps.getFirst()).isEqualTo("bin/sierradb\n");
        String script = String.join("", steps.subList(1, steps.size()));
        String expected = CodeBlocks.of(README, "text").getFirst();

        try (ServerProcess server = ServerLauncher.startWithScript(clone.resolve("data"))) {
            String port = Integer.toString(server.address().getPort());
            Files.createSymbolicLink(clone.resolve("clients"), ROOT.resolve("clients"));
            Files.createDirectories(clone.resolve("docs/examples"));
            Files.writeString(
                    clone.resolve(PROGRAM),
                    Files.readString(ROOT.resolve(PROGRAM)).replace("9090", port));
            ProcessBuilder terminal = new ProcessBuilder("sh", "-ec", script.replace("9090", port));
            terminal.directory(clone.toFile()).environment().remove("PYTHONPATH");

            assertThat(outputUntilTheEmail(terminal)).endsWith(expected);
        }
    }

    private static String outputUntilTheEmail(ProcessBuilder terminal) throws IOException {
        Process shell = terminal.redirectErrorStream(true).start();
        StringBuilder output = new StringBuilder();
        try (BufferedReader lines = shell.inputReader(UTF_8)) {
            for (String line = lines.readLine(); line != null; line = lines.readLine()) {
                output.append(line).append('\n');
                if (line.startsWith("email")) {
                    break;
                }
            }
            return output.toString();
        } finally {
            shell.descendants().forEach(ProcessHandle::destroyForcibly);
            shell.destroyForcibly();
        }
    }
}
