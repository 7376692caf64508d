package io.sierra.server.commands.feed;

import static io.sierra.server.commands.feed.GroupRejectionTest.reject;
import static org.assertj.core.api.Assertions.assertThat;

import io.sierra.server.commands.feed.FeedClient.Page;
import io.sierra.server.testing.RealServer;
import io.sierra.server.testing.RespReply;
import io.sierra.testing.IntegrationTest;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests {@code EFEED … COMPLETE} with and without a group. All streams share one partition. */
@IntegrationTest
final class CompleteFeedTest {
    private static final String CART = "cart-1{a}";
    private static final String EXPIRED =
            "EXPIRED events of stream 'cart-1{a}' have expired before this consumer handled them;"
                    + " to skip them, poll without COMPLETE";

    private final GroupConsumer worker = new GroupConsumer("worker");
    private RealServer server;
    private FeedClient client;

    @BeforeEach
    void start() throws IOException {
        server = new RealServer();
        client = new FeedClient(server.connect());
    }

    @AfterEach
    void stop() throws IOException {
        client.close();
        server.close();
    }

    private void delete(String stream) throws IOException {
        client.run("ETRIM", stream, "ALL", "FORCE");
    }

    private static Object[] complete(Object... options) {
        return Stream.concat(Stream.of("COMPLETE"), Stream.of(options)).toArray();
    }

    /** Polls until the group returns an error, and expects no events before it. */
    private String awaitError(Object... options) throws IOException {
        RespReply reply = client.call(worker.command(complete(options)));
        while (!reply.isError()) {
            Page page = FeedClient.pageOf(reply);
            assertThat(page.events()).isEmpty();
            assertThat(page.isCaughtUp()).isFalse();
            worker.token = page.token();
            reply = client.call(worker.command("COMPLETE"));
        }
        return reply.text();
    }

    @Test
    void feed_returnsTheEventsBeforeTheGap_andFailsUntilAPollPassesIt() throws IOException {
        client.append("cart-0{a}", "Before");
        client.append(CART, "Missed");
        client.append("cart-2{a}", "After");
        delete(CART);

        Page first = client.poll("", "COMPLETE");
        assertThat(first.names()).containsExactly("Before");
        assertThat(first.isCaughtUp()).isFalse();
        for (int i = 0; i < 2; i++) {
            assertThat(client.error("EFEED", "AFTER", first.token(), "COMPLETE", "BLOCK", 0))
                    .isEqualTo(EXPIRED);
        }

        Page second = client.poll(first.token(), "COUNT", 1);
        assertThat(second.names()).containsExactly("After");
        assertThat(client.drain(second.token(), "COMPLETE").names())
                .containsExactly("StreamTrimmed");
    }

    @Test
    void feed_ignoresOtherStreams_erasures_snapshots_andReceipts() throws IOException {
        for (String stream :
                List.of("order-1{a}", "cart-1{a}~", "request:1{a}", "$processor-{a}")) {
            client.append(stream, "E");
            delete(stream);
        }
        client.append(CART, "Erased", "Kept");
        client.run("EERASE", CART, 0, 0);

        assertThat(
                        client.drain(
                                        "",
                                        complete(
                                                "STREAMPREFIX",
                                                "cart-",
                                                "STREAMPREFIX",
                                                "request:",
                                                "STREAMPREFIX",
                                                "$processor-"))
                                .names())
                .containsExactly("$erased", "Kept");
        assertThat(client.error("EFEED", "COMPLETE", "NAMES", 1, "Other"))
                .startsWith("EXPIRED events of stream 'order-1{a}' ");
    }

    @Test
    void feed_ignoresTheStreamsThatTheUserMayNotRead() throws IOException {
        client.append("secret{a}", "E");
        delete("secret{a}");
        client.append(CART, "Kept");
        client.run("ACL", "SETUSER", "shop", "on", ">a-long-password", "~cart-*", "+@all");
        client.run("AUTH", "shop", "a-long-password");

        assertThat(client.drain("", "COMPLETE").names()).containsExactly("Kept");
    }

    @Test
    void startByTime_afterExpiredEvents_fails_andCreatesNoGroup() throws IOException {
        client.append(CART, "Missed");
        delete(CART);

        assertThat(client.error("EFEED", "FROM", "TIME", "1970-01-01T00:00:00.001Z", "COMPLETE"))
                .isEqualTo(EXPIRED);
        assertThat(awaitError("FROM", "TIME", "1970-01-01T00:00:00.001Z")).isEqualTo(EXPIRED);
        worker.poll(client, "FROM", "TIME", "1970-01-01T00:00:00.001Z", "LEAVE");
        assertThat(awaitError("FROM", "TIME", "1970-01-01T00:00:00.001Z")).isEqualTo(EXPIRED);
        assertThat(
                        client.drain(
                                        "",
                                        complete(
                                                "FROM",
                                                "TIME",
                                                "1970-01-01T00:00:00.001Z",
                                                "STREAMPREFIX",
                                                "order-"))
                                .events())
                .isEmpty();
    }

    @Test
    void group_appliesTheAckOfAFailingPoll_andFailsForEachMemberUntilAReset() throws IOException {
        client.append("cart-0{a}", "Before");
        client.append(CART, "Missed");
        delete(CART);

        assertThat(worker.poll(client, complete("BLOCK", 0)).names()).containsExactly("Before");
        assertThat(awaitError()).isEqualTo(EXPIRED);
        worker.poll(client, complete("LEAVE"));
        GroupConsumer other = new GroupConsumer("other");
        assertThat(client.error(other.command(complete("BLOCK", 0)))).isEqualTo(EXPIRED);
        other.poll(client, complete("LEAVE"));

        client.run("EGROUP", "g", "FROM", "LATEST");
        client.append("cart-2{a}", "After");
        assertThat(other.poll(client, complete("BLOCK", 0)).names()).containsExactly("After");
    }

    @Test
    void group_ignoresTheEventsThatItAcknowledges() throws IOException {
        client.append(CART, "A", "B");
        assertThat(worker.poll(client, complete("BLOCK", 0)).names()).containsExactly("A", "B");
        client.append("cart-1{a}~", "Snapshot");
        delete(CART);

        assertThat(worker.poll(client, complete("BLOCK", 0)).names())
                .containsExactly("StreamTrimmed");
    }

    @ParameterizedTest
    @ValueSource(strings = {"DELAY 0", "RELEASE"})
    void group_failsForAnEventThatExpiresBeforeItsRedelivery(String option) throws IOException {
        client.append(CART, "Failed", "Later");
        Page page = worker.poll(client, complete("BLOCK", 0));
        List<Object> words = new ArrayList<>(List.of(reject(page.events().getFirst(), "")));
        words.addAll(List.of(option.split(" ", -1)));
        words.add("LEAVE");
        worker.poll(client, complete(words.toArray()));
        client.run("ETRIM", CART, "KEEP", option.equals("RELEASE") ? 0 : 1, "FORCE");

        assertThat(awaitError()).isEqualTo(EXPIRED);
        assertThat(awaitError()).isEqualTo(EXPIRED);

        worker.drain(client);
        assertThat(worker.poll(client, "COMPLETE").events()).isEmpty();
    }

    @Test
    void group_retriesAnEventWhosePredecessorsAreTrimmed() throws IOException {
        client.append(CART, "Handled", "Failed");
        Page page = worker.poll(client, complete("BLOCK", 0));
        worker.poll(client, complete(reject(page.events().getLast(), "", "DELAY", 0, "LEAVE")));
        client.run("ETRIM", CART, "KEEP", 1, "FORCE");

        assertThat(worker.poll(client, complete("BLOCK", 0)).names()).contains("Failed");
    }
}
