package io.sierra.crash;

import static io.sierra.crash.InvariantViolation.require;

import io.sierra.storage.SegmentCodec;
import io.sierra.testing.ServerProcess;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** One node of a test cluster: its data directory and its current server process. */
final class ClusterNode implements AutoCloseable {
    private final ScenarioContext run;
    private final int index;
    private final NodeLocation place;
    private final Path logFile;
    private final Map<String, String> settings;
    private Path program;
    private Map<String, String> settingsOfProgram = Map.of();
    private @Nullable ServerProcess server;

    /**
     * Creates a node without starting it.
     *
     * @param settings environment variables
     */
    ClusterNode(ScenarioContext run, int index, NodeLocation place, Map<String, String> settings) {
        this.run = run;
        this.index = index;
        this.place = place;
        this.program = run.home();
        this.logFile = run.directory().resolve("node" + index + ".log");
        this.settings = new HashMap<>(settings);
        this.settings.putIfAbsent("SIERRA_NODE_COUNT", "1");
        this.settings.put("SIERRA_NODE_INDEX", Integer.toString(index));
        this.settings.put("SIERRA_NETWORK_CLUSTER_ADDRESS", NodeLocation.text(place.peers()));
        this.settings.put(
                ScenarioServerLauncher.CLIENT_ADDRESS, NodeLocation.text(place.clients()));
    }

    /** Selects the server version for later starts, by its project directory. */
    void use(Path home) {
        use(home, Map.of());
    }

    /** Selects the server version, with extra settings that other versions may not support. */
    void use(Path home, Map<String, String> more) {
        if (!home.equals(run.home())) {
            run.setCodec(SegmentCodec.NONE); // compression would prevent downgrades
        }
        program = home;
        settingsOfProgram = more;
    }

    /** Sets an environment variable for later starts. */
    void set(String name, String value) {
        settings.put(name, value);
    }

    int index() {
        return index;
    }

    Path data() {
        return place.data();
    }

    InetSocketAddress address() {
        return place.clients();
    }

    boolean isUp() {
        return server != null && server.isAlive();
    }

    /** Returns the most recently started process. */
    ServerProcess server() {
        ServerProcess started = server;
        if (started == null) {
            throw new IllegalStateException("node " + index + " has not been started");
        }
        return started;
    }

    /** Starts a process without waiting for it. */
    void launch() throws IOException {
        run.count("starts", 1);
        Map<String, String> all = run.withCodec(settings);
        all.putAll(settingsOfProgram);
        server = ScenarioServerLauncher.launch(program, data(), place.limits(), all, logFile);
    }

    /**
     * Starts a standalone server, and waits until it accepts connections.
     *
     * @param shape the settings for segment size, buckets and partitions
     */
    void startStandalone(Map<String, String> shape) throws IOException, InterruptedException {
        Map<String, String> standalone = new HashMap<>(shape);
        standalone.put(ScenarioServerLauncher.CLIENT_ADDRESS, NodeLocation.text(place.clients()));
        run.count("starts", 1);
        server =
                ScenarioServerLauncher.launch(program, data(), place.limits(), standalone, logFile);
        awaitReady();
    }

    /** Waits until the node accepts connections; fails if it does not. */
    void awaitReady() throws IOException, InterruptedException {
        require(
                server().awaitReady(),
                "node %d did not start, it said\n  %s",
                index,
                String.join("\n  ", server().log()));
    }

    void kill() throws IOException, InterruptedException {
        server().kill();
        run.count("kills", 1);
    }

    /** Sends SIGTERM, which must end the process with exit code 0. */
    void terminate() throws IOException, InterruptedException {
        int exitCode = server().terminate();
        require(exitCode == 0, "node %d: exit code %d after SIGTERM", index, exitCode);
        run.count("stops", 1);
    }

    void export(Path file) throws IOException, InterruptedException {
        tool("export", "--address", NodeLocation.text(place.clients()), "-o", file.toString());
    }

    /** Runs {@code sierradb verify} on the data directory, and fails if it finds a problem. */
    void verify() throws IOException, InterruptedException {
        try {
            tool("verify", "--dir", data().toString());
        } catch (IOException e) {
            throw new InvariantViolation(this + ": " + e.getMessage());
        }
    }

    /** Runs a {@code sierradb} subcommand, which must succeed. */
    void tool(String... arguments) throws IOException, InterruptedException {
        List<String> command = new ArrayList<>(ScenarioServerLauncher.program(program));
        command.addAll(List.of(arguments));
        ShellCommandRunner.run(command.toArray(String[]::new));
    }

    @Override
    public void close() {
        if (server != null) {
            server.close();
            run.countCompressed(data());
        }
    }

    @Override
    public String toString() {
        return "node " + index;
    }
}
