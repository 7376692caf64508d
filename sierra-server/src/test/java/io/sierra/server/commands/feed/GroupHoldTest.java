package io.sierra.server.commands.feed;

import static io.sierra.server.commands.feed.GroupConsumer.awaitMembers;
import static io.sierra.server.commands.feed.GroupConsumer.group;
import static io.sierra.server.commands.feed.GroupConsumer.members;
import static io.sierra.server.commands.feed.GroupRejectionTest.reject;
import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import io.sierra.server.commands.feed.FeedClient.Page;
import io.sierra.server.testing.RealCluster;
import io.sierra.server.testing.RealServer;
import io.sierra.server.testing.RespReply;
import io.sierra.storage.StoreOptions;
import io.sierra.testing.IntegrationTest;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Collections;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.Timeout.ThreadMode;
import org.junit.jupiter.api.io.TempDir;

/** Tests EFEED with HOLD, and EGROUP INFO, against a server with two partitions. */
@Timeout(value = 120, threadMode = ThreadMode.SEPARATE_THREAD)
@IntegrationTest
final class GroupHoldTest {
    /** A key of each partition. */
    private static final List<String> KEYS =
            List.of("00000000-0000-0000-0000-000000000000", "ffffffff-ffff-ffff-ffff-ffffffffffff");

    private final GroupConsumer a = new GroupConsumer("a");
    private final GroupConsumer b = new GroupConsumer("b");
    private int memberTimeoutMillis = 300_000;
    private @TempDir Path directory;
    private RealServer server;
    private FeedClient client;

    @BeforeEach
    void start() throws IOException {
        StoreOptions store =
                StoreOptions.defaults().withPartitioning(2, 1).withSegmentSizeBytes(1 << 20);
        server =
                RealServer.with(
                        store,
                        directory,
                        settings -> settings.memberTimeoutMillis = memberTimeoutMillis);
        client = new FeedClient(server.connect());
    }

    @AfterEach
    void stop() throws IOException {
        client.close();
        server.close();
    }

    /** Appends an event for each name, to the stream that is the name's first letter. */
    private void append(int partitionId, String... names) throws IOException {
        String key = KEYS.get(partitionId);
        for (String name : names) {
            RespReply reply =
                    client.run("EAPPEND", name.substring(0, 1), name, "PARTITION_KEY", key);
            assertThat(reply.get("partition_id").number()).isEqualTo(partitionId);
        }
    }

    private static Object[] hold(List<JsonNode> events, Object... options) {
        Stream<Object> holds =
                events.stream()
                        .flatMap(event ->
                                Stream.of(
                                        "HOLD",
                                        event.get("partition_id").asInt(),
                                        event.get("stream_id").asText()));
        return Stream.concat(holds, Stream.of(options)).toArray();
    }

    private static Object[] releaseAndHold(List<JsonNode> events) {
        return hold(
                events,
                events.stream()
                        .flatMap(event -> Stream.of(reject(event, "", "RELEASE")))
                        .toArray());
    }

    /** Lets {@code a} receive a page and hold all its events. */
    private List<JsonNode> holdNextPage() throws IOException {
        List<JsonNode> events = a.poll(client, "BLOCK", 30_000).events();
        assertThat(a.poll(client, releaseAndHold(events)).events()).isEmpty();
        return events;
    }

    @Test
    void heldStream_waitsWhileOthersContinue_andThenComesFirst() throws IOException {
        append(0, "客0");
        List<JsonNode> held = holdNextPage();
        append(0, "客1", "y0");

        assertThat(a.poll(client, hold(held)).names()).containsExactly("y0");
        Page idle = a.poll(client, hold(held, "BLOCK", 20));
        assertThat(idle.events()).isEmpty();
        assertThat(idle.isCaughtUp()).isTrue();
        assertThat(group(client).map()).doesNotContainKeys("set_aside", "retrying_streams");
        append(0, "y1");
        assertThat(a.poll(client).names()).containsExactly("客0", "客1", "y1");
        assertThat(a.drain(client)).isEmpty();
    }

    @Test
    void revokedPartition_resumesForAHold_andAnotherPartitionMoves() throws Exception {
        append(1, "x0");
        List<JsonNode> held = a.poll(client).events();
        client.run("EGROUP", "g", "EXTEND", "a", 120_000);
        b.poll(client);
        append(1, "y0");

        assertThat(a.poll(client, releaseAndHold(held)).names()).containsExactly("y0");
        awaitMembers(client, "a:1", "b:1");
        append(0, "z0");
        assertThat(b.poll(client, "BLOCK", 30_000).names()).containsExactly("z0");
        assertThat(a.poll(client).names()).containsExactly("x0");
    }

    @Test
    void partition_staysUntilTheRedeliveryIsAcknowledged_despiteLostReplies() throws Exception {
        append(0, "x0");
        append(1, "y0");
        Page first = a.poll(client, "MAXDELIVERIES", 2);
        a.poll(client, releaseAndHold(first.events()));
        b.poll(client);
        a.token = first.token();
        Page empty = a.poll(client, releaseAndHold(first.events()));
        assertThat(empty.events()).isEmpty();
        Object[] holdOfX = {"HOLD", 0, "x"};

        for (int i = 0; i < 2; i++) {
            a.token = empty.token();
            assertThat(a.poll(client, holdOfX).names()).containsExactly("y0");
            assertThat(members(client)).containsExactly("a:2", "b:0");
        }
        a.poll(client, holdOfX);
        awaitMembers(client, "a:1", "b:1");
        assertThat(b.drain(client)).isEmpty();
    }

    @Test
    void heldRetries_returnTogether_andKeepTheirFailures() throws IOException {
        client.run("EGROUP", "g", "MAXDELIVERIES", 2, "BACKOFF", 0);
        append(0, "x0", "y0");
        List<JsonNode> events = a.poll(client).events();
        Object[] failures =
                events.stream().flatMap(event -> Stream.of(reject(event, "down"))).toArray();
        List<JsonNode> first = a.poll(client, failures).events();
        List<JsonNode> second = a.poll(client, releaseAndHold(first)).events();
        assertThat(a.poll(client, hold(first, releaseAndHold(second))).events()).isEmpty();

        assertThat(a.poll(client).names()).containsExactly("x0", "y0");
        assertThat(a.poll(client, failures).events()).isEmpty();
        assertThat(group(client).get("set_aside").elements())
                .hasSize(2)
                .allMatch(each -> each.get("deliveries").number() == 2);
    }

    @Test
    void successOfAHeldRetry_letsTwoRetriesFollow() throws IOException {
        append(0, "v0", "w0", "x0", "y0", "z0");
        a.poll(
                client,
                a.poll(client).events().stream()
                        .flatMap(event -> Stream.of(reject(event, "down", "PARK")))
                        .toArray());
        client.run("EGROUP", "g", "RETRY");
        List<JsonNode> first = a.poll(client, "BLOCK", 30_000).events();
        List<JsonNode> second = a.poll(client, releaseAndHold(first)).events();

        assertThat(
                        a.poll(
                                        client,
                                        hold(
                                                second,
                                                reject(
                                                        second.getFirst(),
                                                        "",
                                                        "RELEASE",
                                                        "COUNT",
                                                        1)))
                                .events())
                .isEqualTo(first);
        assertThat(a.poll(client, hold(second)).events()).hasSize(2);
    }

    @Test
    void eventThatCrashesItsWorker_isParked_withoutTheOtherHeldEvent() throws IOException {
        client.run("EGROUP", "g", "MAXDELIVERIES", 2, "BACKOFF", 0);
        append(0, "x0", "y0");
        holdNextPage();
        a.token = "";
        assertThat(holdNextPage()).hasSize(1);
        a.token = "";

        assertThat(a.drain(client)).containsExactly("y");
        RespReply parked = group(client).get("set_aside").elements().getFirst();
        assertThat(parked.get("stream_id").text()).isEqualTo("x");
        assertThat(parked.get("deliveries").number()).isEqualTo(2);
    }

    @Test
    void holdOfADeletedEvent_endsWithoutARedelivery() throws Exception {
        append(0, "x0");
        append(1, "y0");
        holdNextPage();
        UndeliverableTrim.of(server.node(), "x").withKey(KEYS.getFirst()).all();
        b.poll(client);

        assertThat(a.poll(client, "HOLD", 1, "y").names()).doesNotContain("x0");
        a.poll(client, "HOLD", 1, "y");
        a.poll(client, "HOLD", 1, "y");
        awaitMembers(client, "a:1", "b:1");
    }

    @Test
    void leave_endsTheHolds_andCountsNothing() throws IOException {
        client.run("EGROUP", "g", "MAXDELIVERIES", 2, "BACKOFF", 3_600_000);
        append(0, "x0");
        a.poll(client, hold(holdNextPage(), "LEAVE"));

        assertThat(b.poll(client, "BLOCK", 30_000).names()).containsExactly("x0");
    }

    @Test
    void hold_survivesARestartOfTheServer() throws Exception {
        append(1, "x0");
        List<JsonNode> held = holdNextPage();
        stop();
        start();

        assertThat(b.poll(client).events()).isEmpty();
        assertThat(a.poll(client, hold(held)).events()).isEmpty();
        awaitMembers(client, "a:1", "b:1");
        assertThat(a.poll(client).names()).containsExactly("x0");
    }

    @Test
    void memberThatOnlyExtends_hangs_andItsTimeoutEndsTheHold() throws Exception {
        memberTimeoutMillis = 500;
        stop();
        start();
        append(0, "x0");
        boolean isExtended = false;
        while (!isExtended) { // a slow machine can exceed the timeout at any step
            Page page = a.poll(client, "BLOCK", 30_000);
            a.poll(client, releaseAndHold(page.events()));
            isExtended = client.run("EGROUP", "g", "EXTEND", "a", 120_000).number() == 1;
        }

        RealCluster.awaitValue(
                "the hang",
                () -> group(client).get("members").elements().getFirst().map().containsKey("hang"),
                true);
        assertThat(b.poll(client, "BLOCK", 300).events()).isEmpty();
        client.run("EGROUP", "g", "EXTEND", "a", 0);
        assertThat(b.poll(client, "BLOCK", 30_000).names()).containsExactly("x0");
    }

    @Test
    void invalidHolds_areRejected_andUnknownStreamsAreIgnored() throws IOException {
        assertThat(client.error("EFEED", "HOLD", 0, "x")).contains("HOLD needs GROUP");
        assertThat(client.error(a.command("HOLD", "x"))).contains("partition_id after HOLD");
        assertThat(client.error(a.command("HOLD", 0))).contains("stream_id after HOLD");
        Object[] tooMany =
                Collections.nCopies(1_001, List.of("HOLD", "0", "x")).stream()
                        .flatMap(List::stream)
                        .toArray();
        assertThat(client.error(a.command(tooMany))).contains("at most 1000");
        assertThat(a.poll(client, "HOLD", 0, "x", "HOLD", 99, "x").events()).isEmpty();
    }

    @Test
    void info_returnsTheSettings_andCreatesNoGroup() throws IOException {
        assertThat(client.error("EGROUP", "g", "INFO")).startsWith("NOTFOUND");
        a.poll(client, "FILTERVERSION", 3);
        assertThat(info()).containsExactly(3L, 1L, 0L, 1_000L);

        client.run("EGROUP", "g", "MAXDELIVERIES", 5, "BACKOFF", 20);
        b.poll(client, "FILTERVERSION", 3);
        assertThat(info()).containsExactly(3L, 2L, 5L, 20L);
    }

    private List<Long> info() throws IOException {
        RespReply reply = client.run("EGROUP", "g", "INFO");
        return Stream.of("filter_version", "members", "max_deliveries", "backoff")
                .map(key -> reply.get(key).number())
                .toList();
    }
}
