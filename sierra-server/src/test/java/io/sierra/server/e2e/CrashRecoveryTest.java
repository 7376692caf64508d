package io.sierra.server.e2e;

import static org.assertj.core.api.Assertions.assertThat;

import io.sierra.server.e2e.AppendLedger.SentAppend;
import io.sierra.server.testing.RespClient;
import io.sierra.server.testing.RespReply;
import io.sierra.testing.ServerProcess;
import io.sierra.testing.SystemTest;
import io.sierra.testing.TestScale;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.stream.LongStream;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** Repeatedly kills the server process during pipelined appends. */
@SystemTest
class CrashRecoveryTest {
    private static final int ROUNDS = TestScale.sampled(2, 3);
    private static final int CLIENTS = 5;
    private static final int PIPELINE = 100;

    @TempDir Path directory;

    static LongStream seeds() {
        String seed = System.getProperty("sierra.seed");
        return LongStream.of(seed == null ? System.nanoTime() : Long.parseLong(seed));
    }

    @ParameterizedTest(name = "-Dsierra.seed={0}")
    @MethodSource("seeds")
    void acknowledgedAppendsAreStoredExactlyOnce_andUnansweredAppendsCanBeRetried(long seed)
            throws Exception {
        Random random = new Random(seed);
        List<AppendLedger> ledgers = new ArrayList<>();
        for (int client = 0; client < CLIENTS; client++) {
            ledgers.add(new AppendLedger(client, random.nextLong()));
        }
        for (int round = 0; round < ROUNDS; round++) {
            int answersPerClient = round == ROUNDS - 1 ? PIPELINE + 1 : 0;
            appendUntilKilled(ledgers, 200 + random.nextInt(600), answersPerClient);
            try (ServerProcess server = ServerLauncher.start(directory)) {
                for (AppendLedger ledger : ledgers) {
                    checkAndRetry(server, ledger);
                }
                server.kill();
            }
        }
        assertThat(ledgers).allSatisfy(l -> assertThat(l.answered()).hasSizeGreaterThan(PIPELINE));
    }

    private void appendUntilKilled(
            List<AppendLedger> ledgers, int afterAnswers, int answersPerClient) throws Exception {
        try (ServerProcess server = ServerLauncher.startOptimized(directory)) {
            List<Thread> threads = new ArrayList<>();
            List<Throwable> problems = new ArrayList<>();
            ReplyCounter replyCounter = new ReplyCounter();
            for (AppendLedger ledger : ledgers) {
                threads.add(
                        Thread.ofPlatform()
                                .uncaughtExceptionHandler((_, e) -> problems.add(e))
                                .start(() -> append(server, ledger, replyCounter)));
            }
            replyCounter.await(afterAnswers, answersPerClient);
            server.kill();
            for (Thread thread : threads) {
                thread.join();
            }
            assertThat(problems).isEmpty();
        }
    }

    private static void append(
            ServerProcess server, AppendLedger ledger, ReplyCounter replyCounter) {
        try (RespClient client = new RespClient(server.address())) {
            while (true) {
                StringBuilder requests = new StringBuilder();
                for (int i = 0; i < PIPELINE; i++) {
                    requests.append(RespClient.request(ledger.next().words()));
                }
                client.sendRaw(requests.toString());
                for (int i = 0; i < PIPELINE; i++) {
                    ledger.onReply(RespReply.read(client));
                    replyCounter.increment(ledger);
                }
            }
        } catch (IOException _) {
            // The server was killed. The ledger holds the unanswered appends.
        }
    }

    private static void checkAndRetry(ServerProcess server, AppendLedger ledger)
            throws IOException {
        try (RespClient client = new RespClient(server.address())) {
            Map<String, String> before = streamsById(client, ledger);
            for (SentAppend sent : ledger.answered()) {
                assertThat(before).containsAllEntriesOf(sent.events());
            }
            for (SentAppend sent : ledger.unanswered()) {
                Set<String> stored = new HashSet<>(sent.events().keySet());
                stored.retainAll(before.keySet());
                assertThat(stored.size()).as("all or none").isIn(0, sent.events().size());
            }
            StringBuilder retries = new StringBuilder();
            ledger.unanswered().forEach(s -> retries.append(RespClient.request(s.words())));
            client.sendRaw(retries.toString());
            for (SentAppend _ : ledger.unanswered()) {
                ledger.onReply(RespReply.read(client));
            }
            Map<String, String> expected = new HashMap<>();
            ledger.answered().forEach(s -> expected.putAll(s.events()));
            assertThat(streamsById(client, ledger)).isEqualTo(expected);
            String anyId = expected.keySet().iterator().next();
            client.send("EGET", anyId);
            assertThat(RespReply.read(client).get("event_id").string()).isEqualTo(anyId);
        }
    }

    /** Returns the stream of each stored event by event id, and fails on a gap or a duplicate. */
    private static Map<String, String> streamsById(RespClient client, AppendLedger ledger)
            throws IOException {
        Map<String, String> found = new HashMap<>();
        for (String stream : ledger.streams()) {
            long next = 0;
            boolean more = true;
            while (more) {
                client.send(
                        "ESCAN",
                        stream,
                        Long.toString(next),
                        "+",
                        "COUNT",
                        "5000",
                        "PARTITION_KEY",
                        ledger.key());
                RespReply page = RespReply.read(client);
                for (RespReply event : page.events()) {
                    assertThat(event.get("stream_version").number()).isEqualTo(next);
                    next++;
                    assertThat(found.put(event.get("event_id").string(), stream)).isNull();
                }
                more = page.get("has_more").bool();
            }
        }
        return found;
    }

    private static final class ReplyCounter {
        private final Map<AppendLedger, Integer> perClient = new HashMap<>();
        private int count;

        synchronized void increment(AppendLedger client) {
            perClient.merge(client, 1, Integer::sum);
            count++;
            notifyAll();
        }

        synchronized void await(int least, int leastPerClient) throws InterruptedException {
            while (count < least
                    || (leastPerClient > 0
                            && perClient.values().stream().filter(n -> n >= leastPerClient).count()
                                    < CLIENTS)) {
                wait();
            }
        }
    }
}
