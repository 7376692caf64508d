package io.sierra.server.commands.feed;

import static io.sierra.server.commands.feed.GroupConsumer.group;
import static io.sierra.server.commands.feed.GroupRejectionTest.reject;
import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import io.sierra.server.commands.feed.FeedClient.Page;
import io.sierra.server.testing.RealCluster;
import io.sierra.server.testing.RealServer;
import io.sierra.server.testing.RespReply;
import io.sierra.storage.StoreOptions;
import io.sierra.testing.IntegrationTest;
import io.sierra.testing.SystemTest;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests that a consumer group receives, retries and counts the events of trims after its start. */
@IntegrationTest
final class GroupStartTest {
    private static final StoreOptions STORE =
            StoreOptions.defaults().withPartitioning(1, 1).withSegmentSizeBytes(1 << 20);

    private final GroupConsumer worker = new GroupConsumer("worker");
    private @TempDir Path directory;
    private RealServer server;
    private FeedClient client;

    @BeforeEach
    void start() throws IOException {
        start(STORE);
    }

    private void start(StoreOptions store) throws IOException {
        server = RealServer.with(store, directory);
        client = new FeedClient(server.connect());
    }

    @AfterEach
    void stop() throws IOException {
        client.close();
        server.close();
    }

    private static Object[] withFilter(Object... options) {
        return Stream.concat(Stream.of("STREAMPREFIX", "cart", "COMPLETE"), Stream.of(options))
                .toArray();
    }

    private Page poll(Object... options) throws IOException {
        return worker.poll(client, withFilter(options));
    }

    /**
     * Lets the worker delete the cart while it handles the cart's first event, which it returns.
     */
    private JsonNode deleteWhileHandling() throws IOException {
        client.append("cart", "CheckedOut", "Paid");
        JsonNode event = poll("COUNT", 1).events().getFirst();
        client.run("ETRIM", "cart", "ALL");
        return event;
    }

    private long lag() throws IOException {
        return group(client).get("lag").number();
    }

    private List<RespReply> parked() throws IOException {
        return client.run("ESUBS", "GROUP", "g").get("set_aside").elements();
    }

    @Test
    void laterTrim_isDeliveredAfterARestart_untilTheGroupIsReset() throws IOException {
        client.append("cart-0", "Earlier");
        client.run("ETRIM", "cart-0", "ALL");
        assertThat(poll().events()).isEmpty();
        client.append("cart-1", "Later");
        client.run("ETRIM", "cart-1", "ALL");
        stop();
        start();
        worker.token = "";

        assertThat(poll().names()).containsExactly("Later");
        client.run("EGROUP", "g", "FROM", 0);
        worker.token = "";
        assertThat(poll().events()).isEmpty();
    }

    @Test
    void lag_countsOnlyTheEventsOfLaterTrims() throws IOException {
        client.append("cart-0", "A", "B", "C");
        client.run("ETRIM", "cart-0", "ALL");
        client.run("EGROUP", "g", "MAXDELIVERIES", 5);
        client.run("EGROUP", "g", "FROM", 0);
        long before = lag();
        client.append("cart-1", "D", "E");
        client.run("XTRIM", "cart-1", "MAXLEN", 0);

        assertThat(before).as("one tombstone").isOne();
        assertThat(lag()).as("two tombstones and two events").isEqualTo(4);
    }

    @Test
    void workerThatFailsAfterDeletingItsStream_isRetried() throws IOException {
        JsonNode event = deleteWhileHandling();

        assertThat(poll(reject(event, "down", "DELAY", 0)).names()).containsExactly("CheckedOut");
        assertThat(poll("BLOCK", 30_000).names()).containsExactly("Paid");
    }

    @Test
    void workerThatMovesAfterDeletingItsStream_canRejectItsEvent() throws IOException {
        JsonNode event = deleteWhileHandling();
        String token = worker.token;
        worker.token = "";
        poll("COUNT", 1); // a new member, so the rejection arrives with a join
        worker.token = token;

        poll(reject(event, "down", "PARK"));

        assertThat(parked()).hasSize(1);
    }

    @Test
    void parkedEventOfADeletedStream_isListed_andCanBeRetriedAndSkipped() throws IOException {
        JsonNode event = deleteWhileHandling();
        poll(reject(event, "no address", "PARK"));

        assertThat(parked().getFirst().get("reason").text()).isEqualTo("no address");
        assertThat(group(client).get("set_aside").elements()).hasSize(1);
        assertThat(client.run("EGROUP", "g", "RETRY").number()).isOne();
        assertThat(poll("BLOCK", 30_000).names()).containsExactly("CheckedOut");
        poll(reject(event, "no address", "PARK"));
        assertThat(client.run("EGROUP", "g", "SKIP", "cart").number()).isOne();
        assertThat(poll("BLOCK", 30_000).names()).containsExactly("Paid");
    }

    @Test
    void erasureOfADeletedStream_hidesThePayloadAndTheReasonOfARetry() throws IOException {
        client.run("EAPPEND", "cart", "CheckedOut", "PAYLOAD", "secret");
        JsonNode event = poll().events().getFirst();
        client.run("ETRIM", "cart", "ALL");
        poll(reject(event, "secret", "PARK"));

        client.run("EERASE", "cart", "-", "+");

        assertThat(parked()).hasSize(1).asString().doesNotContain("secret");
        client.run("EGROUP", "g", "RETRY");
        assertThat(poll("BLOCK", 30_000).events()).hasSize(1).asString().doesNotContain("secret");
    }

    @Test
    @SystemTest
    void compactionOfAParkedEvent_failsThePoll_untilTheGapIsAccepted() throws Exception {
        stop();
        start(STORE.withEraseDelayMillis(3_000));
        JsonNode event = deleteWhileHandling();
        poll(reject(event, "down", "PARK"));
        client.append("cart", "Reopened");

        Object[] waiting = worker.command(withFilter("BLOCK", 200));
        RealCluster.awaitValue("the poll fails", () -> client.call(waiting).isError(), true);

        String error = client.error(waiting);
        assertThat(error).startsWith("EXPIRED events of stream 'cart'");
        String time = error.substring(error.lastIndexOf(' ') + 1);
        assertThat(poll("ALLOWEXPIRED", time, "BLOCK", 30_000).names()).containsExactly("Reopened");
    }
}
