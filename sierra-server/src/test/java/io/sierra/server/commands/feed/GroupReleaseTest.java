package io.sierra.server.commands.feed;

import static io.sierra.server.commands.feed.GroupConsumer.group;
import static io.sierra.server.commands.feed.GroupRejectionTest.pushed;
import static io.sierra.server.commands.feed.GroupRejectionTest.reject;
import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import io.sierra.server.commands.feed.FeedClient.Page;
import io.sierra.server.testing.RealCluster;
import io.sierra.server.testing.RealServer;
import io.sierra.server.testing.RespReply;
import io.sierra.storage.StoreOptions;
import io.sierra.testing.IntegrationTest;
import io.sierra.testing.RandomTestSeeds;
import io.sierra.testing.SystemTest;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.Timeout.ThreadMode;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** Tests released events, and the delivery limit in a poll, against real servers. */
@Timeout(value = 120, threadMode = ThreadMode.SEPARATE_THREAD)
@IntegrationTest
final class GroupReleaseTest {
    private final GroupConsumer a = new GroupConsumer("a");
    private @TempDir Path directory;
    private RealServer server;
    private FeedClient client;

    @BeforeEach
    void start() throws IOException {
        StoreOptions store =
                StoreOptions.defaults().withPartitioning(1, 1).withSegmentSizeBytes(1 << 20);
        server = RealServer.with(store, directory, _ -> {});
        client = new FeedClient(server.connect());
    }

    @AfterEach
    void stop() throws IOException {
        client.close();
        server.close();
    }

    /** Appends an event for each name, to the stream that is the name's first letter. */
    private void append(String... names) throws IOException {
        for (String name : names) {
            client.append(name.substring(0, 1), name);
        }
    }

    /** Returns the options that release a page from an index on. */
    private static Object[] releaseFrom(Page page, int index, Object... options) {
        Stream<Object> releases =
                page.events().stream()
                        .skip(index)
                        .flatMap(event -> Stream.of(reject(event, "stopping", "RELEASE")));
        return Stream.concat(releases, Stream.of(options)).toArray();
    }

    private void assertNoFailure() throws IOException {
        assertThat(group(client).map())
                .doesNotContainKeys("set_aside", "pauses", "delayed_streams", "retrying_streams");
    }

    @Test
    void release_returnsTheRestOfItsStream_beforeNewEvents() throws IOException {
        append("客0", "x0", "客1", "x1", "客2");
        JsonNode event = a.poll(client).events().get(2);
        append("x2", "客3");

        assertThat(a.poll(client, reject(event, "", "RELEASE")).names())
                .containsExactly("客1", "客2", "x2", "客3");
        assertNoFailure();
        assertThat(a.drain(client)).isEmpty();
    }

    @Test
    void slowMember_receivesFullPagesInTheOriginalOrder() throws IOException {
        List<String> names = new ArrayList<>();
        for (int i = 0; i < 30; i++) {
            names.add("xyz".substring(i % 3, i % 3 + 1) + i);
            append(names.getLast());
        }
        Page page = a.poll(client, "COUNT", 8, "MAXDELIVERIES", 2);

        for (int handled = 0; handled < names.size(); handled += 2) {
            assertThat(page.names())
                    .isEqualTo(names.subList(handled, Math.min(handled + 8, names.size())));
            page = a.poll(client, releaseFrom(page, 2, "COUNT", 8));
        }

        assertThat(page.events()).isEmpty();
        assertNoFailure();
    }

    @Test
    void slowMember_reachesItsRetries() throws IOException {
        append("x0", "y0", "y1", "y2");
        Page page =
                a.poll(
                        client,
                        reject(a.poll(client, "COUNT", 1).events().getFirst(), "down", "DELAY", 0));

        assertThat(a.poll(client, releaseFrom(page, 1)).names()).containsExactly("x0", "y1", "y2");
        RespReply delayed = group(client).get("set_aside").elements().getFirst();
        assertThat(delayed.get("deliveries").number()).isEqualTo(1);
        assertThat(delayed.get("reason").text()).isEqualTo("down");
    }

    @Test
    void releaseWithLeave_survivesARestart_fitsSmallerPages_andStoresNoReason() throws IOException {
        append("x0", "x1", "x2", "x3");
        a.poll(client, releaseFrom(a.poll(client), 1, "LEAVE"));
        stop();
        start();
        append("x4");

        assertNoFailure();
        assertThat(client.run("EPSCAN", 0, "-", "+").toString())
                .contains("x4")
                .doesNotContain("stopping");
        GroupConsumer b = new GroupConsumer("b");
        assertThat(b.poll(client, "COUNT", 2).names()).containsExactly("x1", "x2");
        assertThat(b.poll(client, "COUNT", 2).names()).containsExactly("x3", "x4");
        assertThat(b.drain(client)).isEmpty();
    }

    @Test
    void repeatedRelease_countsNothing() throws IOException {
        append("x0");
        Page page = a.poll(client, "MAXDELIVERIES", 2);

        for (int i = 0; i < 4; i++) {
            a.token = page.token(); // the reply was lost
            assertThat(a.poll(client, releaseFrom(page, 0)).names()).containsExactly("x0");
        }
        assertNoFailure();
    }

    @Test
    void failureOfAReleasedEvent_pausesTheMember() throws IOException {
        client.run("EGROUP", "g", "MAXDELIVERIES", 5, "BACKOFF", 3_600_000);
        append("x0", "y0");
        a.poll(client, releaseFrom(a.poll(client), 0, "COUNT", 1));
        a.token = "";

        assertThat(a.poll(client).events()).isEmpty();
        assertThat(group(client).get("pauses").elements().getFirst().get("stream_id").text())
                .isEqualTo("x");
    }

    @Test
    void releasedEvents_precedeRetriesAfterAFailure() throws IOException {
        append("x0", "y0");
        Page page = a.poll(client);
        Object[] failure = reject(page.events().getFirst(), "down", "DELAY", 0);

        assertThat(a.poll(client, releaseFrom(page, 1, failure)).names())
                .containsExactly("y0", "x0");
    }

    @Test
    void subscriberThatReleasesAndStops_countsNothing() throws Exception {
        client.run("EGROUP", "g", "MAXDELIVERIES", 2, "BACKOFF", 3_600_000);
        append("x0");
        try (FeedClient member = new FeedClient(server.connect())) {
            String id = member.run("EPSUB", "*", "FROM", 0, "WITH", "GROUP", "g").text();
            pushed(member, 1);
            client.run("EACK", id, 0, "REJECT", "", "RELEASE");
            pushed(member, 1);
        }
        GroupConsumer.awaitMembers(client);

        assertNoFailure();
        assertThat(a.poll(client).names()).containsExactly("x0");
    }

    @Test
    void stoppingTheServer_countsNothing() throws IOException {
        client.run("EGROUP", "g", "MAXDELIVERIES", 2, "BACKOFF", 3_600_000);
        append("x0");
        a.poll(client);
        stop();
        start();

        assertNoFailure();
        assertThat(a.poll(client).names()).containsExactly("x0");
    }

    @Test
    void newEventOfAReleasedStream_canBeRejected() throws IOException {
        append("x0", "x1", "x2");
        Page page = a.poll(client, releaseFrom(a.poll(client, "COUNT", 1), 0));

        assertThat(a.poll(client, reject(page.events().get(1), "bad", "PARK")).events()).isEmpty();
        client.run("EGROUP", "g", "RETRY");
        assertThat(a.poll(client, "BLOCK", 30_000).names()).containsExactly("x1");
        assertThat(a.poll(client).names()).containsExactly("x2");
    }

    @Test
    void releaseOfADeletedEvent_continuesItsStream() throws IOException {
        append("x0", "x1");
        Page page = a.poll(client);
        UndeliverableTrim.of(server.node(), "x").before(1);

        assertThat(a.poll(client, releaseFrom(page, 0)).names())
                .containsExactly("x1", "StreamTrimmed");
        assertNoFailure();
    }

    @Test
    void subscriber_receivesAReleasedStreamWhole() throws IOException {
        append("x0", "y0", "x1");
        try (FeedClient member = new FeedClient(server.connect())) {
            String id = member.run("EPSUB", "*", "FROM", 0, "WITH", "GROUP", "g").text();
            pushed(member, 3);

            assertThat(client.run("EACK", id, 0, "REJECT", "", "RELEASE").number()).isEqualTo(2);
            assertThat(pushed(member, 2)).containsExactly("x0", "x1");
            assertNoFailure();
            client.run("EACK", id, 4);
            append("x2");
            assertThat(pushed(member, 1)).containsExactly("x2");
        }
    }

    static LongStream seeds() {
        return RandomTestSeeds.from(1, 1, 5);
    }

    @ParameterizedTest
    @SystemTest
    @MethodSource("seeds")
    void memberThatChangesNodesAndRepeatsPolls_handlesEachEventOnceAndInOrder(
            long seed, @TempDir Path nodes) throws Exception {
        try (RealCluster cluster = new RealCluster(nodes, 2, 1)) {
            cluster.startAll();
            try (FeedClient first = new FeedClient(cluster.connect(0));
                    FeedClient second = new FeedClient(cluster.connect(1))) {
                Random random = new Random(seed);
                int events = 90;
                for (int i = 0; i < events; i++) {
                    first.append("s" + random.nextInt(9), "E");
                }
                Map<String, Integer> handled = new HashMap<>();
                Page page = a.poll(first, "COUNT", 12, "MAXDELIVERIES", 2, "BLOCK", 10_000);
                while (handled.values().stream().mapToInt(count -> count).sum() < events) {
                    List<Object> options = handleSome(page, handled, random);
                    int polls = !options.isEmpty() && random.nextInt(4) == 0 ? 2 : 1;
                    Collections.addAll(options, "COUNT", 1 + random.nextInt(12), "BLOCK", 50);
                    String token = a.token;
                    FeedClient node = random.nextInt(4) == 0 ? second : first;
                    for (int i = 0; i < polls; i++) {
                        a.token = token;
                        page = a.poll(node, options.toArray());
                    }
                    assertThat(group(node).map()).doesNotContainKeys("set_aside", "pauses");
                }
                assertThat(page.events()).isEmpty();
            }
        }
    }

    /** Handles a random prefix of each stream, and returns the options that release the rest. */
    private static List<Object> handleSome(Page page, Map<String, Integer> handled, Random random) {
        List<Object> options = new ArrayList<>();
        Set<String> released = new HashSet<>();
        for (JsonNode event : page.events()) {
            String stream = event.get("stream_id").asText();
            if (random.nextInt(3) == 0 && released.add(stream)) {
                Collections.addAll(options, reject(event, "", "RELEASE"));
            } else if (!released.contains(stream)) {
                assertThat(event.get("stream_version").asInt())
                        .as(stream)
                        .isEqualTo(handled.getOrDefault(stream, 0));
                handled.merge(stream, 1, Integer::sum);
            }
        }
        return options;
    }

    @Test
    void deliveryLimitOfAPoll_appliesOnlyToANewGroup() throws IOException {
        a.poll(client, "MAXDELIVERIES", 5);
        new GroupConsumer("b").poll(client, "MAXDELIVERIES", 7);
        assertThat(group(client).get("max_deliveries").number()).isEqualTo(5);

        client.run("EGROUP", "g", "MAXDELIVERIES", 0);
        new GroupConsumer("c").poll(client, "MAXDELIVERIES", 7);
        assertThat(group(client).map()).doesNotContainKey("max_deliveries");
    }

    @Test
    void invalidOptions_areRejected() throws IOException {
        assertThat(client.error("EFEED", "MAXDELIVERIES", 5)).contains("needs GROUP");
        assertThat(client.error(a.command("MAXDELIVERIES", 1))).contains("must be 2 to 1000");
        assertThat(client.error(a.command("REJECT", 0, 0, "", "PARK", "RELEASE")))
                .contains("a REJECT takes");
    }
}
