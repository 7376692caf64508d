package io.sierra.server.commands.feed;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import io.sierra.protocol.consumer.FeedToken;
import io.sierra.protocol.id.StreamId;
import io.sierra.server.commands.feed.FeedClient.Page;
import io.sierra.server.testing.RealCluster;
import io.sierra.server.testing.RealServer;
import io.sierra.server.testing.RespClient;
import io.sierra.server.testing.RespReply;
import io.sierra.storage.StoreOptions;
import io.sierra.testing.IntegrationTest;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.Timeout.ThreadMode;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests EFEED against a single node. */
@Timeout(value = 60, threadMode = ThreadMode.SEPARATE_THREAD)
@IntegrationTest
final class FeedCommandTest {
    private static final long FUTURE_MILLIS = 4_000_000_000_000L;
    private static final int PAGE_BYTES = 64 << 10;

    private RealServer server;
    private FeedClient client;

    @BeforeEach
    void start(@TempDir Path directory) throws IOException {
        StoreOptions store =
                StoreOptions.defaults().withPartitioning(32, 1).withSegmentSizeBytes(8 << 20);
        server = RealServer.with(store, directory, settings -> settings.pageBytes = PAGE_BYTES);
        client = new FeedClient(server.connect());
    }

    @AfterEach
    void stop() throws IOException {
        client.close();
        server.close();
    }

    @Test
    void events_arriveInTheOrderOfTheirAppends_withAnyPageSize() throws IOException {
        List<String> streams = IntStream.range(0, 120).mapToObj(i -> "größe-客户-" + i).toList();
        for (String stream : streams) {
            client.append(stream, "A");
        }

        for (int count : new int[] {1, 7, 1000}) {
            assertThat(client.drain("", "COUNT", count).streams()).isEqualTo(streams);
        }
        Page first = client.poll("", "COUNT", 119);
        assertThat(first.isCaughtUp()).isFalse();
        assertThat(client.poll(first.token(), "COUNT", 1).isCaughtUp()).isTrue();
    }

    @Test
    void reply_isAMapWithTheEventsOfEget_inBothProtocols() throws IOException {
        String id = client.run("EAPPEND", "a", "A", "{}").get("event_id").text();

        RespReply page = client.run("EFEED");
        assertThat(page.map()).containsOnlyKeys("events", "token", "caught_up", "expired");
        assertThat(page.events()).containsExactly(client.run("EGET", id));
        assertThat(page.get("caught_up").bool()).isTrue();
        client.run("HELLO", 2);
        List<RespReply> flat = client.run("EFEED", "FROM", "START").elements();
        assertThat(flat.get(1).elements()).containsExactly(client.run("EGET", id));
        assertThat(flat.subList(2, 8))
                .extracting(RespReply::text)
                .containsExactly(
                        "token", page.get("token").text(), "caught_up", "1", "expired", "0");
    }

    @Test
    void json_embedsDocuments_andStreamsLargeValues() throws IOException {
        String large = "ü\n".repeat(700_000);
        client.run("EAPPEND", "a", "A", "{\"n\":1}");
        client.run("EAPPEND", "b", "B", large);
        client.run("EAPPEND", "c", "C", "plain");

        List<JsonNode> events = client.drain("").events();

        assertThat(events.get(0).at("/payload/n").intValue()).isEqualTo(1);
        assertThat(events.get(1).get("payload").asText()).isEqualTo(large);
        assertThat(events.get(2).get("payload_encoding").asText()).isEqualTo("text");
        String token = client.run("EFEED").get("token").text();
        assertThat(client.run("EFEED", "AFTER", token).events())
                .singleElement()
                .extracting(event -> RespClient.textOf(event.get("payload").text()))
                .isEqualTo(large);
    }

    @Test
    void json_doesNotEmbedValuesThatParsersReject() throws IOException {
        List<String> payloads =
                List.of(
                        "\"\\ud83d\"",
                        "\"\\ud83d\\u0041\"",
                        "\"\\ude00\"",
                        "9".repeat(5_000),
                        "[".repeat(61) + "]".repeat(61));
        for (String payload : payloads) {
            client.run("EAPPEND", "a", "A", payload);
        }
        client.run("EAPPEND", "a", "A", "[\"\\ud83d\\ude00\", 1.7e308]");

        List<JsonNode> events = client.poll("").events();

        assertThat(events.subList(0, 5))
                .extracting(event -> event.get("payload").textValue())
                .isEqualTo(payloads);
        assertThat(events.getLast().at("/payload/0").textValue()).isEqualTo("😀");
    }

    @Test
    void from_appliesOnlyWithoutAToken() throws IOException {
        client.run("EAPPEND", "a", "Old", "TIMESTAMP", 1_000);
        client.run("EAPPEND", "b", "Newer", "TIMESTAMP", 2_000);

        assertThat(client.poll("", "FROM", "TIME", "1970-01-01T00:00:02Z").names())
                .containsExactly("Newer");
        Page latest = client.poll("", "FROM", "LATEST");
        assertThat(latest.events()).isEmpty();
        assertThat(latest.token()).isEqualTo(client.poll("").token());
        client.append("a", "New");
        assertThat(client.poll(latest.token(), "FROM", "LATEST").names()).containsExactly("New");
    }

    @Test
    void transaction_isSplitOnlyIfItAloneExceedsThePage() throws IOException {
        client.append("a", "A");
        appendTransaction("b", 3);
        appendTransaction("c", 5);

        List<Integer> sizes = new ArrayList<>();
        String token = "";
        for (int i = 0; i < 4; i++) {
            Page page = client.poll(token, "COUNT", 3);
            sizes.add(page.events().size());
            token = page.token();
        }

        assertThat(sizes).containsExactly(1, 3, 3, 2);
    }

    @Test
    void page_isLimitedByItsSize() throws IOException {
        for (int i = 0; i < 5; i++) {
            client.run("EAPPEND", "s" + i, "A", "x".repeat(PAGE_BYTES / 3));
        }

        assertThat(client.poll("").streams()).containsExactly("s0", "s1");
    }

    @Test
    void jsonPage_isLimitedByItsSizeWithEscapes() throws IOException {
        for (int i = 0; i < 20; i++) {
            client.run("EAPPEND", "s" + i, "A", "PAYLOAD", "\0".repeat(PAGE_BYTES / 32));
        }

        assertThat(client.run("EFEED").events()).hasSize(20);
        assertThat(client.run("EFEED", "FORMAT", "JSON").text().length())
                .isBetween(PAGE_BYTES / 2, PAGE_BYTES);
        assertThat(client.drain("").events()).hasSize(20);
    }

    @Test
    void eventDatedInTheFuture_doesNotHoldItsPartitionBack() throws IOException {
        client.run("EAPPEND", "guest", "Planned", "TIMESTAMP", FUTURE_MILLIS);
        client.append("guest", "Registered");
        client.append("booking", "Booked");

        for (int count : new int[] {1, 10}) {
            assertThat(client.drain("", "COUNT", count).names())
                    .containsExactly("Planned", "Registered", "Booked");
        }
    }

    @Test
    void searchForAServerTime_readsOnlyAFewMegabytes() throws IOException {
        String large = "x".repeat(1 << 20);
        for (int i = 0; i < 6; i++) {
            client.run("EAPPEND", "guest", "Planned", "TIMESTAMP", FUTURE_MILLIS, "PAYLOAD", large);
        }
        client.append("guest", "Registered");
        client.append("booking", "Booked");

        Page first = client.poll("", "COUNT", 1);
        assertThat(first.names()).containsExactly("Booked");
        assertThat(client.drain(first.token()).names()).hasSize(7).endsWith("Registered");
    }

    @Test
    void eventDatedInThePast_doesNotPullItsTransactionForward() throws IOException {
        client.append("guest", "Registered");
        client.run("MULTI");
        client.run("EAPPEND", "booking", "Requested", "TIMESTAMP", 1_000);
        client.run("EAPPEND", "booking", "Booked");
        client.run("EXEC");

        assertThat(client.poll("").names()).containsExactly("Registered", "Requested", "Booked");
    }

    @Test
    void filter_selectsEvents_andIsPartOfTheToken() throws IOException {
        client.append("order-1", "Placed", "Paid", "Sent");
        client.append("user-1", "Paid");

        Page page = client.poll("", "STREAMPREFIX", "order-", "NAMES", 2, "Sent", "Paid");

        assertThat(page.names()).containsExactly("Paid", "Sent");
        assertThat(
                        client.poll(
                                        page.token(),
                                        "NAMES",
                                        2,
                                        "Paid",
                                        "Sent",
                                        "STREAMPREFIX",
                                        "order-")
                                .events())
                .isEmpty();
        assertThat(client.error("EFEED", "AFTER", page.token()))
                .startsWith("INVALIDARG")
                .contains("another filter");
    }

    @Test
    void manySkippedEvents_endAPageEarly_butNotABlockingPoll() throws IOException {
        for (int i = 0; i < 11; i++) {
            appendTransaction("noise", 1_000);
        }
        client.append("wanted", "Found"); // without a category, so no index helps

        Page first = client.poll("", "STREAMPREFIX", "wanted");

        assertThat(first.events()).isEmpty();
        assertThat(first.isCaughtUp()).isFalse();
        assertThat(client.poll(first.token(), "STREAMPREFIX", "wanted").names())
                .containsExactly("Found");
        assertThat(client.poll("", "STREAMPREFIX", "wanted", "BLOCK", 0).names())
                .containsExactly("Found");
    }

    @Test
    void systemStreams_areLeftOutUnlessThePrefixNamesThem() throws IOException {
        client.append("jobs", "A");
        client.append("jobs~", "Snapshot");
        client.append("$mine", "A");
        client.append("$processor-p", "ProcessorChanged");
        client.run("XGROUP", "CREATE", "jobs", "workers", "0");
        client.run("ACL", "SETUSER", "reader");
        client.run("ERETAIN", "logs-*", "EVENTS", 5);
        client.run("EERASE", "$mine", "-", "+");

        assertThat(client.drain("").streams()).containsExactly("jobs", "jobs~", "$mine", "$erased");
        assertThat(client.drain("", "STREAMPREFIX", "$").streams())
                .containsExactly("$mine", "$erased");
        for (String stream : List.of("$pending-jobs", "$processor-p", "$users", "$retention")) {
            assertThat(client.drain("", "STREAMPREFIX", stream).streams()).containsOnly(stream);
        }
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "PING",
                "EERASE hr-1 - +",
                "ETRIM hr-1 ALL",
                "ACL SETUSER clerk resetkeys ~shop-* ~other",
                "AUTH shop secret",
                "HELLO 2"
            })
    void preparedPage_reflectsWhatWasAcknowledgedBeforeItsRequest(String change)
            throws IOException {
        for (int i = 0; i < 10; i++) {
            client.append("shop-1", "A");
            client.append("hr-1", "A");
        }
        client.run("ACL", "SETUSER", "shop", "on", ">secret", "~shop-*", "+@all");
        client.run("ACL", "SETUSER", "clerk", "on", ">secret", "~shop-*", "~hr-*", "+@all");
        try (FeedClient replaying = new FeedClient(server.connect());
                FeedClient fresh = new FeedClient(server.connect())) {
            replaying.run("AUTH", "clerk", "secret");
            fresh.run("AUTH", "clerk", "secret");
            String token = "";
            for (int page = 0; page < 3; page++) {
                token = replaying.run("EFEED", "AFTER", token, "COUNT", 4).get("token").text();
            }
            for (FeedClient sender :
                    change.matches("(AUTH|HELLO).*")
                            ? List.of(replaying, fresh)
                            : List.of(client)) {
                sender.run((Object[]) change.split(" "));
            }

            assertThat(replaying.run("EFEED", "AFTER", token, "COUNT", 4))
                    .isEqualTo(fresh.run("EFEED", "AFTER", token, "COUNT", 4));
        }
    }

    @Test
    void permissions_hideStreams() throws IOException {
        client.append("shop-1", "A");
        client.append("hr-1", "A");
        client.run("ACL", "SETUSER", "shop", "on", ">secret", "~shop-*", "+@read");
        client.run("AUTH", "shop", "secret");

        assertThat(client.drain("").streams()).containsExactly("shop-1");
        assertThat(client.drain("", "STREAMPREFIX", "$users").events()).isEmpty();
    }

    @Test
    void fromLatest_withAnEmptyAfter_returnsItsTokenAtOnce() throws IOException {
        client.append("s", "Old");
        Page first = client.poll("", "FROM", "LATEST", "BLOCK", 0);
        client.append("s", "New");

        assertThat(first.events()).isEmpty();
        assertThat(client.poll(first.token(), "FROM", "LATEST").names()).containsExactly("New");
        long start = System.nanoTime();
        client.run("EFEED", "FROM", "LATEST", "BLOCK", 100);
        assertThat(System.nanoTime() - start).as("without AFTER").isGreaterThan(90_000_000);
    }

    @Test
    void higherFilterVersion_keepsThePosition() throws IOException {
        client.append("s", "B", "A");
        String token = client.poll("", "NAMES", 1, "A").token();
        client.append("s", "A", "B");

        Page page = client.poll(token, "NAMES", 2, "A", "B", "FILTERVERSION", 1);

        assertThat(page.names()).containsExactly("A", "B");
        assertThat(client.poll(page.token(), "NAMES", 2, "A", "B").events()).isEmpty();
        assertThat(client.error("EFEED", "AFTER", page.token(), "FILTERVERSION", 1))
                .endsWith("FILTERVERSION above 1");
        assertThat(client.error("EFEED", "FILTERVERSION", 0)).contains("FILTERVERSION must be");
    }

    @Test
    void erasures_addsOnlyTheTombstonesOfThePrefix() throws IOException {
        for (String stream : List.of("ü-1", "other")) {
            client.append(stream, "A");
            client.run("EERASE", stream, "-", "+");
            client.run("ETRIM", stream, "ALL");
        }
        client.run("ACL", "SETUSER", "tenant", "on", ">pw", "+@all", "%R~ü-*");
        client.run("AUTH", "tenant", "pw");

        Page page = client.drain("", "STREAMPREFIX", "ü-", "NAMES", 1, "A", "ERASURES");

        assertThat(page.names()).containsExactly("StreamErased", "StreamTrimmed");
        assertThat(client.drain("", "STREAMPREFIX", "ü-").events()).isEmpty();
        assertThat(
                        client.error(
                                "EFEED",
                                "AFTER",
                                page.token(),
                                "STREAMPREFIX",
                                "ü-",
                                "NAMES",
                                1,
                                "A"))
                .contains("another filter");
        assertThat(client.error("EFEED", "STREAMPREFIX", "o", "ERASURES")).startsWith("NOPERM");
        assertThat(client.error("EFEED", "ERASURES")).contains("needs STREAMPREFIX");
    }

    @Test
    void expired_ignoresBookkeeping_butNotApplicationEventsAmongIt() throws IOException {
        Object key = StreamId.of("$group-g").defaultPartitionKey();
        for (int i = 0; i < 3; i++) {
            client.run("EGROUP", "g", "MAXDELIVERIES", 2);
            client.run("EAPPEND", "s", "E", "PARTITION_KEY", key);
        }
        client.run("ETRIM", "$group-g", "KEEP", 1);
        assertThat(client.drain("").names()).contains("StreamTrimmed");
        assertThat(client.drain("").isExpired()).isFalse();
        assertThat(client.drain("", "FROM", "TIME", "1970-01-01T00:00:00.001Z").isExpired())
                .isFalse();

        client.run("ETRIM", "s", "KEEP", 2, "PARTITION_KEY", key);

        assertThat(client.drain("").isExpired()).isTrue();
    }

    @Test
    void expired_isSetByAStartTime_onlyIfAnExpiredEventIsNotEarlier() throws IOException {
        for (int time : List.of(1000, 2000, 3000)) {
            client.run("EAPPEND", "s", "E", "TIMESTAMP", time);
        }
        client.run("ETRIM", "s", "KEEP", 1);

        assertThat(client.poll("", "FROM", "TIME", "1970-01-01T00:00:02Z").isExpired()).isTrue();
        assertThat(client.poll("", "FROM", "TIME", "1970-01-01T00:00:02.001Z").isExpired())
                .isFalse();
    }

    @Test
    void expired_isSetOnlyOnThePageThatSkips_evenOutsideTheFilter() throws IOException {
        client.append("order-1", "Placed");
        client.append("log", "A", "B");
        client.append("order-1", "Paid");
        Page first = client.poll("", "STREAMPREFIX", "order-", "COUNT", 1);
        client.append("log", "C", "D");
        client.run("ETRIM", "log", "BEFORE", 3);

        Page second = client.poll(first.token(), "STREAMPREFIX", "order-");

        assertThat(first.isExpired()).isFalse();
        assertThat(second.isExpired()).isTrue();
        assertThat(client.poll(second.token(), "STREAMPREFIX", "order-").isExpired()).isFalse();
    }

    @Test
    void trimAndErasureOfTheLastPassedEvent_areNoDivergence() throws IOException {
        client.append("a", "A");
        client.append("b", "B");
        String token = client.poll("").token();
        client.run("ETRIM", "a", "ALL");
        client.run("EERASE", "b", "-", "+");

        try (FeedClient other = new FeedClient(server.connect())) {
            Page page = other.poll(token);

            assertThat(page.streams()).containsExactly("$erased", "$erased");
            assertThat(page.isExpired()).isFalse();
        }
    }

    @Test
    void tokenOfAnotherStore_hasDiverged_evenIfThisStoreIsLonger() throws IOException {
        String token;
        try (RealServer otherStore = new RealServer();
                FeedClient other = new FeedClient(otherStore.connect())) {
            other.append("a", "A", "B");
            token = other.poll("").token();
        }

        assertThat(client.error("EFEED", "AFTER", token))
                .startsWith("DIVERGED")
                .contains("ends before sequence 0", "empty token");
        client.append("a", "A", "B", "C");
        assertThat(client.error("EFEED", "AFTER", token)).startsWith("DIVERGED sequence 1 ");
        String narrow =
                FeedToken.atStart(FeedToken.filterHashOf(List.of(), new byte[0]), 8).encode();
        assertThat(client.error("EFEED", "AFTER", narrow))
                .startsWith("DIVERGED")
                .contains("8 partitions");
    }

    @Test
    void blockedPoll_waitsForAMatchingEvent() throws Exception {
        try (FeedClient waiting = new FeedClient(server.connect())) {
            waiting.sendPoll("", "BLOCK", 0, "NAMES", 1, "Paid");
            awaitBlockedClients(1);
            client.append("a", "Placed", "Paid");

            assertThat(FeedClient.pageOf(waiting.receive()).names()).containsExactly("Paid");
        }
    }

    @Test
    void timeout_returnsAnEmptyPageWhoseTokenPassesSkippedEvents() throws IOException {
        client.append("a", "Placed");

        Page page = client.poll("", "BLOCK", 1, "NAMES", 1, "Paid");

        assertThat(page.events()).isEmpty();
        assertThat(page.isCaughtUp()).isTrue();
        assertThat(LongStream.of(FeedToken.decode(page.token().getBytes(UTF_8)).next()).sum())
                .isEqualTo(1);
    }

    @Test
    void blockedPoll_endsWithItsConnectionOrTheServer() throws Exception {
        try (FeedClient leaving = new FeedClient(server.connect())) {
            leaving.sendPoll("", "BLOCK", 0);
            awaitBlockedClients(1);
        }
        awaitBlockedClients(0);

        try (FeedClient staying = new FeedClient(server.connect())) {
            staying.sendPoll("", "BLOCK", 0);
            awaitBlockedClients(1);
            server.shutDown();
            assertThat(staying.receive().text()).startsWith("ACTORSTOPPED");
        }
    }

    @Test
    void invalidArguments_areNamed() throws IOException {
        assertThat(client.error("EFEED", "AFTER", "größe")).contains("token after AFTER");
        assertThat(client.error("EFEED", "AFTER")).contains("a token or an empty string");
        assertThat(client.error("EFEED", "FROM", 5)).contains("START, LATEST or TIME");
        assertThat(client.error("EFEED", "FORMAT", "XML")).contains("JSON after FORMAT");
        assertThat(client.error("EFEED", "AFTER", "", "AFTER", "")).contains("AFTER");
        assertThat(client.error("EFEED", "COUNT", 0)).startsWith("INVALIDARG");
        client.run("MULTI");
        assertThat(client.error("EFEED")).contains("not allowed inside a transaction");
    }

    private void appendTransaction(String stream, int events) throws IOException {
        client.send("MULTI");
        for (int i = 0; i < events; i++) {
            client.send("EAPPEND", stream, "T");
        }
        for (int i = 0; i <= events; i++) {
            client.receive();
        }
        client.run("EXEC");
    }

    private void awaitBlockedClients(int count) throws InterruptedException {
        RealCluster.await(
                count + " clients are blocked",
                () -> {
                    try {
                        return client.run("INFO", "clients")
                                .text()
                                .contains("blocked_clients:" + count);
                    } catch (IOException e) {
                        throw new UncheckedIOException(e);
                    }
                });
    }
}
