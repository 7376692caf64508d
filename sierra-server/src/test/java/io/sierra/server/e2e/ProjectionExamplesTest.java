package io.sierra.server.e2e;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.ObjectMapper;
import io.sierra.server.testing.ProgramAssumptions;
import io.sierra.server.testing.RealServer;
import io.sierra.server.testing.RespClient;
import io.sierra.server.testing.RespReply;
import io.sierra.testing.ChildJvm;
import io.sierra.testing.SystemTest;
import io.sierra.testing.TestScale;
import java.io.File;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.Timeout.ThreadMode;
import org.junit.jupiter.api.io.TempDir;

/**
 * Runs the examples of docs/develop/read-models.md that need only redis-cli and jq. Each must count
 * every event exactly once, although it is killed and restarted under load. {@code
 * docs/examples/run-all.sh} runs the same check on all examples.
 */
@Timeout(value = 360, threadMode = ThreadMode.SEPARATE_THREAD)
@SystemTest
class ProjectionExamplesTest {
    private static final Path EXAMPLES = Path.of("..", "docs", "examples");
    private static final int MAX_MILLIS_BEFORE_KILL = 300;
    private static final Duration POLL_INTERVAL = Duration.ofMillis(20);
    private static final List<String> LIBRARIES_OF_LETTUCE =
            List.of("lettuce", "netty", "reactor", "reactive-streams", "redis-authx", "slf4j-api");

    @TempDir Path directory;

    private final Random random = new Random();

    @Test
    void shellExample_countsEachEventOnce() throws Exception {
        RedisCli.assumeInstalled();
        ProgramAssumptions.assumeInstalled("jq", "the shell example");
        run(/* kills= */ 3, "sh", EXAMPLES.resolve("count-events.sh").toString());
    }

    @Test
    void javaExample_countsEachEventOnce() throws Exception {
        run(
                /* kills= */ TestScale.sampled(1, 3),
                ChildJvm.JAVA,
                ChildJvm.QUICK_START,
                "-cp",
                classPath(),
                EXAMPLES.resolve("CountEvents.java").toString());
    }

    private void run(int kills, String... example) throws Exception {
        try (RealServer server = new RealServer()) {
            List<String> command = new ArrayList<>(List.of(example));
            Path state = directory.resolve("counts");
            command.add(state.toString());
            command.add(Integer.toString(server.address().getPort()));

            try (BackgroundAppender writer = new BackgroundAppender(server.address())) {
                for (int kill = 0; kill < kills; kill++) {
                    long before = sum(countsIn(state));
                    Process process = start(command);
                    try {
                        await(process, state, counts -> sum(counts) > before);
                        Thread.sleep(random.nextInt(MAX_MILLIS_BEFORE_KILL));
                    } finally {
                        process.destroyForcibly().waitFor();
                    }
                }
                Map<String, Long> appended = writer.finish();
                Process process = start(command);
                try {
                    await(process, state, counts -> sum(counts) >= sum(appended));
                    // Any double counting would be visible before this last event is counted.
                    writer.append("another stream", "the last");
                    await(process, state, counts -> sum(counts) >= sum(appended));
                    assertThat(countsIn(state)).isEqualTo(appended);
                } finally {
                    process.destroyForcibly().waitFor();
                }
            }
        }
    }

    private Process start(List<String> command) throws IOException {
        return new ProcessBuilder(command)
                .redirectErrorStream(true)
                .redirectOutput(
                        ProcessBuilder.Redirect.appendTo(directory.resolve("output").toFile()))
                .start();
    }

    private void await(Process process, Path state, Predicate<Map<String, Long>> condition)
            throws Exception {
        while (!condition.test(countsIn(state))) {
            boolean ended = process.waitFor(POLL_INTERVAL.toMillis(), TimeUnit.MILLISECONDS);
            assertThat(ended)
                    .as("ended after: %s", Files.readString(directory.resolve("output")))
                    .isFalse();
        }
    }

    /** Reads the JSON file of the shell example, or the lines of the Java example. */
    private static Map<String, Long> countsIn(Path state) throws IOException {
        Map<String, Long> counts = new TreeMap<>();
        String text = Files.exists(state) ? Files.readString(state) : "";
        if (text.startsWith("{")) {
            for (var count : new ObjectMapper().readTree(text).required("counts").properties()) {
                counts.put(count.getKey(), count.getValue().longValue());
            }
        } else {
            text.lines()
                    .filter(line -> line.startsWith("count "))
                    .map(line -> line.split(" ", 3))
                    .forEach(words -> counts.put(words[2], Long.valueOf(words[1])));
        }
        return counts;
    }

    private static long sum(Map<String, Long> counts) {
        return counts.values().stream().mapToLong(n -> n).sum();
    }

    private static String classPath() {
        return Arrays.stream(System.getProperty("java.class.path").split(File.pathSeparator))
                .filter(entry ->
                        LIBRARIES_OF_LETTUCE.stream()
                                .anyMatch(Path.of(entry).getFileName().toString()::startsWith))
                .collect(Collectors.joining(File.pathSeparator));
    }

    /** Appends continuously to many streams, and counts the events by name. */
    private static final class BackgroundAppender implements AutoCloseable {
        private static final List<String> NAMES = List.of("Placed", "Shipped", "not done yet");
        private static final int STREAMS = 50;

        /** Leaves the processors to an example that is starting. */
        private static final int PAUSE_MILLIS = TestScale.sampled(10, 0);

        private final RespClient client;
        private final Map<String, Long> appended = new TreeMap<>();
        private final Thread thread = Thread.ofPlatform().unstarted(this::append);
        private volatile boolean finishing;
        private volatile @Nullable Throwable problem;

        BackgroundAppender(InetSocketAddress server) throws IOException {
            client = new RespClient(server);
            // Writes to $pending-jobs, which the examples must not count.
            assertThat(client.call("XGROUP", "CREATE", "jobs", "workers", "0", "MKSTREAM"))
                    .startsWith("+OK");
            thread.start();
        }

        private void append() {
            try {
                for (int i = 0; !finishing; i++) {
                    append("stream-" + i % STREAMS, NAMES.get(i % NAMES.size()));
                    Thread.sleep(PAUSE_MILLIS);
                }
            } catch (IOException | InterruptedException | AssertionError e) {
                problem = e;
            }
        }

        private void append(String stream, String name) throws IOException {
            // The payload imitates a field in redis-cli's output.
            client.send("EAPPEND", stream, name, "x\n 9# event_name => \"Placed\"");
            assertThat(RespReply.read(client).isError()).isFalse();
            appended.merge(name, 1L, Long::sum);
        }

        /** Stops, and returns the number of events by name. */
        Map<String, Long> finish() throws Exception {
            finishing = true;
            thread.join();
            assertThat(problem).isNull();
            return appended;
        }

        /** Closes the connection, which also stops the thread because its next send fails. */
        @Override
        public void close() throws IOException {
            finishing = true;
            client.close();
        }
    }
}
