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
import java.util.stream.LongStream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests the options that this server adds to the Rust SierraDB's ESCAN and EPSCAN. */
@IntegrationTest
class ScanOptionsTest extends AbstractServerTest<RealServer> {
    private static final int EVENTS = 30;

    @Override
    protected RealServer newServer() throws IOException {
        return new RealServer();
    }

    @BeforeEach
    void fill() throws IOException {
        for (int i = 0; i < EVENTS; i++) {
            assertThat(call("EAPPEND s E " + i).isError()).isFalse();
        }
    }

    private RespReply call(String command) throws IOException {
        return RespReply.parse(client.call(command.split(" ")));
    }

    private static List<Long> versions(RespReply page) {
        return page.events().stream().map(event -> event.get("stream_version").number()).toList();
    }

    private static List<Long> down(long from, long to) {
        return LongStream.rangeClosed(to, from).boxed().toList().reversed();
    }

    /** Builds equivalent ESCAN and EPSCAN commands for a stream alone in its partition. */
    private List<String> bothOf(String rest) throws IOException {
        long partition = call("EAPPEND other E").get("partition_id").number();
        long own = call("ESCAN s 0 0").events().getFirst().get("partition_id").number();
        assertThat(partition).isNotEqualTo(own);
        return List.of("ESCAN s " + rest, "EPSCAN " + own + " " + rest);
    }

    @ParameterizedTest
    @CsvSource({
        "+ - COUNT 20, 29, 10, true",
        "+ -, 29, 0, false",
        "+ 25, 29, 25, false",
        "9 - COUNT 10, 9, 0, false",
        "9 - COUNT 9, 9, 1, true",
        "20 10 REV, 20, 10, false",
        "20 10 REV COUNT 3, 20, 18, true",
        "100 28 REV, 29, 28, false",
        "0 -, 0, 0, false"
    })
    void reverseScan_returnsNewestFirst(String rest, long first, long last, boolean hasMore)
            throws IOException {
        for (String command : bothOf(rest)) {
            RespReply page = call(command);

            assertThat(versions(page)).as(command).isEqualTo(down(first, last));
            assertThat(page.get("has_more").bool()).as(command).isEqualTo(hasMore);
            assertThat(page.map()).containsOnlyKeys("has_more", "events");
        }
    }

    /** A client that pages past the end of its range gets an empty page, not an error. */
    @ParameterizedTest
    @ValueSource(strings = {"20 10", "10 20 REV", "30 +", "29 30 REV", "+ 30"})
    void rangeWithoutEvents_returnsAnEmptyPage(String rest) throws IOException {
        for (String command : bothOf(rest)) {
            RespReply page = call(command);

            assertThat(page.events()).as(command).isEmpty();
            assertThat(page.get("has_more").bool()).as(command).isFalse();
        }
    }

    @Test
    void preview_truncatesLongValues_andReportsTheirLengths() throws IOException {
        client.call("EAPPEND", "long", "E", "x".repeat(5000), "METADATA", "meta");
        client.call("EAPPEND", "long", "E");

        List<RespReply> events = call("ESCAN long - + PREVIEW 3").events();

        assertThat(events.getFirst().get("payload").text()).isEqualTo("xxx");
        assertThat(events.getFirst().get("payload_bytes").number()).isEqualTo(5000);
        assertThat(events.getFirst().get("metadata").text()).isEqualTo("met");
        assertThat(events.getFirst().get("metadata_bytes").number()).isEqualTo(4);
        assertThat(events.getLast().get("payload").text()).isEmpty();
        assertThat(call("ESCAN long 0 0 PREVIEW 9999").events().getFirst().get("payload").text())
                .hasSize(5000);
        assertThat(client.call("ESCAN", "s", "-", "+", "PREVIEW", "größe"))
                .startsWith("-INVALIDARG unexpected")
                .contains("expected number of bytes after PREVIEW");
    }

    @ParameterizedTest
    @CsvSource({
        "+ 2 COUNT 0 NAMES 1 E",
        "- + FROMTIME 1970-01-01T00:00:01.004Z COUNT 0",
        "0 5 COUNT 0 TOTIME 1970-01-01T00:00:00.005Z"
    })
    void filteredScan_withCountZero_isRejected(String rest) throws IOException {
        RespReply ofPoll = call("EREAD COUNT 0 STREAMS s 0");

        assertThat(ofPoll.isError()).isTrue();
        assertThat(call("ESCAN s " + rest)).isEqualTo(ofPoll);
        assertThat(call("EPSCAN 3 " + rest)).isEqualTo(ofPoll);
    }

    /** The client supplies the timestamps, and they are out of order. */
    @ParameterizedTest
    @CsvSource({
        "- + FROMTIME 1970-01-01T00:00:01.002Z TOTIME 1970-01-01T00:00:01.005Z, 9 6 2, null",
        "+ - FROMTIME 1970-01-01T00:00:01.002Z TOTIME 1970-01-01T00:00:01.005Z, 2 6 9, null",
        "- + FROMTIME 1970-01-01T00:00:01.002Z TOTIME 1970-01-01T00:00:01.005Z COUNT 2, 9 6, 3",
        "+ - FROMTIME 1970-01-01T00:00:01.002Z TOTIME 1970-01-01T00:00:01.005Z COUNT 1, 2, 4",
        "4 - FROMTIME 1970-01-01T00:00:01.002Z TOTIME 1970-01-01T00:00:01.005Z COUNT 9, 6 9, null",
        "3 + FROMTIME 1970-01-01T00:00:01.002Z TOTIME 1970-01-01T00:00:01.005Z, 2, null",
        "- + TOTIME 1970-01-01T00:00:01.001Z, 0, null",
        "- + FROMTIME 2026-12-21, , null"
    })
    void timeRange_filtersEvents(String rest, String payloads, String next) throws IOException {
        String key = "550e8400-e29b-41d4-a716-446655440000";
        for (int i : new int[] {3, 9, 6, 0, 7, 2}) {
            String time = "" + (1000 + i * 7 % 10);
            client.call(
                    "EAPPEND",
                    "t",
                    "E",
                    "PAYLOAD",
                    "" + i,
                    "TIMESTAMP",
                    time,
                    "PARTITION_KEY",
                    key);
        }
        for (String command :
                List.of(
                        "ESCAN t " + rest + " PARTITION_KEY " + key,
                        "EPSCAN " + key + " " + rest)) {
            RespReply page = call(command);

            assertThat(page.events().stream().map(event -> event.get("payload").string()))
                    .as(command)
                    .containsExactlyElementsOf(
                            payloads == null ? List.of() : List.of(payloads.split(" ")));
            assertThat(page.map().keySet()).containsExactly("has_more", "events", "next");
            assertThat(page.get("has_more").bool()).isEqualTo(!next.equals("null"));
            assertThat(page.get("next").isNull() ? "null" : "" + page.get("next").number())
                    .as(command)
                    .isEqualTo(next);
        }
    }

    @ParameterizedTest
    @CsvSource({
        "- + NAMES 2 A C, 0 2 3 5 6, null",
        "- + NAMES 1 B COUNT 1, 1, 2",
        "+ - NAMES 1 A COUNT 2, 6 3, 2",
        "+ 3 NAMES 2 D A, 6 3, null",
        "- + NAMES 1 D, , null"
    })
    void namesOption_filtersEvents(String rest, String versions, String next) throws IOException {
        for (int i = 0; i < 7; i++) {
            client.call("EAPPEND", "named", List.of("A", "B", "C").get(i % 3));
        }
        RespReply page = call("ESCAN named " + rest);

        assertThat(versions(page).stream().map(String::valueOf))
                .containsExactlyElementsOf(
                        versions == null ? List.of() : List.of(versions.split(" ")));
        assertThat(page.get("next").isNull() ? "null" : "" + page.get("next").number())
                .isEqualTo(next);
    }

    /** Uses events so large that the page size limit ends each page. */
    @Test
    void reverseScan_afterAFullPage_resumesAtThePrecedingEvent() throws IOException {
        String payload = "x".repeat(400_000);
        for (int i = 0; i < 7; i++) {
            client.call("EAPPEND", "long", "E", payload);
        }
        List<Long> versions = new ArrayList<>();
        RespReply page = call("ESCAN long + -");
        while (page.get("has_more").bool()) {
            assertThat(page.events()).hasSize(2);
            versions.addAll(versions(page));
            page = call("ESCAN long " + (versions.getLast() - 1) + " -");
        }
        versions.addAll(versions(page));

        assertThat(versions).isEqualTo(down(6, 0));
    }

    @Test
    void reverseScanInATransaction_seesThePreTransactionState() throws IOException {
        client.call("MULTI");
        client.call("EAPPEND", "s", "E");
        client.call("ESCAN", "s", "+", "-", "COUNT", "1");
        RespReply results = call("EXEC");

        assertThat(versions(results.elements().get(1))).containsExactly(EVENTS - 1L);
    }

    @Test
    void reverseScan_skipsEventsHiddenFromTheUser() throws IOException {
        String key = "550e8400-e29b-41d4-a716-446655440000";
        for (int i = 0; i < 5; i++) {
            for (String stream : List.of("order-1", "hidden")) {
                client.call("EAPPEND", stream, "E", "PARTITION_KEY", key);
            }
        }
        client.call("ACL", "SETUSER", "alice", "on", "nopass", "~order-*", "+@all");
        try (RespClient alice = server.connect()) {
            alice.call("AUTH", "alice", "");
            RespReply page = RespReply.parse(alice.call("EPSCAN", key, "+", "-", "COUNT", "3"));
            assertThat(versions(page)).containsExactly(4L, 3L, 2L);
            assertThat(page.get("has_more").bool()).isTrue();
            assertThat(page.events())
                    .allSatisfy(event ->
                            assertThat(event.get("stream_id").string()).isEqualTo("order-1"));
            page =
                    RespReply.parse(
                            alice.call("EPSCAN", key, "-", "+", "NAMES", "1", "E", "COUNT", "2"));
            assertThat(versions(page)).containsExactly(0L, 1L);
            assertThat(page.get("next").number()).isEqualTo(3);
            assertThat(alice.call("ESCAN", "hidden", "+", "-", "PARTITION_KEY", key))
                    .startsWith("-NOPERM");
        }
    }
}
