package io.sierra.server.contract;

import static org.assertj.core.api.Assertions.assertThat;

import io.sierra.protocol.id.SystemStreams;
import io.sierra.server.testing.RealCluster;
import io.sierra.server.testing.RealServer;
import io.sierra.server.testing.RespClient;
import io.sierra.server.testing.RespReply;
import io.sierra.storage.StoreOptions;
import io.sierra.testing.IntegrationTest;
import io.sierra.testing.SystemTest;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.Timeout.ThreadMode;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests what EPSUB delivers after trims and erasures, and where it reports a gap. */
@Timeout(value = 60, threadMode = ThreadMode.SEPARATE_THREAD)
@IntegrationTest
@SuppressWarnings("NullAway.Init")
class SubscriptionGapsTest {
    private static final StoreOptions ONE_PARTITION =
            StoreOptions.defaults().withPartitioning(1, 1).withSegmentSizeBytes(1 << 20);
    private static final String ADVICE = "; to accept this gap, pass ";

    private @TempDir Path directory;
    private RealServer server;
    private RespClient client;

    /** The streams of the delivered events, and the error; empty if the subscription caught up. */
    private record Outcome(List<String> streams, String error) {
        String advice() {
            return error.substring(error.indexOf(ADVICE) + ADVICE.length());
        }
    }

    @BeforeEach
    void start() throws IOException {
        start(ONE_PARTITION);
    }

    private void start(StoreOptions options) throws IOException {
        server = RealServer.with(options, directory);
        client = connect();
    }

    @AfterEach
    void stop() throws IOException {
        client.close();
        server.close();
    }

    @Test
    void since_hidesOnlyEarlierTrims() throws IOException {
        appendAndDelete("cart-old");
        long start = nextMillis();
        appendAndDelete("cart-new");

        assertCatchesUp("STREAMPREFIX cart- SINCE " + start, "cart-new");
        assertCatchesUp("STREAMPREFIX cart- COMPLETE SINCE " + start, "cart-new");
        assertCatchesUp("STREAMPREFIX cart- COMPLETE STREAMS SINCE " + start, "cart-new");
        assertCatchesUp("STREAMPREFIX cart-");
        assertThat(follow("COMPLETE HISTORY SINCE " + start).error()).contains("'cart-old'");
        assertThat(follow("COMPLETE").error()).contains("'cart-old'");
    }

    @ParameterizedTest
    @ValueSource(strings = {"NAMES 1 E", "STREAMPREFIX cart- STREAMPREFIX other-"})
    void manyHoles_arePassedUpToTheFirstGap(String filter) throws IOException {
        List<String> kept = new ArrayList<>();
        for (int i = 0; i < 70; i++) {
            call("EMAPPEND {t} old-%d Old cart-%d E".formatted(i % 2, i));
            kept.add("cart-" + i);
        }
        call("ETRIM old-0 ALL PARTITION_KEY {t}");
        call("ETRIM old-1 ALL PARTITION_KEY {t}");
        appendAndDelete("cart-gone");
        call("EAPPEND cart-last E");

        Outcome failed = follow(filter + " COMPLETE");

        assertThat(failed.streams()).isEqualTo(kept);
        assertThat(failed.error()).startsWith("EXPIRED events of stream 'cart-gone' have expired");
        kept.add("cart-last");
        assertThat(follow(filter + " COMPLETE " + failed.advice()))
                .isEqualTo(new Outcome(kept, ""));
    }

    @Test
    void acceptance_coversNoLaterGap() throws IOException {
        appendAndDelete("cart-1");
        String advice = follow("COMPLETE").advice();
        nextMillis();
        appendAndDelete("cart-2");

        assertThat(follow("COMPLETE " + advice).error()).contains("'cart-2'");
        assertCatchesUp("NAMES 1 E COMPLETE ALLOWEXPIRED ALL");
    }

    @Test
    void erasedEvent_isAGapOnlyForTheHistory() throws IOException {
        call("EAPPEND a E");
        call("EAPPEND b E secret");
        call("EAPPEND c E");
        call("EERASE b - +");

        Outcome failed = follow("NAMES 1 E COMPLETE HISTORY");

        assertThat(failed.streams()).containsExactly("a");
        assertThat(failed.error()).contains("version 0 of stream 'b', was erased");
        assertCatchesUp("NAMES 2 E $erased COMPLETE HISTORY " + failed.advice(), "a", "b", "c");
        assertCatchesUp("NAMES 1 E COMPLETE STREAMS", "a", "c");
    }

    @Test
    void partitionKey_limitsOnlyTheCheck() throws IOException {
        appendAndDelete("cart-{a}");
        call("EAPPEND cart-{c} E");

        assertCatchesUp("NAMES 1 E COMPLETE PARTITION_KEY {b}", "cart-{c}");
        assertThat(follow("COMPLETE PARTITION_KEY {a}").error()).contains("'cart-{a}'");
    }

    @Test
    void trimOfAnUnreadableStream_isNoGap() throws IOException {
        appendAndDelete("theirs-1");
        call("EAPPEND mine-1 E");
        call("ACL SETUSER tenant on nopass +@all %R~mine-*");

        try (RespClient tenant = connect()) {
            tenant.call("AUTH", "tenant", "any");
            String id = subscribe(tenant, "EPSUB * FROM 0 WITH CAUGHTUP COMPLETE");
            assertThat(read(tenant, id)).isEqualTo(new Outcome(List.of("mine-1"), ""));
        }
    }

    @Test
    void startByTime_doesNotSkipAGap() throws IOException {
        long start = nextMillis();
        appendAndDelete("cart-1");
        String command = "EPSUB * FROM TIME " + start + " WITH CAUGHTUP NAMES 1 E COMPLETE";

        assertThat(run(command).error()).contains("'cart-1'");
        assertThat(run(command + " SINCE " + start).streams()).containsExactly("cart-1");
    }

    @Test
    void severalPrefixes_selectNoInternalStreamThatTheyDoNotName() throws IOException {
        call("EAPPEND a-1 E");
        call("EAPPEND b-1 E");
        call("EAPPEND c-1 E");
        call("XGROUP CREATE a-1 g 0");

        assertCatchesUp(
                "STREAMPREFIX c- STREAMPREFIX a- STREAMPREFIX $p STREAMPREFIX $deadline-",
                "a-1",
                "c-1");
    }

    @Test
    @SystemTest
    void compactedLaterTrim_isAGap() throws Exception {
        stop();
        start(ONE_PARTITION.withEraseDelayMillis(0));
        long start = nextMillis();
        call("EAPPEND cart-1 E");
        appendAndDelete("cart-2");
        RealCluster.await(
                "the trim is compacted",
                () -> server.node().storeStatus().eraseStatus().waiting() == 0);

        Outcome failed = follow("COMPLETE SINCE " + start);

        assertThat(failed.streams()).containsExactly("cart-1");
        assertThat(failed.error()).contains("'cart-2'");
    }

    @Test
    @SystemTest
    void nodeWithoutAReplica_deliversAndChecksAlike(@TempDir Path home) throws Exception {
        try (RealCluster cluster = new RealCluster(home, 2, 1)) {
            cluster.startAll();
            for (int node = 0; node < 2; node++) {
                client.close();
                client = withPushes(cluster.connect(node));
                if (node == 0) {
                    RealCluster.awaitValue(
                            "all nodes have confirmed their protocol",
                            () ->
                                    call("EFEED SINCE FIRST DRYRUN")
                                            .get("token")
                                            .text()
                                            .contains("@"),
                            true);
                    appendAndDelete("other-{a}");
                    call("EAPPEND cart-1{a} E");
                    appendAndDelete("cart-2{a}");
                    call("EAPPEND other-{a} E");
                }
                String command = "EPSUB * FROM 0 WITH CAUGHTUP STREAMPREFIX cart- COMPLETE";

                assertThat(run(cluster.connect(node), command + " SINCE 0"))
                        .isEqualTo(new Outcome(List.of("cart-1{a}", "cart-2{a}"), ""));
                Outcome failed = run(cluster.connect(node), command);
                assertThat(failed.streams()).containsExactly("cart-1{a}");
                assertThat(failed.error()).contains("'cart-2{a}'");
            }
        }
    }

    @Test
    void group_receivesTheEventsOfTrimsAfterItsStart() throws IOException {
        String group = "STREAMPREFIX cart- STREAMPREFIX order- GROUP g";
        appendAndDelete("cart-old");
        nextMillis();
        assertCatchesUp(group);
        appendAndDelete("cart-new");
        call("EAPPEND order-1 E");

        assertCatchesUp(group, "cart-new", "order-1");
    }

    @Test
    void group_storesTheAcknowledgementsBeforeAGap() throws IOException {
        String group = "NAMES 1 E GROUP g";
        assertCatchesUp(group);
        call("EAPPEND before E");
        hide("cart-1", call("EAPPEND cart-1 E"));
        call("EAPPEND after E");

        Outcome failed = follow(group);

        assertThat(failed.streams()).containsExactly("before");
        assertThat(failed.error()).startsWith("EXPIRED ");
        assertCatchesUp(group + " " + failed.advice(), "after");
    }

    @Test
    @SystemTest
    void memberThatEndsAtAGap_failsNoDelivery() throws IOException {
        call("EGROUP g MAXDELIVERIES 2");
        String command = "EPSUB * FROM 0 WITH CAUGHTUP NAMES 1 E GROUP g";
        assertThat(run(command).error()).isEmpty();
        call("EAPPEND before E");
        hide("cart-1", call("EAPPEND cart-1 E"));

        for (int attempt = 0; attempt < 3; attempt++) {
            try (RespClient member = connect()) {
                subscribe(member, command);
                assertThat(next(member, "message").get(3).get("stream_id").text())
                        .isEqualTo("before");
                assertThat(next(member, "error").get(2).text()).startsWith("EXPIRED ");
            }
        }

        assertThat(run(command + " ALLOWEXPIRED ALL").streams()).containsExactly("before");
    }

    @Test
    @SystemTest
    void retry_deliversADeletedEvent_andFailsOnceItIsGone() throws IOException {
        try (RespClient member = connect()) {
            String id = subscribe(member, "EPSUB * FROM 0 WITH NAMES 1 E GROUP g");
            RespReply appended = call("EAPPEND cart-1 E");
            next(member, "message");
            call("ETRIM cart-1 ALL FORCE");
            call("EACK " + id + " 0 REJECT busy DELAY 0");
            assertThat(next(member, "message").get(3).get("stream_id").text()).isEqualTo("cart-1");

            call("EACK " + id + " 1 REJECT busy DELAY 300");
            hide("cart-1", appended);

            assertThat(next(member, "error").get(2).text()).contains("EXPIRED", "'cart-1'");
        }
    }

    private void assertCatchesUp(String options, String... streams) throws IOException {
        assertThat(follow(options)).isEqualTo(new Outcome(List.of(streams), ""));
    }

    private Outcome follow(String options) throws IOException {
        return run("EPSUB * FROM 0 WINDOW 7 WITH CAUGHTUP " + options);
    }

    private Outcome run(String command) throws IOException {
        return run(server.connect(), command);
    }

    private Outcome run(RespClient connection, String command) throws IOException {
        try (RespClient subscriber = withPushes(connection)) {
            String id = subscribe(subscriber, command);
            Outcome outcome = read(subscriber, id);
            client.call("EUNSUB", id);
            return outcome;
        }
    }

    /** Acknowledges each event, until the subscription has caught up or failed. */
    private Outcome read(RespClient subscriber, String id) throws IOException {
        List<String> streams = new ArrayList<>();
        while (true) {
            List<RespReply> push = next(subscriber, "message", "caughtup", "error");
            if (!push.getFirst().text().equals("message")) {
                boolean isError = push.getFirst().text().equals("error");
                return new Outcome(streams, isError ? push.get(2).text() : "");
            }
            streams.add(push.get(3).get("stream_id").text());
            client.call("EACK", id, push.get(2).text());
        }
    }

    private static List<RespReply> next(RespClient subscriber, String... kinds) throws IOException {
        while (true) {
            List<RespReply> push = RespReply.read(subscriber).elements();
            if (List.of(kinds).contains(push.getFirst().text())) {
                return push;
            }
        }
    }

    private static String subscribe(RespClient subscriber, String command) throws IOException {
        return call(subscriber, command).text();
    }

    private void appendAndDelete(String stream) throws IOException {
        call("EAPPEND " + stream + " E");
        call("ETRIM " + stream + " ALL FORCE");
    }

    /** Expires an event as a node of 0.11.0 does, which hides it from all consumers. */
    private void hide(String stream, RespReply appended) {
        long sequence = appended.get("partition_sequence").number();
        server.appendUnchecked(
                "$erased",
                SystemStreams.keyOfOrders(0),
                "PrefixExpired",
                "{\"prefix\":\"%s\",\"except\":[],\"first_sequence\":%d,\"last_sequence\":%d}"
                        .formatted(stream, sequence, sequence));
    }

    /** Returns a time that is later than all earlier commands, and not in the future. */
    private static long nextMillis() {
        long next = System.currentTimeMillis() + 1;
        while (System.currentTimeMillis() < next) {
            Thread.onSpinWait();
        }
        return next;
    }

    private RespClient connect() throws IOException {
        return withPushes(server.connect());
    }

    private static RespClient withPushes(RespClient connection) throws IOException {
        connection.call("HELLO", "3");
        return connection;
    }

    private RespReply call(String command) throws IOException {
        return call(client, command);
    }

    private static RespReply call(RespClient caller, String command) throws IOException {
        RespReply reply = RespReply.parse(caller.call(command.split(" ")));
        assertThat(reply.isError()).as("%s: %s", command, reply).isFalse();
        return reply;
    }
}
