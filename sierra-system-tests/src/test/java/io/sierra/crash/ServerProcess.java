package io.sierra.crash;

import io.sierra.testing.ChildJvm;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.net.InetSocketAddress;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.TimeUnit;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/** The real server as a separate process, with the flags of {@code bin/sierradb}. */
final class ServerProcess implements AutoCloseable {
    private static final Pattern READY =
            Pattern.compile("ready to receive connections on (\\S+):(\\d+):");

    /** Environment variable for the client address. If unset, a free local port is used. */
    static final String CLIENT_ADDRESS = "SIERRA_NETWORK_CLIENT_ADDRESS";

    /** System property for JUnit runs: disables the optimizing compiler, and shortens scenarios. */
    static final String SHORT_RUN = "sierra.shortRun";

    private static final int TIMEOUT_SECONDS = 120;
    private static final int POLL_MILLIS = 20;

    /**
     * Saves processor time in a sample. The CDS archive is made with ZGC, and therefore works only
     * without compressed pointers.
     */
    private static final List<String> SAMPLE_FLAGS =
            List.of(
                    "-XX:-UseZGC",
                    "-XX:+UseSerialGC",
                    "-XX:-UseCompressedOops",
                    "-XX:MetaspaceSize=128m",
                    "-Dsierra.passwordIterations=1000");

    private final Process process;
    private final Thread reading;
    private final Queue<String> log = new ConcurrentLinkedQueue<>();
    private volatile @Nullable InetSocketAddress address;

    /**
     * Starts a server, by default on a free port.
     *
     * @param home the project directory
     * @param limits shell commands to run first, such as {@code ulimit -n 100}
     * @param settings environment variables
     * @param logFile file to which the server's output is appended
     */
    ServerProcess(Path home, Path data, String limits, Map<String, String> settings, Path logFile)
            throws IOException {
        List<String> command = new ArrayList<>();
        if (!limits.isEmpty()) {
            // The shell replaces itself, so signals reach the server.
            command.addAll(List.of("/bin/sh", "-c", limits + "; exec \"$@\"", "sh"));
        }
        command.addAll(program(home));
        command.addAll(
                List.of(
                        "--dir",
                        data.toString(),
                        "--client-address",
                        settings.getOrDefault(CLIENT_ADDRESS, "127.0.0.1:0")));
        ProcessBuilder builder = new ProcessBuilder(command).redirectErrorStream(true);
        builder.environment().keySet().removeIf(name -> name.startsWith("SIERRA_"));
        builder.environment().putAll(settings);
        process = builder.start();
        reading = Thread.ofVirtual().start(() -> readLog(logFile));
    }

    /** Returns the JVM command line that runs {@code sierradb}, without application arguments. */
    static List<String> program(Path home) throws IOException {
        List<String> command = new ArrayList<>();
        command.add(Path.of(System.getProperty("java.home"), "bin", "java").toString());
        command.add("@" + home.resolve("bin/jvm.options"));
        if (Boolean.getBoolean(SHORT_RUN)) {
            command.add(ChildJvm.QUICK_START);
        }
        if (ScenarioScale.isSample()) {
            command.addAll(SAMPLE_FLAGS);
        }
        Path archive = buildOf(home).resolve("sierra-server.jsa");
        if (Files.isRegularFile(archive) && Files.size(archive) > 0) {
            command.add("-XX:SharedArchiveFile=" + archive);
        }
        command.addAll(
                List.of("-ea:io.sierra...", "-cp", classPath(home), "io.sierra.server.cli.Main"));
        return command;
    }

    /** Creates the CDS archive as {@code bin/sierradb} does, which halves the startup time. */
    static void createCdsArchive(Path home) throws IOException, InterruptedException {
        Path script = home.resolve("bin/class-archive.sh");
        Path jar = buildOf(home).resolve("sierra-server.jar");
        Path archive = buildOf(home).resolve("sierra-server.jsa");
        if (Files.exists(script) && jar.toFile().lastModified() > archive.toFile().lastModified()) {
            ShellCommandRunner.run(
                    "/bin/sh",
                    "-c",
                    ". \"$0\"; make_class_archive \"$@\"",
                    script.toString(),
                    program(home).getFirst(),
                    home.resolve("bin/jvm.options").toString(),
                    jar.toString(),
                    archive.toString());
        }
    }

    /**
     * Returns the server jar, or this JVM's class path if no jar was built. A single jar is
     * preferred because the JVM keeps every file on its class path open.
     */
    private static String classPath(Path home) {
        Path jar = buildOf(home).resolve("sierra-server.jar");
        return Files.isRegularFile(jar) ? jar.toString() : System.getProperty("java.class.path");
    }

    private static Path buildOf(Path home) {
        return buildOf(home, "sierra-server");
    }

    /** Returns a module's build directory for the profile that built these tests. */
    static Path buildOf(Path home, String module) {
        boolean isQuick = System.getProperty("java.class.path").contains("/target/unchecked/");
        return home.resolve(module).resolve(isQuick ? "target/unchecked" : "target");
    }

    private void readLog(Path logFile) {
        try (BufferedReader lines =
                new BufferedReader(
                        new InputStreamReader(process.getInputStream(), StandardCharsets.UTF_8))) {
            for (String line = lines.readLine(); line != null; line = lines.readLine()) {
                log.add(line);
                Files.writeString(
                        logFile, line + "\n", StandardOpenOption.CREATE, StandardOpenOption.APPEND);
                Matcher ready = READY.matcher(line);
                if (ready.find()) {
                    address =
                            new InetSocketAddress(ready.group(1), Integer.parseInt(ready.group(2)));
                }
            }
        } catch (IOException _) {
            // The process was killed while it was printing.
        }
    }

    /** Waits until the server accepts connections. Returns false if it exited instead. */
    boolean awaitReady() throws IOException, InterruptedException {
        LoadAwareDeadline deadline = new LoadAwareDeadline(TIMEOUT_SECONDS);
        while (address == null && process.isAlive()) {
            if (deadline.isExpired()) {
                throw new IOException("the server is not ready after " + TIMEOUT_SECONDS + " s");
            }
            Thread.sleep(POLL_MILLIS);
        }
        return address != null;
    }

    @Nullable InetSocketAddress addressIfReady() {
        return address;
    }

    /** Address of the server; fails until it is ready. */
    InetSocketAddress address() {
        return Objects.requireNonNull(address, "the server is not ready");
    }

    long pid() {
        return process.pid();
    }

    boolean isAlive() {
        return process.isAlive();
    }

    List<String> log() {
        return List.copyOf(log);
    }

    /** Returns the first log line that contains {@code text}, or null. */
    @Nullable String logLine(String text) {
        return log().stream().filter(line -> line.contains(text)).findFirst().orElse(null);
    }

    void kill() throws IOException, InterruptedException {
        process.destroyForcibly();
        var _ = awaitExit(TIMEOUT_SECONDS);
    }

    void signal(String name) throws IOException, InterruptedException {
        ShellCommandRunner.run("kill", "-" + name, Long.toString(pid()));
    }

    /** Sends SIGTERM; returns the exit code. */
    int terminate() throws IOException, InterruptedException {
        process.destroy();
        return awaitExit(TIMEOUT_SECONDS);
    }

    /** Waits for the process to exit, and returns the exit code. */
    int awaitExit(int timeoutSeconds) throws IOException, InterruptedException {
        LoadAwareDeadline deadline = new LoadAwareDeadline(timeoutSeconds);
        while (!process.waitFor(1, TimeUnit.SECONDS)) {
            if (deadline.isExpired()) {
                throw new IOException("the server has not ended after " + timeoutSeconds + " s");
            }
        }
        reading.join();
        return process.exitValue();
    }

    /** Kills the process if it is running, and waits until it has released its files. */
    @Override
    public void close() {
        process.destroyForcibly();
        process.onExit().join();
    }
}
