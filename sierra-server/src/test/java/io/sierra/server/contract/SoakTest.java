package io.sierra.server.contract;

import static org.assertj.core.api.Assertions.assertThat;

import io.sierra.server.testing.RealServer;
import io.sierra.server.testing.RespClient;
import io.sierra.server.testing.RespReply;
import io.sierra.testing.SystemTest;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.Random;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.TimeUnit;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.Timeout.ThreadMode;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Many connections pipeline appends to the same streams, mixed with version conflicts, retries and
 * reads. Afterwards every stream must hold each acknowledged event once, without gaps.
 */
@Timeout(value = 120, threadMode = ThreadMode.SEPARATE_THREAD)
@SystemTest
class SoakTest {
    private static final int CONNECTIONS = 200;
    private static final int STREAMS = 40;
    private static final long SECONDS = 4;

    /** The seeds determine the requests, but not their interleaving. */
    static LongStream seeds() {
        String seed = System.getProperty("sierra.seed");
        return LongStream.of(seed == null ? System.nanoTime() : Long.parseLong(seed));
    }

    @ParameterizedTest(name = "-Dsierra.seed={0}")
    @MethodSource("seeds")
    void everyAcknowledgedEventIsStoredExactlyOnce(long seed) throws Exception {
        AcknowledgedAppends acknowledged = new AcknowledgedAppends();
        Queue<Throwable> problems = new ConcurrentLinkedQueue<>();
        try (RealServer server =
                new RealServer(settings -> settings.maxConnections = CONNECTIONS + 1)) {
            long deadlineNanos = System.nanoTime() + TimeUnit.SECONDS.toNanos(SECONDS);
            List<Thread> threads = new ArrayList<>();
            for (int i = 0; i < CONNECTIONS; i++) {
                SoakClient client = new SoakClient(new Random(seed + i), acknowledged);
                threads.add(
                        Thread.ofPlatform()
                                .uncaughtExceptionHandler((_, e) -> problems.add(e))
                                .start(() -> client.run(server, deadlineNanos)));
            }
            for (Thread thread : threads) {
                thread.join();
            }
            assertThat(problems).isEmpty();
            assertThat(acknowledged.conflicts()).isPositive();
            assertThat(acknowledged.retries()).isPositive();
            try (RespClient reader = server.connect()) {
                for (int i = 0; i < STREAMS; i++) {
                    String stream = streamName(i);
                    assertThat(stored(reader, stream))
                            .as(stream)
                            .isEqualTo(acknowledged.eventsOf(stream));
                }
            }
        }
    }

    /** Returns the id of a stream that all clients share. */
    static String streamName(int number) {
        return "soak-" + number;
    }

    static String anyStream(Random random) {
        return streamName(random.nextInt(STREAMS));
    }

    /** Event ids by version; versions are gapless from 0. */
    private static Map<Long, String> stored(RespClient reader, String stream) throws IOException {
        Map<Long, String> events = new HashMap<>();
        boolean more = true;
        while (more) {
            String start = Integer.toString(events.size());
            RespReply page =
                    RespReply.parse(reader.call("ESCAN", stream, start, "+", "COUNT", "1000"));
            for (RespReply event : page.events()) {
                assertThat(event.get("stream_version").number()).isEqualTo(events.size());
                events.put((long) events.size(), event.get("event_id").string());
            }
            more = page.get("has_more").bool();
        }
        return events;
    }

    static final class AcknowledgedAppends {
        private final Map<String, Map<Long, String>> streams = new ConcurrentHashMap<>();
        private final Queue<String> conflicts = new ConcurrentLinkedQueue<>();
        private final Queue<String> retries = new ConcurrentLinkedQueue<>();

        void onAppended(String stream, long version, String id) {
            String other =
                    streams.computeIfAbsent(stream, _ -> new ConcurrentHashMap<>())
                            .put(version, id);
            if (other != null) {
                throw new AssertionError(
                        "version %d of %s is %s and %s".formatted(version, stream, other, id));
            }
        }

        void onRetried(String stream, long version, String id) {
            assertThat(streams.get(stream)).containsEntry(version, id);
            retries.add(id);
        }

        void onConflict(String text) {
            conflicts.add(text);
        }

        int conflicts() {
            return conflicts.size();
        }

        int retries() {
            return retries.size();
        }

        Map<Long, String> eventsOf(String stream) {
            return streams.getOrDefault(stream, Map.of());
        }
    }
}
