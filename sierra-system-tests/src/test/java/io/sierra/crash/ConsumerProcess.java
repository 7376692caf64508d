package io.sierra.crash;

import static io.sierra.crash.InvariantViolation.requireWithin;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;

/** A child JVM that consumes events, and that scenarios kill and restart. */
final class ConsumerProcess implements AutoCloseable {
    private final Path log;
    private final List<String> command = new ArrayList<>();
    private Process process;

    /**
     * Starts the process.
     *
     * @param program the main class
     * @param directory the directory for the log file
     */
    ConsumerProcess(Class<?> program, Path directory, List<String> arguments) throws IOException {
        this.log = directory.resolve("consumer.log");
        command.add(ProcessHandle.current().info().command().orElse("java"));
        command.addAll(List.of("-XX:+UseSerialGC", "-XX:TieredStopAtLevel=1")); // faster startup
        command.addAll(List.of("-cp", System.getProperty("java.class.path")));
        command.add(program.getName());
        command.addAll(arguments);
        process = start();
    }

    private Process start() throws IOException {
        return new ProcessBuilder(command)
                .redirectErrorStream(true)
                .redirectOutput(ProcessBuilder.Redirect.appendTo(log.toFile()))
                .start();
    }

    /** Sends SIGKILL and starts a new process. */
    void restart() throws IOException, InterruptedException {
        requireAlive();
        process.destroyForcibly().waitFor();
        process = start();
    }

    long pid() {
        return process.pid();
    }

    void signal(String name) throws IOException, InterruptedException {
        requireAlive();
        ShellCommandRunner.run("/bin/sh", "-c", "kill -" + name + " " + process.pid());
    }

    void requireAlive() throws IOException {
        if (!process.isAlive()) {
            throw new InvariantViolation("the consumer has ended: " + Files.readString(log));
        }
    }

    /** Waits for the process to exit, and checks its exit code. */
    void awaitExit(int exitCode, int seconds) throws IOException, InterruptedException {
        requireWithin(seconds, () -> !process.isAlive(), () -> "the consumer has not ended");
        if (process.exitValue() != exitCode) {
            throw new InvariantViolation(
                    "the consumer has ended with %d instead of %d: %s"
                            .formatted(process.exitValue(), exitCode, Files.readString(log)));
        }
    }

    /** Waits until the process has handled the last event of each stream. */
    void awaitAll(Map<String, Long> lastVersions, Callable<Map<String, Long>> handled, int seconds)
            throws IOException, InterruptedException {
        requireWithin(
                seconds,
                () -> !process.isAlive() || lastVersions.equals(orNull(handled)),
                () -> "the consumer has %s, not %s".formatted(orNull(handled), lastVersions));
        requireAlive();
    }

    private static @Nullable Map<String, Long> orNull(Callable<Map<String, Long>> handled) {
        try {
            return handled.call();
        } catch (Exception _) {
            return null;
        }
    }

    @Override
    public void close() {
        process.destroyForcibly();
    }
}
