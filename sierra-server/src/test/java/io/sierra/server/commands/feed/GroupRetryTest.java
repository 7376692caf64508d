package io.sierra.server.commands.feed;

import static io.sierra.server.commands.feed.GroupConsumer.group;
import static java.util.stream.Collectors.counting;
import static java.util.stream.Collectors.groupingBy;
import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import io.sierra.protocol.event.RejectionReasonRecord;
import io.sierra.protocol.id.StreamId;
import io.sierra.server.commands.feed.FeedClient.Page;
import io.sierra.server.testing.RealServer;
import io.sierra.server.testing.RespReply;
import io.sierra.storage.StoreOptions;
import io.sierra.testing.RandomTestSeeds;
import io.sierra.testing.SystemTest;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.Timeout.ThreadMode;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests the delivery, the limit and the storage of many failed streams against a single node. */
@Timeout(value = 120, threadMode = ThreadMode.SEPARATE_THREAD)
@SystemTest
final class GroupRetryTest {
    private static final String KEY = "7e124fe8-fe28-5398-bb95-53973100148f";

    private final GroupConsumer a = new GroupConsumer("a");
    private @TempDir Path directory;
    private RealServer server;
    private FeedClient client;
    private long memoryBytes = 256 << 20;

    @BeforeEach
    void start() throws IOException {
        StoreOptions store =
                StoreOptions.defaults().withPartitioning(2, 1).withSegmentSizeBytes(1 << 20);
        server = RealServer.with(store, directory, settings -> settings.memoryBytes = memoryBytes);
        client = new FeedClient(server.connect());
    }

    @AfterEach
    void stop() throws IOException {
        client.close();
        server.close();
    }

    private void appendStreams(String prefix, int count) throws IOException {
        for (int first = 0; first < count; first += 200) {
            int end = Math.min(count, first + 200);
            for (int i = first; i < end; i++) {
                client.send("EAPPEND", prefix + i, "E");
            }
            for (int i = first; i < end; i++) {
                assertThat(client.receive().isError()).isFalse();
            }
        }
    }

    /** Rejects the events of the streams that start with "bad", and returns the next page. */
    private Page reject(Page page, int count, Object... reasonAndChoice) throws IOException {
        List<Object> words = new ArrayList<>(List.of("COUNT", count));
        for (JsonNode event : page.events()) {
            if (event.get("stream_id").asText().startsWith("bad")) {
                Collections.addAll(
                        words,
                        "REJECT",
                        event.get("partition_id"),
                        event.get("partition_sequence"));
                Collections.addAll(words, reasonAndChoice);
            }
        }
        return a.poll(client, words.toArray());
    }

    private void parkAll() throws IOException {
        Page page = a.poll(client, "COUNT", 200);
        while (!page.events().isEmpty()) {
            page = reject(page, 200, "größe", "PARK");
        }
    }

    private static long retriesIn(Page page) {
        return page.streams().stream().filter(stream -> stream.startsWith("bad")).count();
    }

    @Test
    void retries_growToHalfAPageWhileTheySucceed_andShrinkWhenTheyFail() throws IOException {
        appendStreams("bad", 40);
        Page page = a.poll(client);
        appendStreams("good", 200);
        page = reject(page, 16, "down", "DELAY", 0);

        for (int expected : new int[] {1, 2, 4, 8}) {
            assertThat(retriesIn(page)).isEqualTo(expected);
            assertThat(page.events()).hasSize(16);
            page = a.poll(client, "COUNT", 16);
        }
        assertThat(retriesIn(page)).isEqualTo(8);
        assertThat(retriesIn(reject(page, 16, "down", "DELAY", 0))).isLessThanOrEqualTo(1);
    }

    @Test
    void retriesOfAnIdleMember_startAtOneAndDouble_inEachOutage() throws IOException {
        appendStreams("bad-parked", 1);
        parkAll();
        for (int outage = 0; outage < 2; outage++) {
            appendStreams("bad", 15);
            Page page = reject(a.poll(client), 100, "down", "DELAY", 0);
            for (int expected : new int[] {1, 2, 4, 8}) {
                assertThat(retriesIn(page)).isEqualTo(expected);
                page = a.poll(client);
            }
        }
    }

    @Test
    void firstRetry_overtakesTheStreamsThatKeepFailing() throws IOException {
        appendStreams("bad", 20);
        Page page = a.poll(client);
        for (long retries = 0; retries < 150; retries += retriesIn(page)) {
            page = reject(page, 100, "down", "DELAY", 0);
        }
        client.append("bad-once", "E");
        page = reject(page, 2, "down", "DELAY", 0);
        assertThat(page.streams()).contains("bad-once");

        assertThat(reject(page, 1, "down", "DELAY", 0).streams()).containsExactly("bad-once");
    }

    @Test
    void steadyFlowOfNewFailures_starvesNoLaterRetry() throws IOException {
        client.append("bad-old", "E");
        Page page = reject(a.poll(client), 9, "down", "DELAY", 0);
        List<String> streams = new ArrayList<>();
        for (int i = 0; i < 12; i++) {
            appendStreams("bad" + i + "-", 2);
            page = reject(page, 4, "down", "DELAY", 0);
            if (i > 0) {
                streams.addAll(page.streams());
            }
        }
        assertThat(streams).contains("bad-old");
    }

    @Test
    void newMembership_keepsTheWindow_ifOnlyNewEventsFail() throws IOException {
        appendStreams("bad", 20);
        Page page = a.poll(client);
        client.append("new0", "E");
        page = reject(page, 100, "down", "DELAY", 0);
        for (int version = 1; version <= 3; version++) {
            JsonNode event = page.events().getFirst();
            client.append("new" + version, "E");
            page =
                    a.poll(
                            client,
                            "FILTERVERSION",
                            version,
                            "REJECT",
                            event.get("partition_id"),
                            event.get("partition_sequence"),
                            "bug",
                            "PARK");
            assertThat(retriesIn(page)).isEqualTo(1L << version);
        }
    }

    @Test
    void reasonsOfALargePage_areStoredInSmallTransactions() throws IOException {
        appendStreams("bad", 200);
        parkAll();

        Map<String, Long> sizes =
                client.run("EPSCAN", 0, "-", "+", "COUNT", 1_000).events().stream()
                        .collect(
                                groupingBy(
                                        event -> event.get("transaction_id").text(), counting()));
        assertThat(Collections.max(sizes.values())).isEqualTo(16);
        assertThat(client.run("ESUBS", "GROUP", "g", "COUNT", 1_000).get("set_aside").elements())
                .hasSize(200)
                .allMatch(each -> each.map().containsKey("reason"));
    }

    @ParameterizedTest
    @ValueSource(ints = {0, 1})
    void pagesOfOneEvent_alternateBetweenNewEventsAndRetries(int versionStep) throws IOException {
        appendStreams("bad", 2);
        Page page = a.poll(client);
        appendStreams("good", 9);
        page = reject(page, 1, "down", "DELAY", 0);

        int version = 1;
        for (int expected : new int[] {0, 1, 0, 1, 0}) {
            assertThat(retriesIn(page)).isEqualTo(expected);
            version += versionStep; // starts a new membership, like a poll on another node
            page = a.poll(client, "COUNT", 1, "FILTERVERSION", version);
        }
    }

    @Test
    void manyStreams_arePaged_andSurviveATrimAnErasureAndARestart() throws IOException {
        appendStreams("bad-客户-", 1_500);
        parkAll();
        client.run("EGROUP", "g", "MAXDELIVERIES", 9); // stores a snapshot in several parts
        client.run("EGROUP", "g", "SKIP", "bad-客户-7");
        client.call("EERASE", "$group-g", "-", "+");
        client.run("ETRIM", "$group-g", "KEEP", 1);
        stop();
        start();

        assertThat(group(client).get("set_aside").elements()).hasSize(100);
        assertThat(group(client).get("parked_streams").number()).isEqualTo(1_499);
        RespReply first = client.run("ESUBS", "GROUP", "g", "COUNT", 1_000);
        RespReply second =
                client.run(
                        "ESUBS",
                        "GROUP",
                        "g",
                        "COUNT",
                        1_000,
                        "AFTER",
                        first.get("next").text().getBytes(StandardCharsets.ISO_8859_1));
        assertThat(second.get("next").isNull()).isTrue();
        assertThat(
                        Stream.of(first, second)
                                .flatMap(page -> page.get("set_aside").elements().stream())
                                .map(each -> each.get("stream_id").text())
                                .distinct())
                .hasSize(1_499);
        assertThat(client.run("EGROUP", "g", "RETRY").number()).isEqualTo(1_499);
        assertThat(group(client).get("lag").number()).isGreaterThanOrEqualTo(1_499);
        assertThat(a.drain(client).stream().filter(stream -> stream.startsWith("bad")))
                .hasSize(1_499)
                .doesNotHaveDuplicates();
    }

    @Test
    void retriedStreams_areReported_untilAllTheirEventsAreAcknowledged() throws IOException {
        for (int i = 0; i < 5; i++) {
            client.append("bad-客户", "E");
            client.run("EAPPEND", "bad-keyed", "E", "PARTITION_KEY", KEY);
        }
        parkAll();
        assertWaiting(/* events= */ 0, /* retryingStreams= */ 0);

        client.run("EGROUP", "g", "RETRY");
        assertWaiting(10, 2);

        client.append("bad-客户", "E"); // after the checkpoint
        assertWaiting(11, 2);

        reject(a.poll(client), 1, "down", "DELAY", 60_000);
        assertWaiting(11, 1);

        a.poll(client, "LEAVE");
        assertWaiting(10, 1);

        client.run("EGROUP", "g", "RETRY");
        assertThat(a.drain(client)).hasSize(10);
        a.poll(client, "LEAVE");
        assertWaiting(0, 0);
    }

    private void assertWaiting(int events, int retryingStreams) throws IOException {
        RespReply group = group(client);
        RespReply retrying = group.map().get("retrying_streams");
        assertThat(group.get("lag").number()).isEqualTo(events);
        assertThat(retrying == null ? 0 : retrying.number()).isEqualTo(retryingStreams);
    }

    @Test
    void listings_checkTheirArguments_andHideUnreadableStreams() throws IOException {
        appendStreams("bad", 3);
        parkAll();

        assertThat(client.error("ESUBS", "GROUP", "größe")).startsWith("NOTFOUND");
        assertThat(client.error("ESUBS", "GROUP", "g", "COUNT", 0)).contains("1 to 1000");
        assertThat(client.error("ESUBS", "GROUP", "g", "AFTER", "x")).contains("cursor");
        assertThat(client.run("ESUBS", "GROUPS", "STREAM", "bad2").toString())
                .contains("bad2")
                .doesNotContain("bad1");
        client.run("ACL", "SETUSER", "u", "on", ">secret", "~bad1", "~$group-g", "+@all");
        client.run("AUTH", "u", "secret");
        assertThat(group(client).get("parked_streams").number()).isOne();
        assertThat(client.run("ESUBS", "GROUP", "g", "COUNT", 1).toString())
                .contains("bad1")
                .doesNotContain("bad0", "bad2");
        assertThat(client.error("ESUBS", "GROUP", "other")).startsWith("NOPERM");
    }

    @Test
    void atTheLimit_theGroupAcceptsItsPage_andThenDeliversOnlyRetries() throws IOException {
        memoryBytes = 2 << 20; // for 819 streams
        stop();
        start();
        appendStreams("bad", 1_100);
        parkAll();

        assertThat(group(client).get("parked_streams").number()).isEqualTo(1_000);
        assertThat(group(client).get("pauses").elements().getFirst().get("cause").text())
                .isEqualTo("parked_limit");
        assertThat(a.poll(client).isCaughtUp()).isFalse();
        client.run("EGROUP", "g", "RETRY");
        List<String> streams = new ArrayList<>();
        while (streams.size() < 1_100) {
            streams.addAll(a.poll(client, "COUNT", 100, "BLOCK", 30_000).streams());
        }
        assertThat(streams).doesNotHaveDuplicates();
        assertThat(a.drain(client)).isEmpty();
    }

    @Test
    void endlessRetries_leaveFewRecordsAndReasons_andNoWorkForTheGroup() throws Exception {
        appendStreams("bad", 1);
        Page page = a.poll(client);
        for (int i = 0; i < 200; i++) {
            page = reject(page, 1, "attempt " + i, "DELAY", 0);
        }
        reject(page, 1, "final", "PARK");

        while (client.run("ESCAN", "$group-g", "-", "+", "COUNT", 999).events().size() > 150) {
            Thread.sleep(20);
        }
        assertThat(
                        client.run(
                                        "ESVER",
                                        RejectionReasonRecord.streamOf(StreamId.of("bad0")),
                                        "PARTITION_KEY",
                                        RejectionReasonRecord.keyOf(
                                                page.events()
                                                        .getFirst()
                                                        .get("partition_id")
                                                        .asInt()))
                                .number())
                .isBetween(8L, 15L);
        assertThat(group(client).get("set_aside").elements().getFirst().get("reason").text())
                .isEqualTo("final");
        assertThat(a.drain(client)).isEmpty();
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void streamWithItsOwnKeyAndLargeEvents_continuesWithoutItsFailedEvent(boolean isTrimmed)
            throws IOException {
        for (int i = 0; i < 3; i++) {
            client.run(
                    "EAPPEND",
                    "bad",
                    "E" + i,
                    "PARTITION_KEY",
                    KEY,
                    "PAYLOAD",
                    "x".repeat(600_000));
            appendStreams("good", 9);
        }
        parkAll();

        if (isTrimmed) {
            UndeliverableTrim.of(server.node(), "bad").withKey(KEY).before(1);
        } else {
            client.run("EGROUP", "g", "SKIP", "bad");
        }

        List<String> names = new ArrayList<>();
        while (!names.contains("E2")) {
            names.addAll(a.poll(client, "BLOCK", 30_000).names());
        }
        assertThat(names).filteredOn(name -> name.startsWith("E")).containsExactly("E1", "E2");
    }

    @Test
    void retryThatCrashesItsMember_isIsolatedAndParked() throws IOException {
        client.run("EGROUP", "g", "MAXDELIVERIES", 2, "BACKOFF", 0);
        appendStreams("bad", 3);
        Page page = reject(a.poll(client), 9, "down", "DELAY", 0);
        List<String> handled = new ArrayList<>();
        int crashes = 0;
        while (!page.events().isEmpty()) {
            if (page.streams().contains("bad1")) {
                a.token = "";
                assertThat(++crashes).isLessThanOrEqualTo(3);
            } else {
                handled.addAll(page.streams());
            }
            page = a.poll(client);
        }

        assertThat(handled).containsExactlyInAnyOrder("bad0", "bad2");
        assertThat(group(client).get("parked_streams").number()).isOne();
    }

    @Test
    void cursorWhoseVersionWasReusedAfterALoss_skipsNoEvent() throws IOException {
        int partition = (int) client.run("EAPPEND", "bad", "E0").get("partition_id").number();
        client.append("bad", "E1");
        String state =
                """
                {"names":[],"prefix":"","generation":0,"members":[],"next":[0,0],"owners":[-1,-1],"aside":
                [{"partition":%d,"next":2,"streams":[{"id":"bad","version":5,"sequence":0,"state":"DUE"}]}]}
                """
                        .formatted(partition);
        server.appendUnchecked(
                "$group-g", StreamId.of("$group-g").defaultPartitionKey(), "GroupChanged", state);

        assertThat(a.drain(client)).containsExactly("bad", "bad");
    }

    @Test
    void seededOutage_repeatsNoEvent() throws Exception {
        for (long seed : RandomTestSeeds.from(1, 1).toArray()) {
            try (FeedClient subscriber = new FeedClient(server.connect())) {
                OutageScenario outage = new OutageScenario(List.of(client), subscriber, seed);
                outage.join();
                outage.fail(20);
                outage.recover();
            }
        }
    }
}
