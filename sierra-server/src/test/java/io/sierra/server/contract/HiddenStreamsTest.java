package io.sierra.server.contract;

import static org.assertj.core.api.Assertions.assertThat;

import io.sierra.server.testing.AbstractServerTest;
import io.sierra.server.testing.RealServer;
import io.sierra.server.testing.RespClient;
import io.sierra.server.testing.RespReply;
import io.sierra.testing.IntegrationTest;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests that a user can neither name nor discover the streams that the user may not read. */
@IntegrationTest
class HiddenStreamsTest extends AbstractServerTest<RealServer> {
    /** A partition key shared by all streams, so that they are in one partition. */
    private static final String KEY = "550e8400-e29b-41d4-a716-446655440000";

    private static final String HIDDEN_EVENT = "11111111-2222-4333-8444-555555555555";
    private RespClient alice;

    @Override
    protected RealServer newServer() throws IOException {
        return new RealServer();
    }

    @BeforeEach
    void fill() throws IOException {
        client.call("ACL", "SETUSER", "alice", "on", "nopass", "~order-*", "+@all");
        for (int i = 0; i < 5; i++) {
            append("hidden", i == 0 ? HIDDEN_EVENT : KEY.replace("550e", "000" + i));
            append("order-1", KEY.replace("550e", "100" + i));
        }
        client.call("EAPPEND", "hidden", "E");
        client.call("EAPPEND", "order-2", "E");
        alice = server.connect();
        assertThat(alice.call("HELLO", "3", "AUTH", "alice", "")).startsWith("%12");
    }

    private void append(String stream, String id) throws IOException {
        assertThat(client.call("EAPPEND", stream, "E", "EVENT_ID", id, "PARTITION_KEY", KEY))
                .startsWith("*12\r\n");
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "ESCAN hidden - +",
                "ESCAN hidden - + PARTITION_KEY " + KEY,
                "ESVER hidden",
                "ESVER hidden PARTITION_KEY " + KEY,
                "ESLIFE hidden",
                "ESCAN hidden - + CONTAINS needle",
                "EREAD CONTAINS needle STREAMS hidden 0",
                "EREAD STREAMS hidden 0",
                "EREAD BLOCK 20000 STREAMS order-2 hidden 1 $",
                "EREAD PARTITION_KEY " + KEY + " STREAMS hidden 0",
                "ESUB order-2 hidden FROM 0",
                "SUBSCRIBE sierra:stream:order-2 sierra:stream:hidden?from=0",
                "XRANGE hidden - +",
                "XREVRANGE hidden + -",
                "XLEN hidden",
                "XREAD STREAMS hidden 0",
                "XREAD STREAMS hidden 1-0",
                "XREAD STREAMS hidden +",
                "XREADGROUP GROUP g c STREAMS hidden >",
                "XPENDING hidden g",
                "XADD hidden 0-1 a b",
                "EXISTS hidden",
                "EXISTS order-1 hidden",
                "TYPE hidden",
                "TTL hidden",
                "GET hidden",
                "XINFO STREAM hidden FULL",
                "XINFO GROUPS hidden",
                "XINFO CONSUMERS hidden g",
                "EAPPEND hidden E",
                "EAPPEND hidden E EXPECTED_VERSION empty"
            })
    void namingAHiddenStream_isRejected_whetherOrNotItExists(String command) throws IOException {
        String reply = alice.call(command.split(" "));

        assertThat(reply).startsWith("-NOPERM No permissions to access a key");
        assertThat(alice.call(command.replace("hidden", "nosuch").split(" ")))
                .isEqualTo(reply.replace("hidden", "nosuch"));
        assertThat(alice.call("ESVER", "order-2")).isEqualTo(":0\r\n");
    }

    @Test
    void namingAHiddenStream_abortsATransaction() throws IOException {
        alice.call("MULTI");
        alice.call("EAPPEND", "order-2", "E");

        assertThat(alice.call("ESVER", "hidden")).startsWith("-NOPERM").contains("stream hidden");
        assertThat(alice.call("EXEC")).startsWith("-EXECABORT");
        assertThat(alice.call("ESVER", "order-2")).isEqualTo(":0\r\n");
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "ECOUNT PREFIX hidden BY NAME",
                "ESTREAMS PREFIX hidden",
                "PUBSUB CHANNELS",
                "PUBSUB NUMSUB sierra:stream:hidden"
            })
    void listing_omitsAHiddenStream(String command) throws IOException {
        try (RespClient listener = server.connect()) {
            listener.call("SUBSCRIBE", "sierra:stream:hidden");
            String ofNone = alice.call(command.replace("hidden", "nosuch").split(" "));

            assertThat(alice.call(command.split(" ")).replace("hidden", "nosuch"))
                    .isEqualTo(ofNone);
            assertThat(client.call(command.split(" ")).replace("hidden", "nosuch"))
                    .isNotEqualTo(ofNone);
        }
    }

    @Test
    void lookupById_doesNotReturnHiddenEvents() throws IOException {
        assertThat(alice.call("EGET", HIDDEN_EVENT)).isEqualTo("_\r\n");
        assertThat(alice.call("EGET", KEY.replace("550e", "1000"))).startsWith("%11\r\n");
        String append = "EAPPEND order-1 Other PARTITION_KEY " + KEY + " EVENT_ID " + HIDDEN_EVENT;
        assertThat(alice.call(append.split(" ")))
                .isEqualTo(
                        "-IDCONFLICT event "
                                + HIDDEN_EVENT
                                + " already exists with other content\r\n");

        String probe = append + " EXPECTED_VERSION 99";
        assertThat(alice.call(probe.split(" ")))
                .as("a user cannot probe for event ids without appending")
                .startsWith("-WRONGVER")
                .isEqualTo(alice.call(probe.replace("1111-2222", "1111-3333").split(" ")));
        assertThat(client.call(probe.split(" "))).startsWith("-IDCONFLICT");
    }

    @Test
    void slowLog_redactsHiddenStreams() throws IOException {
        client.call("CONFIG", "SET", "slowlog-log-slower-than", "0");
        client.call("EAPPEND", "hidden", "E", "PAYLOAD", "treasure");
        client.call("EMAPPEND", KEY, "order-1", "E", "hidden", "E", "PAYLOAD", "treasure");
        client.call("ECOUNT", "PREFIX", "hidden");
        client.call("PUBSUB", "NUMSUB", "sierra:stream:hidden");
        client.call("EAPPEND", "order-1", "E", "PAYLOAD", "mine".repeat(99));

        String shown = alice.call("SLOWLOG", "GET");
        assertThat(shown)
                .contains("order-1", "(396 bytes)", "*2\r\n$7\r\nEAPPEND\r\n$10\r\n(redacted)\r\n")
                .doesNotContain("hidden", "treasure");
        assertThat(client.call("SLOWLOG", "GET")).contains("hidden");
    }

    @Test
    void partitionScan_fillsPagesWithVisibleEvents() throws IOException {
        List<Long> sequences = new ArrayList<>();
        RespReply page = RespReply.parse(alice.call("EPSCAN", KEY, "-", "+", "COUNT", "2"));
        while (page.get("has_more").bool()) {
            assertThat(page.events()).hasSize(2);
            long last = 0;
            for (RespReply event : page.events()) {
                assertThat(event.get("stream_id").string()).isEqualTo("order-1");
                last = event.get("partition_sequence").number();
                sequences.add(last);
            }
            page = RespReply.parse(alice.call("EPSCAN", KEY, "" + (last + 1), "+", "COUNT", "2"));
        }
        page.events().forEach(event -> sequences.add(event.get("partition_sequence").number()));

        assertThat(sequences).containsExactly(1L, 3L, 5L, 7L, 9L);
        assertThat(RespReply.parse(alice.call("EPREAD", "PARTITIONS", KEY, "0")).elements().get(1))
                .satisfies(events -> assertThat(events.elements()).hasSize(5));
    }

    @Test
    @Timeout(60)
    void blockingPolls_areNotWokenByHiddenEvents() throws Exception {
        alice.send("EPREAD", "BLOCK", "20000", "PARTITIONS", KEY, "$");
        while (server.subscriptions().waitingPolls() == 0) {
            Thread.sleep(1);
        }
        append("hidden", KEY.replace("550e", "2000"));
        append("order-1", KEY.replace("550e", "2001"));

        assertThat(alice.readFrame()).contains("order-1").doesNotContain("hidden");
    }

    @Test
    void partitionSubscription_skipsHiddenEvents_andAdvances() throws IOException {
        assertThat(alice.call("EPSUB", "*", "FROM", "0", "WITH", "CAUGHTUP")).startsWith("+");
        assertThat(alice.readFrame()).startsWith(">3\r\n+subscribe");
        for (int i = 0; i < 6; i++) {
            assertThat(alice.readFrame()).contains("order-").doesNotContain("hidden", "$users");
        }
        assertThat(alice.readFrame()).contains("caughtup").contains(":10\r\n");
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "SUBSCRIBE sierra:all?from=0",
                "PSUBSCRIBE sierra:stream:*?from=0",
                "SUBSCRIBE sierra:partition:0-31?from=0"
            })
    void pubSubChannels_deliverOnlyVisibleEvents(String command) throws IOException {
        assertThat(alice.call(command.split(" "))).startsWith(">3\r\n");
        for (int i = 0; i < 6; i++) {
            assertThat(alice.readFrame()).contains("order-").doesNotContain("hidden", "$users");
        }
        client.call("EAPPEND", "hidden", "E");
        client.call("EAPPEND", "order-3", "E");
        assertThat(alice.readFrame()).contains("order-3");
    }
}
