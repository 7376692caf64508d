package io.sierra.server.contract;

import static org.assertj.core.api.Assertions.assertThat;

import io.sierra.protocol.id.PartitionKeyRule;
import io.sierra.protocol.id.StreamId;
import io.sierra.server.testing.RealServer;
import io.sierra.server.testing.RespClient;
import io.sierra.server.testing.RespReply;
import io.sierra.storage.StoreOptions;
import io.sierra.storage.erase.Tombstone;
import io.sierra.testing.IntegrationTest;
import io.sierra.testing.SystemTest;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests that an erasure includes the receipts of the requests that wrote its events. */
@IntegrationTest
final class ReceiptErasureTest {
    private static final String ID = "0190a000-0000-7000-8000-000000000001";
    private static final String ADA = "ada:{shop}";
    private static final String BOB = "bob:{shop}";
    private static final String KEY = PartitionKeyRule.TAG.keyOf(StreamId.of(ADA)).toString();

    private RealServer server;
    private RespClient client;

    @BeforeEach
    void start() throws IOException {
        server = new RealServer();
        client = server.connect();
    }

    @AfterEach
    void stop() throws IOException {
        client.close();
        server.close();
    }

    private RespReply call(String command) throws IOException {
        return RespReply.parse(client.call(command.split(" ")));
    }

    private static String receipt(String key, String stream, long version) {
        return "%s:{shop} RequestCompleted PAYLOAD {\"fingerprint\":null,\"result\":\"secret\",\"versions\":{\"%s\":%d}}"
                .formatted(key, stream, version);
    }

    private void commit(String... events) throws IOException {
        RespReply reply = call("EMAPPEND " + KEY + " " + String.join(" ", events));
        assertThat(reply.isError()).as(reply.text()).isFalse();
    }

    private void execute(String key, String stream, long version) throws IOException {
        commit(stream + " Paid", receipt(key, stream, version));
    }

    private List<String> readableReceipts() throws IOException {
        return call("EFEED NAMES 1 RequestCompleted").events().stream()
                .map(event -> event.get("stream_id").text().replace(":{shop}", ""))
                .toList();
    }

    private RespReply status() throws IOException {
        return call("EERASED " + ADA).elements().getFirst();
    }

    @Test
    void erase_coversOnlyTheReceiptsOfItsRange() throws IOException {
        execute("request:0", ADA, 0);
        execute("request:bob", BOB, 0);
        commit(ADA + " Paid", ADA + " Paid", BOB + " Paid", receipt("any-name", ADA, 2));
        commit(ADA + " Paid");
        execute("request:4", ADA, 4);

        assertThat(call("EERASE " + ADA + " 3 3").map()).doesNotContainKey("receipts");
        assertThat(call("EERASE " + ADA + " 1 1").get("receipts").number()).isOne();
        assertThat(readableReceipts()).containsExactly("request:0", "request:bob", "request:4");
        assertThat(call("EERASE " + ADA + " - +").get("receipts").number()).isEqualTo(2);
        assertThat(readableReceipts()).containsExactly("request:bob");
    }

    @Test
    void applicationEventWithTheNameOfAReceipt_stays() throws IOException {
        commit(ADA + " Paid", "ticket:{shop} RequestCompleted PAYLOAD {\"by\":\"bob\"}");

        call("EERASE " + ADA + " - +");

        assertThat(readableReceipts()).containsExactly("ticket");
    }

    @Test
    void receipt_isFoundAfterALargeTransaction_andAfterUnrelatedEvents() throws IOException {
        String others = (BOB + " Paid ").repeat(500).strip();
        commit(ADA + " Paid", others, receipt("request:0", ADA, 0));
        commit(others);
        execute("request:1", ADA, 1);

        call("EERASE " + ADA + " - +");

        assertThat(readableReceipts()).isEmpty();
    }

    /** This order makes a crash harmless, and lets EERASED rely on the stream's tombstone. */
    @Test
    void receipts_areErasedBeforeTheStream_andARetrySparesNewerOnes() throws IOException {
        execute("request:0", ADA, 0);
        call("EERASE " + ADA + " - + EVENT_ID " + ID);
        execute("request:1", ADA, 1);

        call("EERASE " + ADA + " - + EVENT_ID " + ID);

        assertThat(readableReceipts()).containsExactly("request:1");
        assertThat(call("EFEED STREAMPREFIX $erased").events())
                .extracting(tombstone -> tombstone.get("payload").text().contains(ADA))
                .containsExactly(false, true);
    }

    @Test
    void deletedStream_losesItsReceipts() throws IOException {
        execute("request:0", ADA, 0);
        call("ETRIM " + ADA + " ALL");

        assertThat(call("EERASE " + ADA + " - +").map())
                .containsOnlyKeys("stream_id", "events", "receipts");
        assertThat(readableReceipts()).isEmpty();
    }

    @Test
    void user_needsNoPermissionForTheReceipts() throws IOException {
        execute("request:0", ADA, 0);

        assertThat(asClerk("EERASE " + ADA + " - +").get("receipts").number()).isOne();
    }

    private RespReply asClerk(String command) throws IOException {
        call("ACL SETUSER clerk on nopass ~ada:* +@erase");
        try (RespClient clerk = server.connect()) {
            clerk.call("AUTH", "clerk", "any");
            return RespReply.parse(clerk.call(command.split(" ")));
        }
    }

    @Test
    @SystemTest
    void tooManyReceipts_areNamed_andARepetitionContinues() throws IOException {
        int pipelined = 146;
        int requests = 137 * pipelined; // 20,002
        for (int first = 0; first < requests; first += pipelined) {
            StringBuilder batch = new StringBuilder();
            for (int n = first; n < first + pipelined; n++) {
                String command =
                        "EMAPPEND %s %s Paid %s"
                                .formatted(KEY, ADA, receipt("request:" + n, ADA, n));
                batch.append(RespClient.request(command.split(" ")));
            }
            client.sendRaw(batch.toString());
            for (int n = 0; n < pipelined; n++) {
                assertThat(client.readFrame()).doesNotStartWith("-");
            }
        }
        String erase = "EERASE " + ADA + " - + EVENT_ID " + ID;

        assertThat(asClerk(erase).text())
                .contains("more receipts remain: repeat the command")
                .doesNotContain("request:");
        assertThat(call("ESCAN " + ADA + " - + NAMES 1 Paid").events()).isEmpty();
        assertThat(call(erase).text())
                .contains("such as request:20000:{shop}, request:20001:{shop}: repeat");
        assertThat(call(erase).get("receipts").number()).isEqualTo(2);
    }

    @Test
    @SystemTest
    void compactedEvents_loseTheirReceipts(@TempDir Path directory) throws Exception {
        compactAtOnce(directory);
        execute("request:0", ADA, 0);
        execute("request:1", ADA, 1);
        call("ETRIM " + ADA + " KEEP 1");
        execute("request:bob", BOB, 0);
        call("ETRIM " + ADA + " ALL");
        execute("request:2", ADA, 2);
        awaitCompaction();

        RespReply reply = call("EERASE " + ADA + " - +");

        assertThat(reply.map()).doesNotContainKey("unchecked_events");
        assertThat(readableReceipts()).containsExactly("request:bob");
    }

    @Test
    @SystemTest
    void erasureOfAnEarlierRelease_isIncompleteUntilItIsRepeated(@TempDir Path directory)
            throws Exception {
        compactAtOnce(directory);
        execute("request:0", ADA, 0);
        int partition =
                server.node()
                        .partitioning()
                        .partitionOf(PartitionKeyRule.TAG.keyOf(StreamId.of(ADA)));
        server.appendUnchecked(
                "$erased",
                Tombstone.partitionKeyOf(partition),
                "StreamErased",
                "{\"stream\":\"%s\",\"partition_key\":\"%s\",\"first_version\":0,\"last_version\":0,\"first_sequence\":0,\"last_sequence\":9}"
                        .formatted(ADA, KEY));
        awaitCompaction();

        assertThat(status().get("waiting").isNull()).isTrue();
        assertThat(status().get("waits_for").text()).contains("repeat the erasure");

        call("EERASE " + ADA + " - +");
        awaitCompaction();

        assertThat(status().get("waiting").number()).isZero();
        assertThat(readableReceipts()).isEmpty();
    }

    private void compactAtOnce(Path directory) throws IOException {
        stop();
        server =
                RealServer.with(
                        StoreOptions.defaults()
                                .withPartitioning(1, 1)
                                .withSegmentSizeBytes(1 << 20)
                                .withEraseDelayMillis(0),
                        directory);
        client = server.connect();
    }

    private void awaitCompaction() throws IOException, InterruptedException {
        while (call("EERASED").elements().getFirst().get("waiting").number() > 0) {
            Thread.sleep(10);
        }
    }
}
