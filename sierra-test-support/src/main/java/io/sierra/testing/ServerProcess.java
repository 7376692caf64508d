package io.sierra.testing;

import java.io.BufferedReader;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * A {@code sierradb} server or tool in a child process, which inherits no SierraDB or AWS settings.
 */
public final class ServerProcess implements AutoCloseable {
    private static final Pattern READY =
            Pattern.compile("ready to receive connections on (\\S+):(\\d+):");

    /** Detects a hung process. A process may share two cores with the tests of all modules. */
    private static final int TIMEOUT_SECONDS = 120;

    private static final int POLL_MILLIS = 20;

    /** Signalled through its {@link ProcessHandle}, which leaves the output stream open. */
    private final Process process;

    private final @Nullable Path logFile;
    private final Queue<String> log = new ConcurrentLinkedQueue<>();
    private @Nullable Thread reader;
    private volatile @Nullable InetSocketAddress address;

    private ServerProcess(
            List<String> command, Map<String, String> environment, @Nullable Path logFile)
            throws IOException {
        ProcessBuilder builder = new ProcessBuilder(command).redirectErrorStream(true);
        builder.environment()
                .keySet()
                .removeIf(name -> name.startsWith("SIERRA_") || name.startsWith("AWS_"));
        builder.environment().putAll(environment);
        this.process = builder.start();
        this.logFile = logFile;
    }

    /**
     * Starts a process. Its output is not read until the caller first waits for the process, so a
     * test can fill the pipe.
     */
    public static ServerProcess launch(List<String> command, Map<String, String> environment)
            throws IOException {
        return new ServerProcess(command, environment, /* logFile= */ null);
    }

    /** Starts a process whose output is read from the start, and appended to a file. */
    public static ServerProcess launch(
            List<String> command, Map<String, String> environment, Path logFile)
            throws IOException {
        ServerProcess server = new ServerProcess(command, environment, logFile);
        server.startReader();
        return server;
    }

    /** Waits until the server accepts connections. Returns false if it exited instead. */
    public boolean awaitReady() throws IOException, InterruptedException {
        return awaitOutput(() -> address != null, "the server is not ready");
    }

    /** Waits until the server accepts connections. Kills the process and fails if it does not. */
    public void requireReady() throws IOException {
        try {
            if (!awaitReady()) {
                throw new AssertionError("the server did not start: " + log);
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new IOException("interrupted while the server was starting", e);
        } finally {
            if (address == null) {
                close();
            }
        }
    }

    /** Waits for a line of output that contains {@code text}. */
    public void awaitLine(String text) throws IOException, InterruptedException {
        String failure = "the process has not printed '" + text + "'";
        if (!awaitOutput(() -> logLine(text) != null, failure)) {
            throw new AssertionError(failure + ": " + log);
        }
    }

    /** Returns the address for clients. Fails until the server is ready. */
    public InetSocketAddress address() {
        return Objects.requireNonNull(address, "the server is not ready");
    }

    public long pid() {
        return process.pid();
    }

    public boolean isAlive() {
        return process.isAlive();
    }

    /** Returns the output so far, which is complete after {@link #awaitExit()}. */
    public List<String> log() {
        return List.copyOf(log);
    }

    /** Returns the first line of output that contains {@code text}, or null. */
    public @Nullable String logLine(String text) {
        return log.stream().filter(line -> line.contains(text)).findFirst().orElse(null);
    }

    /** Returns the size of the objects that survive a full garbage collection. */
    public long liveHeapBytes() throws IOException {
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
            throw new IOException("jcmd printed no histogram: " + histogram);
        }
        return Long.parseLong(total.group(1));
    }

    /** Runs a shell command in which {@code $0} is the process id. */
    public void shell(String command) throws IOException, InterruptedException {
        if (new ProcessBuilder("sh", "-c", command, Long.toString(process.pid())).start().waitFor()
                != 0) {
            throw new IOException("failed: " + command + "; output of the process: " + log);
        }
    }

    /** Writes to standard input, and leaves the pipe open. */
    public void send(String text) throws IOException {
        process.getOutputStream().write(text.getBytes(StandardCharsets.UTF_8));
        process.getOutputStream().flush();
    }

    public void closeInput() throws IOException {
        process.getOutputStream().close();
    }

    /** Sends a signal, such as {@code STOP}. */
    public void signal(String name) throws IOException, InterruptedException {
        shell("kill -" + name + " $0");
    }

    /** Sends SIGKILL, and waits for the process to exit. */
    public void kill() throws IOException, InterruptedException {
        process.toHandle().destroyForcibly();
        awaitExit();
    }

    /** Sends SIGTERM, and returns the exit code. */
    public int terminate() throws IOException, InterruptedException {
        process.toHandle().destroy();
        return awaitExit();
    }

    /** Waits for the process to exit, and returns the exit code. */
    public int awaitExit() throws IOException, InterruptedException {
        return awaitExit(TIMEOUT_SECONDS);
    }

    /** Like {@link #awaitExit()}, with a timeout that is extended on an overloaded machine. */
    public int awaitExit(int timeoutSeconds) throws IOException, InterruptedException {
        LoadAwareDeadline deadline = new LoadAwareDeadline(timeoutSeconds);
        while (!process.waitFor(1, TimeUnit.SECONDS)) {
            if (deadline.isExpired()) {
                throw timeout("the process has not ended", timeoutSeconds);
            }
        }
        startReader().join(); // not earlier, because the process must exit even if its pipe is full
        return process.exitValue();
    }

    /** Kills the process if it is running, and waits until it has released its files. */
    @Override
    public void close() {
        process.toHandle().destroyForcibly();
        process.onExit().join();
        if (logFile != null) {
            awaitLogFile();
        }
    }

    /** Waits for the last write to the log file, whose directory the caller may delete next. */
    private void awaitLogFile() {
        try {
            startReader().join();
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }

    /** Returns false if the output ends before the condition holds. */
    private boolean awaitOutput(BooleanSupplier condition, String failure)
            throws IOException, InterruptedException {
        Thread reading = startReader();
        LoadAwareDeadline deadline = new LoadAwareDeadline(TIMEOUT_SECONDS);
        while (!condition.getAsBoolean() && (reading.isAlive() || process.isAlive())) {
            if (deadline.isExpired()) {
                throw timeout(failure, TIMEOUT_SECONDS);
            }
            Thread.sleep(POLL_MILLIS);
        }
        return condition.getAsBoolean();
    }

    private IOException timeout(String failure, int seconds) {
        return new IOException(failure + " after " + seconds + " s:\n" + String.join("\n", log));
    }

    private synchronized Thread startReader() {
        if (reader == null) {
            reader = DaemonThreads.start("output-of-" + pid(), this::readOutput);
        }
        return reader;
    }

    private void readOutput() {
        try (BufferedReader lines = process.inputReader(StandardCharsets.UTF_8)) {
            for (String line = lines.readLine(); line != null; line = lines.readLine()) {
                onLine(line);
            }
        } catch (IOException e) {
            // The process was killed while it was printing.
        }
    }

    private void onLine(String line) throws IOException {
        log.add(line);
        if (logFile != null) {
            Files.writeString(
                    logFile, line + "\n", StandardOpenOption.CREATE, StandardOpenOption.APPEND);
        }
        Matcher ready = READY.matcher(line);
        if (ready.find()) {
            address = new InetSocketAddress(ready.group(1), Integer.parseInt(ready.group(2)));
        }
    }
}
