package io.sierra.server.e2e;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import java.io.IOException;
import java.nio.file.Path;
import java.util.Map;

/** Runs Python with a current redis-py. Debian's package is too old for RESP3. */
final class PythonExamples {
    static final Path DIRECTORY = Path.of("..", "docs", "examples").toAbsolutePath();
    static final Path CLIENT = Path.of("..", "clients", "python").toAbsolutePath();

    /** Prefers the system's pip, because installing pip takes longer than installing redis-py. */
    private static final String INSTALL =
            """
            package=redis==8.2.1
            python3 -m venv --without-pip . &&
              python3 -m pip --python bin/python3 install --quiet $package && exit
            python3 -m venv . && bin/pip install --quiet $package
            """;

    private final Path environment;

    /** Installs redis-py into a virtual environment. */
    PythonExamples(Path environment) throws IOException, InterruptedException {
        this.environment = environment;
        assumeInstalled();
        outputOf(
                new ProcessBuilder("sh", "-c", INSTALL)
                        .redirectErrorStream(true)
                        .directory(environment.toFile()));
    }

    static void assumeInstalled() throws IOException, InterruptedException {
        Process check = new ProcessBuilder("sh", "-c", "python3 -c 'import ensurepip'").start();
        assumeTrue(check.waitFor() == 0, "the Python examples: python3 with venv is not installed");
    }

    /** Prepares a shell command whose {@code python3} can import the examples and the client. */
    ProcessBuilder shell(String command, String storeUrl) {
        ProcessBuilder shell = new ProcessBuilder("sh", "-c", command).redirectErrorStream(true);
        Map<String, String> variables = shell.environment();
        variables.put("PATH", environment.resolve("bin") + ":" + variables.get("PATH"));
        variables.put("PYTHONPATH", DIRECTORY + ":" + CLIENT);
        variables.put("PYTHONDONTWRITEBYTECODE", "1");
        variables.put("STORE_URL", storeUrl);
        return shell;
    }

    /** Runs a command that must succeed. */
    static String outputOf(ProcessBuilder command) throws IOException, InterruptedException {
        Process process = command.start();
        String output = new String(process.getInputStream().readAllBytes(), UTF_8);
        assertThat(process.waitFor()).as("%s: %s", command.command(), output).isZero();
        return output;
    }
}
