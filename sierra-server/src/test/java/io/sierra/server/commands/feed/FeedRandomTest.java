package io.sierra.server.commands.feed;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import io.sierra.protocol.consumer.FeedToken;
import io.sierra.server.commands.feed.FeedClient.Page;
import io.sierra.server.testing.RealServer;
import io.sierra.server.testing.RespReply;
import io.sierra.storage.StoreOptions;
import io.sierra.testing.IntegrationTest;
import io.sierra.testing.RandomTestSeeds;
import io.sierra.testing.SampledTest;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.Timeout.ThreadMode;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Follows a feed while clients append and trim concurrently, and restores earlier copies of the
 * data directory. Checks completeness, order, and the detection of divergence.
 */
@Timeout(value = 120, threadMode = ThreadMode.SEPARATE_THREAD)
@IntegrationTest
@SampledTest
final class FeedRandomTest {
    private static final int PARTITIONS = 8;
    private static final int WRITERS = 3;
    private static final int APPENDS_PER_WRITER = 40;
    private static final StoreOptions STORE =
            StoreOptions.defaults().withPartitioning(PARTITIONS, 2).withSegmentSizeBytes(1 << 20);

    /** An acknowledged append, with logical times of its request and its reply. */
    private record Append(
            String id,
            int partition,
            long sequence,
            long sent,
            long acknowledged,
            boolean mayExpire) {}

    /** A token, with the history that existed when it was returned. */
    private record Checkpoint(String token, List<Append> history) {}

    private final AtomicLong clock = new AtomicLong();
    private final List<Checkpoint> checkpoints = new ArrayList<>();
    private List<Append> history = new ArrayList<>();

    static LongStream seeds() {
        return RandomTestSeeds.from(1, 1, 10);
    }

    @ParameterizedTest
    @MethodSource("seeds")
    void feed_isCompleteAndOrdered_andDetectsRestores(long seed, @TempDir Path root)
            throws Exception {
        SplittableRandom random = new SplittableRandom(seed);
        Path data = root.resolve("data");
        runPhase(data, random);
        for (int restore = 0; restore < 2; restore++) {
            Path backup = root.resolve("backup" + restore);
            copy(data, backup);
            List<Append> backedUp = new ArrayList<>(history);
            runPhase(data, random);
            data = backup;
            history = backedUp;
            runPhase(data, random);
        }
    }

    /** Starts a server, and follows its feed from the start while the writers run. */
    private void runPhase(Path data, SplittableRandom random) throws Exception {
        try (RealServer server = RealServer.with(STORE, data);
                FeedClient client = new FeedClient(server.connect());
                ExecutorService threads = Executors.newVirtualThreadPerTaskExecutor()) {
            checkCheckpoints(server);
            List<Future<List<Append>>> writers = new ArrayList<>();
            for (int i = 0; i < WRITERS; i++) {
                SplittableRandom own = random.split();
                writers.add(threads.submit(() -> write(server, own)));
            }
            List<JsonNode> live = new ArrayList<>();
            List<String> tokens = new ArrayList<>(List.of(""));
            while (!writers.stream().allMatch(Future::isDone)) {
                Page page =
                        client.poll(tokens.getLast(), "COUNT", random.nextInt(1, 40), "BLOCK", 5);
                live.addAll(page.events());
                tokens.add(page.token());
            }
            Page rest = client.drain(tokens.getLast());
            live.addAll(rest.events());
            for (Future<List<Append>> writer : writers) {
                history.addAll(writer.get());
            }

            checkEvents(live);
            checkEvents(client.drain("", "COUNT", random.nextInt(1, 40)).events());
            checkCheckpoints(server); // the partitions have now grown past the diverged tokens
            checkpoints.add(new Checkpoint(rest.token(), List.copyOf(history)));
            for (int i = 0; i < 5 && tokens.size() > 1; i++) {
                String token = tokens.get(random.nextInt(1, tokens.size()));
                checkpoints.add(new Checkpoint(token, List.copyOf(history)));
            }
        }
    }

    private List<Append> write(RealServer server, SplittableRandom random) throws IOException {
        List<Append> appends = new ArrayList<>();
        try (FeedClient client = new FeedClient(server.connect())) {
            for (int i = 0; i < APPENDS_PER_WRITER; i++) {
                boolean mayExpire = random.nextInt(4) == 0;
                String stream = (mayExpire ? "log-" : "order-") + random.nextInt(20);
                if (random.nextInt(10) == 0) {
                    client.run(
                            "EAPPEND",
                            stream,
                            "Dated",
                            "TIMESTAMP",
                            Instant.ofEpochMilli(random.nextLong(4_000_000_000_000L)));
                }
                long sent = clock.incrementAndGet();
                RespReply reply = client.run("EAPPEND", stream, "Appended");
                appends.add(
                        new Append(
                                reply.get("event_id").text(),
                                (int) reply.get("partition_id").number(),
                                reply.get("partition_sequence").number(),
                                sent,
                                clock.incrementAndGet(),
                                mayExpire));
                if (mayExpire && random.nextBoolean()) {
                    client.run("ETRIM", stream, "BEFORE", reply.get("stream_version").number() + 1);
                }
            }
        }
        return appends;
    }

    private void checkEvents(List<JsonNode> events) {
        List<String> ids = events.stream().map(event -> event.get("event_id").asText()).toList();
        assertThat(ids).doesNotHaveDuplicates();
        assertThat(ids)
                .containsAll(history.stream().filter(a -> !a.mayExpire()).map(Append::id).toList());
        Map<String, Append> byId = history.stream().collect(Collectors.toMap(Append::id, a -> a));
        long latestSent = 0;
        long[] next = new long[PARTITIONS];
        for (JsonNode event : events) {
            int partition = event.get("partition_id").intValue();
            long sequence = event.get("partition_sequence").longValue();
            assertThat(sequence).isGreaterThanOrEqualTo(next[partition]);
            next[partition] = sequence + 1;
            Append append = byId.get(event.get("event_id").asText());
            if (append != null) {
                assertThat(append.acknowledged())
                        .as("%s follows an append that was sent later", append)
                        .isGreaterThan(latestSent);
                latestSent = Math.max(latestSent, append.sent());
            }
        }
    }

    /** Checks each saved token on a new connection, which has verified nothing yet. */
    private void checkCheckpoints(RealServer server) throws IOException {
        for (Checkpoint checkpoint : checkpoints) {
            try (FeedClient client = new FeedClient(server.connect())) {
                RespReply reply = client.call("EFEED", "AFTER", checkpoint.token(), "COUNT", 1);
                FeedToken token = FeedToken.decode(checkpoint.token().getBytes(UTF_8));
                if (isDetectablyDiverged(token, checkpoint.history(), client)) {
                    assertThat(reply.text()).startsWith("DIVERGED");
                } else if (history.containsAll(checkpoint.history()) || isWithinHistory(token)) {
                    assertThat(reply.isError()).as("%s", reply).isFalse();
                }
            }
        }
    }

    /** Returns true if the token has passed a lost append, unless an expired event hides that. */
    private boolean isDetectablyDiverged(FeedToken token, List<Append> passed, FeedClient client)
            throws IOException {
        for (Append append : passed) {
            long next = token.next()[append.partition()];
            if (append.sequence() < next && !history.contains(append)) {
                RespReply last = client.run("EPSEQ", append.partition());
                boolean isShorter = last.isNull() || last.number() < next - 1;
                if (isShorter
                        || !client.run("EPSCAN", append.partition(), next - 1, next - 1)
                                .events()
                                .isEmpty()) {
                    return true;
                }
            }
        }
        return false;
    }

    /** Returns true if the token ends before the first append that a restore may have removed. */
    private boolean isWithinHistory(FeedToken token) {
        long[] commonEnd = new long[PARTITIONS];
        for (Append append : checkpoints.getFirst().history()) {
            commonEnd[append.partition()] =
                    Math.max(commonEnd[append.partition()], append.sequence() + 1);
        }
        return IntStream.range(0, PARTITIONS).allMatch(id -> token.next()[id] <= commonEnd[id]);
    }

    private static void copy(Path from, Path to) throws IOException {
        try (Stream<Path> files = Files.walk(from)) {
            for (Path file : files.toList()) {
                Files.copy(file, to.resolve(from.relativize(file)));
            }
        }
    }
}
