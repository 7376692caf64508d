package io.sierra.releases;

import static org.assertj.core.api.Assertions.assertThat;

import io.sierra.testing.ServerProcess;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;

/** Runs a read model of the orders with the Python client, which keeps its checkpoint in SQLite. */
final class PythonProgram {
    /** Installs redis-py, and runs the program with the client of project directory $0. */
    private static final String SCRIPT =
            """
            set -e
            libraries=target/python-libraries
            [ -d $libraries/redis ] || python3 -m pip install --quiet --target $libraries redis==8.2.1
            PYTHONPATH=$0/clients/python:$libraries exec python3 -B src/test/python/read_model.py "$@"
            """;

    private PythonProgram() {}

    /** Returns the rows of the read model, including those of earlier runs. */
    static List<String> run(Path home, String address, Path directory)
            throws IOException, InterruptedException {
        String database = directory.resolve("read-model.sqlite").toString();
        List<String> command = List.of("/bin/sh", "-c", SCRIPT, home.toString(), address, database);
        try (ServerProcess python = ServerProcess.launch(command, Map.of())) {
            assertThat(python.awaitExit()).as("%s", python.log()).isZero();
            return python.log().stream().filter(line -> line.startsWith("order-")).toList();
        }
    }
}
