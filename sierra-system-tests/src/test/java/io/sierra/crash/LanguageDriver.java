package io.sierra.crash;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.BufferedReader;
import java.io.IOException;
import java.io.PrintStream;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicInteger;

/**
 * A process that runs concurrent jobs with one of the clients in {@code clients/}.
 *
 * <p>An input line is {@code <job> <url> <timeout in ms> <operation>}, or {@code <job> stop}. An
 * output line is {@code <job> <text>}, and a job's last text is {@code end <outcome>}.
 *
 * <pre>
 * append STREAM EXPECTED COUNT    prints the last version
 * samples STREAM                  appends raw bytes, and JSON with a 64-bit number
 * read STREAM                     prints each event
 * decide ACTIONS TIMES STREAM...  prints the number of events, and acts on the first stream
 * follow TOKEN PREFIX             prints events, the expired flag, and tokens when caught up
 * work PREFIX MEMBER NAME...      on a first delivery, does what the event's name says
 * </pre>
 */
final class LanguageDriver implements AutoCloseable {
    private static final Duration PATIENT = Duration.ofMinutes(20);

    private final String name;
    private final Process process;
    private final PrintStream input;
    private final AtomicInteger numbers = new AtomicInteger();
    private final Map<String, DriverJob> jobs = new ConcurrentHashMap<>();

    LanguageDriver(String name, ProcessBuilder command, Path logs) throws IOException {
        this.name = name;
        process = command.redirectError(logs.resolve(name + ".log").toFile()).start();
        input = new PrintStream(process.getOutputStream(), /* autoFlush= */ true, UTF_8);
        // Reading a pipe would occupy the carrier of a virtual thread.
        Thread.ofPlatform().daemon().start(this::readOutput);
    }

    private void readOutput() {
        try (BufferedReader output = process.inputReader(UTF_8)) {
            for (String line; (line = output.readLine()) != null; ) {
                String[] parts = line.split(" ", 2);
                Objects.requireNonNull(jobs.get(parts[0]), line).add(parts[1]);
            }
        } catch (IOException _) {
            // The process was killed.
        }
        jobs.values().forEach(job -> job.add("end of the process"));
    }

    String name() {
        return name;
    }

    /** Replaces each {@code @} with the driver's name, so that drivers can share a server. */
    String own(String text) {
        return text.replace("@", name);
    }

    DriverJob start(String address, String operation) {
        return start(address, operation, PATIENT);
    }

    DriverJob start(String address, String operation, Duration timeout) {
        String number = Integer.toString(numbers.incrementAndGet());
        DriverJob job =
                new DriverJob(
                        own("@: " + operation), this::own, () -> input.println(number + " stop"));
        jobs.put(number, job);
        input.println(
                number + " redis://" + address + " " + timeout.toMillis() + " " + own(operation));
        return job;
    }

    @Override
    public void close() {
        process.destroyForcibly();
        process.onExit().join();
    }
}
