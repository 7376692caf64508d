package io.sierra.crash;

import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** One node of a cluster: its data directory, and the processes that run on it in turn. */
final class ClusterNode implements AutoCloseable {
    private final Run run;
    private final int index;
    private final ClusterPlace place;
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
    ClusterNode(Run run, int index, ClusterPlace place, Map<String, String> settings) {
        this.run = run;
        this.index = index;
        this.place = place;
        this.program = run.home();
        this.logFile = run.directory().resolve("node" + index + ".log");
        this.settings = new HashMap<>(settings);
        this.settings.put("SIERRA_NODE_INDEX", Integer.toString(index));
        this.settings.put("SIERRA_NETWORK_CLUSTER_ADDRESS", ClusterPlace.text(place.others()));
        this.settings.put(ServerProcess.CLIENT_ADDRESS, ClusterPlace.text(place.clients()));
    }

    /** Sets the directory of the version for later starts. */
    void use(Path home) {
        use(home, Map.of());
    }

    /** The same, with settings that other versions may not know. */
    void use(Path home, Map<String, String> more) {
        program = home;
        settingsOfProgram = more;
    }

    int index() {
        return index;
    }

    Path data() {
        return place.data();
    }

    /** Address for clients. */
    InetSocketAddress address() {
        return place.clients();
    }

    boolean isUp() {
        return server != null && server.isAlive();
    }

    /** The latest process. */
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
        Map<String, String> all = new HashMap<>(settings);
        all.putAll(settingsOfProgram);
        server = new ServerProcess(program, data(), place.limits(), all, logFile);
    }

    /**
     * Starts a server without other nodes, and waits until it accepts connections.
     *
     * @param shape settings of its store
     */
    void startAlone(Map<String, String> shape) throws IOException, InterruptedException {
        Map<String, String> few = new HashMap<>(shape);
        few.put(ServerProcess.CLIENT_ADDRESS, ClusterPlace.text(place.clients()));
        run.count("starts", 1);
        server = new ServerProcess(program, data(), place.limits(), few, logFile);
        awaitReady();
    }

    /** Waits until the node accepts connections; fails if it does not. */
    void awaitReady() throws IOException, InterruptedException {
        Violation.unless(
                server().awaitReady(),
                "node %d did not start, it said\n  %s",
                index,
                String.join("\n  ", server().log()));
    }

    /** Sends SIGKILL. */
    void kill() throws IOException, InterruptedException {
        server().kill();
        run.count("kills", 1);
    }

    /** Sends SIGTERM, which must end the process with exit code 0. */
    void terminate() throws IOException, InterruptedException {
        int exitCode = server().terminate();
        Violation.unless(exitCode == 0, "node %d: exit code %d after SIGTERM", index, exitCode);
        run.count("stops", 1);
    }

    /** Writes all events to a file. */
    void export(Path file) throws IOException, InterruptedException {
        tool("export", "--address", ClusterPlace.text(place.clients()), "-o", file.toString());
    }

    /** Runs {@code sierradb verify} on the files, which must find nothing. */
    void verify() throws IOException, InterruptedException {
        try {
            tool("verify", "--dir", data().toString());
        } catch (IOException e) {
            throw new Violation(this + ": " + e.getMessage());
        }
    }

    /** Runs a command of the program, which has to succeed. */
    void tool(String... arguments) throws IOException, InterruptedException {
        List<String> command = new ArrayList<>(ServerProcess.program(program));
        command.addAll(List.of(arguments));
        Shell.run(command.toArray(String[]::new));
    }

    @Override
    public void close() {
        if (server != null) {
            server.close();
        }
    }

    @Override
    public String toString() {
        return "node " + index;
    }
}
