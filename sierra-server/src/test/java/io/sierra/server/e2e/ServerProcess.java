package io.sierra.server.e2e;

import io.sierra.server.testing.RespClient;
import io.sierra.testing.ChildJvm;
import io.sierra.testing.TestScale;
import java.io.BufferedReader;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Runs the server in a child JVM, with the flags of {@code bin/sierradb}. */
final class ServerProcess implements AutoCloseable {
    private static final Pattern READY =
            Pattern.compile("ready to receive connections on (\\S+):(\\d+): ");

    /** A variable that makes the process receive SIGHUP even if the tests run under nohup. */
    static final String RESETS_SIGHUP = "RESETS_SIGHUP";

    /** Detects a hung process. A process may share two cores with the tests of all modules. */
    private static final int TIMEOUT_SECONDS = 120;

    /** Signalled through its {@link ProcessHandle}, which leaves the output stream open. */
    private final Process process;

    private final List<String> lines = new CopyOnWriteArrayList<>();
    private final Thread reading;
    private final BufferedReader output;
    private int port;

    private ServerProcess(Process process) {
        this.process = process;
        this.output = process.inputReader(StandardCharsets.UTF_8);
        this.reading = Thread.ofVirtual().unstarted(this::readLines);
    }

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
        server.awaitReady();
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
        server.awaitReady();
        return server;
    }

    static ServerProcess startAt(Path directory, String address) throws IOException {
        ServerProcess server = launch("--dir", directory.toString(), "--client-address", address);
        server.awaitReady();
        return server;
    }

    /** Starts the clone's {@code bin/sierradb} without arguments, with a free port. */
    static ServerProcess startWithScript(Path directory) throws IOException {
        ServerProcess server =
                spawn(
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
        server.awaitReady();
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
            int exitCode = command.awaitEnd();
            String output = String.join("\n", command.lines());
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
        return spawn(command, environment);
    }

    private static ServerProcess spawn(List<String> command, Map<String, String> environment)
            throws IOException {
        ProcessBuilder builder = new ProcessBuilder(command).redirectErrorStream(true);
        builder.environment()
                .keySet()
                .removeIf(k -> k.startsWith("SIERRA_") || k.startsWith("AWS_"));
        builder.environment().putAll(environment);
        return new ServerProcess(builder.start());
    }

    InetSocketAddress address() {
        return new InetSocketAddress(InetAddress.getLoopbackAddress(), port);
    }

    RespClient connect() throws IOException {
        return new RespClient(address());
    }

    /** Returns the output so far, which is complete once the process has exited. */
    List<String> lines() {
        return List.copyOf(lines);
    }

    /** Returns the size of the objects that survive a full garbage collection. */
    long liveHeapBytes() throws IOException {
        Process jcmd =
                new ProcessBuilder(
                                Path.of(ChildJvm.JAVA).resolveSibling("jcmd").toString(),
                                Long.toString(process.pid()),
                                "GC.class_histogram")
                        .redirectErrorStream(true)
                        .start();
        String histogram = new String(jcmd.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
        Matcher total = Pattern.compile("Total +\\d+ +(\\d+)").matcher(histogram);
        if (!total.find()) {
            throw new AssertionError("jcmd printed no histogram: " + histogram);
        }
        return Long.parseLong(total.group(1));
    }

    /** Runs a shell command in which {@code $0} is the process id. */
    void shell(String command) throws IOException, InterruptedException {
        if (new ProcessBuilder("sh", "-c", command, Long.toString(process.pid())).start().waitFor()
                != 0) {
            throw new AssertionError("failed: " + command);
        }
    }

    /** Writes to standard input, and leaves the pipe open. */
    void send(String text) throws IOException {
        process.getOutputStream().write(text.getBytes(StandardCharsets.UTF_8));
        process.getOutputStream().flush();
    }

    void closeInput() throws IOException {
        process.getOutputStream().close();
    }

    boolean isRunning() {
        return process.isAlive();
    }

    /** Sends SIGKILL. */
    void kill() throws InterruptedException {
        process.toHandle().destroyForcibly();
        awaitEnd();
    }

    /** Sends SIGTERM, and returns the exit code. */
    int terminate() throws InterruptedException {
        process.toHandle().destroy();
        return awaitEnd();
    }

    /** Waits for the process to exit, and returns the exit code. */
    int awaitEnd() throws InterruptedException {
        if (!process.waitFor(TIMEOUT_SECONDS, TimeUnit.SECONDS)) {
            throw new AssertionError("still running after " + lines);
        }
        if (reading.getState() == Thread.State.NEW) {
            reading.start();
        }
        reading.join();
        return process.exitValue();
    }

    @Override
    public void close() {
        process.toHandle().destroyForcibly();
        process.onExit().join();
    }

    void awaitReady() throws IOException {
        String line = output.readLine();
        while (line != null) {
            lines.add(line);
            Matcher ready = READY.matcher(line);
            if (ready.find()) {
                port = Integer.parseInt(ready.group(2));
                reading.start();
                return;
            }
            line = output.readLine();
        }
        throw new AssertionError("it did not start: " + lines);
    }

    /** Reads the output of a tool up to the line that contains a text. */
    void awaitLine(String text) throws IOException {
        do {
            lines.add(Objects.requireNonNull(output.readLine(), lines::toString));
        } while (!lines.getLast().contains(text));
    }

    private void readLines() {
        output.lines().forEach(lines::add);
    }
}
