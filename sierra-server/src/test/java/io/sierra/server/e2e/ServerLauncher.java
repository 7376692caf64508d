package io.sierra.server.e2e;

import io.sierra.testing.ChildJvm;
import io.sierra.testing.ServerProcess;
import io.sierra.testing.TestScale;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;

/** Starts the server or a tool from the test class path, with the flags of {@code bin/sierradb}. */
final class ServerLauncher {
    /** A variable that makes the process receive SIGHUP even if the tests run under nohup. */
    static final String RESETS_SIGHUP = "RESETS_SIGHUP";

    private ServerLauncher() {}

    /** Starts a server on a free port, and waits until it accepts connections. */
    static ServerProcess start(Path directory) throws IOException {
        return startAt(directory, "127.0.0.1:0");
    }

    /** Starts a server. At full test scale it uses the optimizing JIT, which can expose races. */
    static ServerProcess startOptimized(Path directory) throws IOException {
        return startWithOptions(
                directory, TestScale.choose(List.of(), List.of("-XX:TieredStopAtLevel=4")));
    }

    /** Starts a server whose password checks stay within a client's timeout on a busy machine. */
    static ServerProcess startWithQuickLogins(Path directory) throws IOException {
        return startWithOptions(directory, List.of("-Dsierra.passwordIterations=1000"));
    }

    private static ServerProcess startWithOptions(Path directory, List<String> options)
            throws IOException {
        ServerProcess server =
                launch(
                        options,
                        "1MB",
                        "--dir",
                        directory.toString(),
                        "--client-address",
                        "127.0.0.1:0");
        server.requireReady();
        return server;
    }

    /** Starts a server with the given heap size, and segments that fit large events. */
    static ServerProcess startWithHeap(Path directory, String size) throws IOException {
        ServerProcess server =
                launch(
                        List.of("-Xmx" + size),
                        "64MB",
                        "--dir",
                        directory.toString(),
                        "--client-address",
                        "127.0.0.1:0");
        server.requireReady();
        return server;
    }

    /** Like {@link #startWithHeap}, for a cluster node. Does not wait for the node to be ready. */
    static ServerProcess launchNodeWithHeap(String size, String... arguments) throws IOException {
        return launch(List.of("-Xmx" + size), "256MB", arguments);
    }

    static ServerProcess startAt(Path directory, String address) throws IOException {
        ServerProcess server = launch("--dir", directory.toString(), "--client-address", address);
        server.requireReady();
        return server;
    }

    /** Starts the clone's {@code bin/sierradb} without arguments, with a free port. */
    static ServerProcess startWithScript(Path directory) throws IOException {
        ServerProcess server =
                ServerProcess.launch(
                        List.of("../bin/sierradb"),
                        Map.of(
                                "SIERRA_DIR",
                                directory.toString(),
                                "SIERRA_JAVA_OPTS",
                                ChildJvm.QUICK_START,
                                "SIERRA_NETWORK_CLIENT_ADDRESS",
                                "127.0.0.1:0",
                                "XDG_CONFIG_HOME",
                                directory.toString()));
        server.requireReady();
        return server;
    }

    /** Launches {@code sierradb} with the given arguments, without waiting for it to be ready. */
    static ServerProcess launch(String... arguments) throws IOException {
        return launch(List.of(), "1MB", arguments);
    }

    /** Launches a command with more environment variables. */
    static ServerProcess launchWith(Map<String, String> environment, String... arguments)
            throws IOException {
        return launch(List.of(), environment, arguments);
    }

    /** Runs a command that must succeed, and returns its output. */
    static String runWith(Map<String, String> environment, String... arguments) throws Exception {
        try (ServerProcess command = launchWith(environment, arguments)) {
            int exitCode = command.awaitExit();
            String output = String.join("\n", command.log());
            if (exitCode != 0) {
                throw new AssertionError("exit code " + exitCode + ": " + output);
            }
            return output;
        }
    }

    private static ServerProcess launch(
            List<String> jvmOptions, String segmentSize, String... arguments) throws IOException {
        return launch(jvmOptions, Map.of("SIERRA_SEGMENT_SIZE_BYTES", segmentSize), arguments);
    }

    private static ServerProcess launch(
            List<String> jvmOptions, Map<String, String> environment, String... arguments)
            throws IOException {
        List<String> command = new ArrayList<>();
        if (environment.containsKey(RESETS_SIGHUP)) {
            command.addAll(List.of("env", "--default-signal=HUP"));
        }
        command.add(ChildJvm.JAVA);
        command.addAll(ServerJvmOptions.create());
        command.addAll(jvmOptions);
        command.add("io.sierra.server.cli.Main");
        command.addAll(List.of(arguments));
        return ServerProcess.launch(command, environment);
    }
}
