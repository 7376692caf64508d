package io.sierra.tools.store;

import static org.assertj.core.api.Assertions.assertThat;

import io.sierra.protocol.id.StreamId;
import io.sierra.server.cli.CommandLineResult;
import io.sierra.server.testing.RealServer;
import io.sierra.server.testing.RespClient;
import io.sierra.server.testing.RespReply;
import io.sierra.testing.IntegrationTest;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Tests how clients see a corrupt partition before and after {@code repair --accept-loss}. */
@Timeout(120)
@IntegrationTest
final class RepairAcceptLossTest {
    private static final int EVENTS = 300;
    private static final int BUCKETS = 4;
    private static final int PARTITIONS = 32;
    private static final long CORRUPTION_START = 60_000;
    private static final int CORRUPTION_BYTES = 5_000;

    private static final UUID KEY =
            new UUID(
                    StreamId.of("s").defaultPartitionKey().mostSignificantBits(),
                    StreamId.of("s").defaultPartitionKey().leastSignificantBits());
    private static final int PARTITION = StreamId.of("s").defaultPartitionKey().hash() % PARTITIONS;
    private static final String SEGMENT =
            "buckets/0000%d/segments/0000000001/".formatted(PARTITION % BUCKETS);

    @TempDir private Path directory;
    private final List<String> ids = new ArrayList<>();

    @Test
    void corruptPartition_comesBackOnlineWithoutLostEvents() throws IOException {
        fillAndCorrupt();
        try (RealServer server = RealServer.withSmallSegmentsIn(directory);
                RespClient client = connect(server)) {
            assertThat(call(client, "EPSCAN", partition(), "-", "+").text()).contains("is offline");
            assertThat(append(client, "s").text()).contains("is offline");
            assertThat(call(client, "EGET", UUID.randomUUID().toString()).isError()).isTrue();
        }
        CommandLineResult plan = run("repair", "--accept-loss");
        assertThat(plan.exitCode()).isEqualTo(1);
        assertThat(plan.out())
                .startsWith("repair plan (add --yes to apply it):\n")
                .contains("discarded: " + directory.resolve(SEGMENT + "data.evts") + ", offsets ")
                .contains("accepted as lost: ", "partition " + PARTITION + ", sequences ")
                .contains("nothing else is lost\nnothing was changed\n");
        CommandLineResult repair = run("repair", "--accept-loss", "--yes");
        assertThat(repair.out()).contains("no damage: 4 buckets");
        assertThat(repair.exitCode()).isZero();
        CommandLineResult verify = run("verify");
        assertThat(verify.exitCode()).isZero();
        assertThat(verify.out()).contains("note: ", "accepted data loss: partition ");
        assertThat(run("stats").exitCode()).isZero();
        assertThat(run("dump", "--partition", partition()).exitCode()).isZero();
        assertThat(run("repair", "--accept-loss").out()).startsWith("there is nothing to repair");

        try (RealServer server = RealServer.withSmallSegmentsIn(directory);
                RespClient client = connect(server)) {
            List<Long> sequences = scan(client, "partition_sequence", "EPSCAN", partition());
            assertThat(EVENTS - sequences.size()).isBetween(3, 5);
            List<Long> lost =
                    LongStream.range(0, EVENTS)
                            .boxed()
                            .filter(n -> !sequences.contains(n))
                            .toList();
            assertThat(lost).hasSize((int) (lost.getLast() - lost.getFirst() + 1));
            for (Long sequence : lost) {
                assertThat(call(client, "EGET", ids.get(sequence.intValue())).isNull()).isTrue();
            }
            // Streams s and t alternate, so each version is half of the sequence.
            List<Long> versions = scan(client, "stream_version", "ESCAN", "s");
            assertThat(versions)
                    .containsExactlyElementsOf(
                            sequences.stream().filter(n -> n % 2 == 0).map(n -> n / 2).toList());
            assertThat(call(client, "XLEN", "s").number()).isEqualTo(versions.size());
            assertThat(call(client, "ECOUNT", "PREFIX", "s").get("events").number())
                    .isEqualTo(versions.size());
            assertSubscriptionsSkipGap(server, sequences, versions, lost.getFirst());
        }
    }

    private void fillAndCorrupt() throws IOException {
        try (RealServer server = RealServer.withSmallSegmentsIn(directory);
                RespClient client = connect(server)) {
            for (int i = 0; i < EVENTS; i++) {
                RespReply reply = append(client, i % 2 == 0 ? "s" : "t");
                ids.add(reply.get("event_id").string());
            }
        }
        try (RandomAccessFile file =
                new RandomAccessFile(directory.resolve(SEGMENT + "data.evts").toFile(), "rw")) {
            file.seek(CORRUPTION_START);
            file.write(new byte[CORRUPTION_BYTES]);
        }
        try (Stream<Path> files = Files.list(directory.resolve(SEGMENT))) {
            for (Path index : files.filter(f -> f.toString().endsWith("idx")).toList()) {
                Files.delete(index); // forces the server to read the segment
            }
        }
    }

    /** Checks that a gap of lost events neither ends nor stalls a subscription. */
    private static void assertSubscriptionsSkipGap(
            RealServer server, List<Long> sequences, List<Long> versions, long firstLost)
            throws IOException {
        try (RespClient partition = connect(server);
                RespClient stream = connect(server);
                RespClient fromGap = connect(server);
                RespClient writer = connect(server)) {
            subscribe(partition, "EPSUB", partition(), "FROM", "0", "WINDOW", "10000");
            subscribe(stream, "ESUB", "s", "FROM", "0", "WINDOW", "10000");
            subscribe(fromGap, "EPSUB", partition(), "FROM", Long.toString(firstLost));
            for (Long sequence : sequences) {
                assertThat(nextEvent(partition).get("partition_sequence").number())
                        .isEqualTo(sequence);
            }
            for (Long version : versions) {
                assertThat(nextEvent(stream).get("stream_version").number()).isEqualTo(version);
            }
            long firstAfterGap =
                    sequences.stream().filter(n -> n > firstLost).findFirst().orElseThrow();
            assertThat(nextEvent(fromGap).get("partition_sequence").number())
                    .isEqualTo(firstAfterGap);
            assertThat(append(writer, "s").get("partition_sequence").number()).isEqualTo(EVENTS);
            assertThat(nextEvent(partition).get("partition_sequence").number()).isEqualTo(EVENTS);
            assertThat(nextEvent(stream).get("stream_version").number()).isEqualTo(EVENTS / 2);
        }
    }

    private static RespReply nextEvent(RespClient client) throws IOException {
        RespReply push = RespReply.read(client);
        assertThat(push.elements().getFirst().string()).isEqualTo("message");
        return push.elements().get(3);
    }

    private static void subscribe(RespClient client, String... words) throws IOException {
        assertThat(call(client, words).isError()).isFalse();
        RespReply.read(client); // the subscription confirmation
    }

    /** Pages through a stream or partition and returns one numeric field of each event. */
    private static List<Long> scan(RespClient client, String field, String command, String of)
            throws IOException {
        List<Long> numbers = new ArrayList<>();
        RespReply page;
        do {
            long from = numbers.isEmpty() ? 0 : numbers.getLast() + 1;
            page = call(client, command, of, Long.toString(from), "+", "COUNT", "50");
            page.events().forEach(event -> numbers.add(event.get(field).number()));
        } while (page.get("has_more").bool());
        return numbers;
    }

    private static RespReply append(RespClient client, String stream) throws IOException {
        RespReply reply;
        do {
            String[] words = {"EAPPEND", stream, "E", "PARTITION_KEY", KEY.toString(), "PAYLOAD"};
            List<String> request = new ArrayList<>(List.of(words));
            request.add("x".repeat(1500));
            reply = call(client, request.toArray(String[]::new));
        } while (reply.isError() && reply.text().startsWith("MAILBOXFULL"));
        return reply;
    }

    private static RespReply call(RespClient client, String... words) throws IOException {
        return RespReply.parse(client.call(words));
    }

    private static RespClient connect(RealServer server) throws IOException {
        RespClient client = server.connect();
        client.call("HELLO", "3");
        return client;
    }

    private static String partition() {
        return Integer.toString(PARTITION);
    }

    private CommandLineResult run(String command, String... arguments) {
        return CommandLineResult.onStore(directory, directory.toString(), command, arguments);
    }
}
