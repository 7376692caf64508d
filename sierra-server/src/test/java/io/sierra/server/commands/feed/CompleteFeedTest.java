package io.sierra.server.commands.feed;

import static io.sierra.server.commands.feed.GroupRejectionTest.reject;
import static org.assertj.core.api.Assertions.assertThat;

import io.sierra.server.commands.feed.FeedClient.Page;
import io.sierra.server.state.ConsumerClock;
import io.sierra.server.testing.RealCluster;
import io.sierra.server.testing.RealServer;
import io.sierra.server.testing.RespReply;
import io.sierra.server.testing.ShiftedClock;
import io.sierra.testing.IntegrationTest;
import io.sierra.testing.SystemTest;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests {@code EFEED … COMPLETE} with and without a group. All streams share one partition. */
@IntegrationTest
final class CompleteFeedTest {
    private static final String CART = "cart-1{a}";
    private static final String EXPIRED =
            "EXPIRED events of stream 'cart-1{a}' have expired before this consumer handled them;"
                    + " to accept this gap, pass ALLOWEXPIRED ";

    private final GroupConsumer worker = new GroupConsumer("worker");
    private final ShiftedClock clock = new ShiftedClock();
    private RealServer server;
    private FeedClient client;

    @BeforeEach
    void start() throws IOException {
        server =
                new RealServer(settings -> {
                    settings.clock = clock;
                    settings.deadlines =
                            settings.deadlines.withClock(clock); // timestamps the events
                    settings.consumerClock =
                            new ConsumerClock() {
                                @Override
                                public long nanoTime() {
                                    return System.nanoTime();
                                }

                                @Override
                                public long millis() {
                                    return clock.millis();
                                }

                                @Override
                                public void sleep(Duration duration) {
                                    SYSTEM.sleep(duration);
                                }
                            };
                });
        client = new FeedClient(server.connect());
    }

    @AfterEach
    void stop() throws IOException {
        client.close();
        server.close();
    }

    private void delete(String stream) throws IOException {
        deleteEvents("ETRIM", stream, "ALL", "FORCE");
    }

    /** Runs a deletion in a millisecond of its own. */
    private void deleteEvents(Object... command) throws IOException {
        clock.shift(Duration.ofMillis(1));
        client.run(command);
        clock.shift(Duration.ofMillis(1));
    }

    private void compact() throws Exception {
        clock.shift(Duration.ofHours(3));
        RealCluster.await(
                "compaction has finished",
                () -> server.node().storeStatus().eraseStatus().waiting() == 0);
    }

    /** Polls for the selected carts until the first error, and returns that error. */
    private String errorOfCarts(String token, String options) throws IOException {
        String next = token;
        while (true) {
            client.sendPoll(next, carts(options));
            RespReply reply = client.receive();
            if (reply.isError()) {
                return reply.text();
            }
            Page page = FeedClient.pageOf(reply);
            assertThat(page.isCaughtUp()).isFalse();
            next = page.token();
        }
    }

    private static Object[] carts(String options) {
        return ("STREAMPREFIX cart- SINCE FIRST " + options).split(" ", -1);
    }

    private static String acceptanceOf(String error) {
        return error.substring(error.indexOf("ALLOWEXPIRED"));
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
                    .startsWith(EXPIRED);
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
        assertThat(client.error("EFEED", "COMPLETE", "NAMES", 1, "E"))
                .startsWith("EXPIRED events of stream 'order-1{a}' ");
        assertThat(client.drain("", "COMPLETE", "NAMES", 1, "Other").events()).isEmpty();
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
    void follower_startsAtWhatExists_andThenReceivesDeletedEvents() throws IOException {
        client.append(CART, "Earlier");
        delete(CART);
        client.append("cart-2{a}", "First", "Second");
        client.append("cart-3{a}", "Third");

        Page first = client.poll("", carts("COMPLETE COUNT 1 FILTERVERSION 2"));
        assertThat(first.names()).containsExactly("First");
        assertThat(first.token()).matches(".+\\.2@\\d+");
        delete("cart-2{a}");
        Page rest = client.drain(first.token(), carts("COMPLETE FILTERVERSION 2"));
        assertThat(rest.names()).containsExactly("Second", "Third");
        assertThat(rest.token()).endsWith(".2");

        client.append("cart-4{a}", "CheckedOut");
        delete("cart-4{a}");
        assertThat(client.drain(rest.token(), carts("COMPLETE FILTERVERSION 2")).names())
                .containsExactly("CheckedOut");
        assertThat(client.drain(rest.token(), "STREAMPREFIX", "cart-").events()).isEmpty();
    }

    @Test
    void readModel_failsAtEarlierDeletions_unlessItDropsDeletedStreams() throws IOException {
        client.append(CART, "Trimmed", "Deleted");
        client.append("cart-2{a}", "Kept");
        deleteEvents("ETRIM", CART, "KEEP", 1);
        assertThat(errorOfCarts("", "COMPLETE STREAMS")).startsWith(EXPIRED);

        delete(CART);

        assertThat(client.drain("", carts("COMPLETE STREAMS")).names()).containsExactly("Kept");
        assertThat(errorOfCarts("", "COMPLETE HISTORY")).startsWith(EXPIRED);
    }

    @Test
    void acceptance_coversEarlierTrimsAndErasures_butNoLaterOnes() throws IOException {
        client.append(CART, "Deleted");
        client.append("cart-2{a}", "Erased", "Kept");
        delete(CART);
        deleteEvents("EERASE", "cart-2{a}", 0, 0);
        String history = "NAMES 3 Deleted Erased Kept COMPLETE HISTORY";

        String accepting = history + " " + acceptanceOf(errorOfCarts("", history));
        assertThat(client.drain("", carts(accepting)).names()).containsExactly("Kept");

        deleteEvents("EERASE", "cart-2{a}", 1, 1);
        String error = errorOfCarts("", accepting);
        assertThat(error)
                .startsWith("EXPIRED event Kept, version 1 of stream 'cart-2{a}', was erased");
        assertThat(client.drain("", carts(history + " " + acceptanceOf(error))).events()).isEmpty();
        assertThat(client.drain("", carts(history + " ALLOWEXPIRED ALL")).events()).isEmpty();
    }

    @Test
    void acceptanceOfAnErasure_coversOldErasures_butNoRecentLaterOne() throws IOException {
        client.append(CART, "Old", "Older", "First", "Second");
        deleteEvents("EERASE", CART, 0, 0);
        deleteEvents("EERASE", CART, 1, 1);
        clock.shift(Duration.ofHours(1));
        deleteEvents("EERASE", CART, 2, 2);
        deleteEvents("EERASE", CART, 3, 3);

        String options = "COMPLETE HISTORY";
        for (String name : List.of("Old", "First", "Second")) {
            String error = errorOfCarts("", options);
            assertThat(error).startsWith("EXPIRED event " + name + ",");
            options = "COMPLETE HISTORY " + acceptanceOf(error);
        }
        assertThat(client.drain("", carts(options)).names()).hasSize(4).containsOnly("$erased");
    }

    @Test
    @SystemTest
    void acceptanceOfATrim_doesNotCoverARecentOne_thatIsCompactedLater() throws Exception {
        String token = client.drain("", carts("COMPLETE")).token();
        client.append(CART, "Missed");
        client.append("cart-2{a}", "MissedLater");
        delete(CART);
        compact();
        delete("cart-2{a}");

        String accepting = acceptanceOf(errorOfCarts(token, "COMPLETE"));
        assertThat(client.drain(token, carts(accepting)).names()).containsExactly("MissedLater");
        compact();
        assertThat(errorOfCarts(token, accepting)).contains("'cart-2{a}'");
    }

    @Test
    void recentAcceptance_letsAReadModelStart_whileDeletionsContinue() throws IOException {
        client.append(CART, "Missed");
        client.append("cart-2{a}", "Delivered");
        delete(CART);
        String accepting = "COMPLETE HISTORY " + acceptanceOf(errorOfCarts("", "COMPLETE HISTORY"));
        delete("cart-2{a}");

        assertThat(client.drain("", carts(accepting)).names()).containsExactly("Delivered");
        clock.shift(Duration.ofHours(2));
        assertThat(errorOfCarts("", accepting)).contains("'cart-2{a}'");
    }

    @Test
    void dryRun_returnsNoEvents_andAStartForTheRebuild() throws IOException {
        client.append(CART, "Added");
        client.append("cart-2{a}", "Other");
        deleteEvents("EERASE", "cart-2{a}", "-", "+");
        String history = "NAMES 1 Added COMPLETE HISTORY";

        Page checked = client.drain("", carts(history + " DRYRUN"));
        assertThat(checked.events()).isEmpty();
        delete(CART);

        String start = checked.token().substring(checked.token().indexOf('@'));
        assertThat(client.drain(start, carts(history)).names()).containsExactly("Added");
        assertThat(errorOfCarts("", history + " DRYRUN")).startsWith(EXPIRED);
        assertThat(errorOfCarts("", "NAMES 1 Other COMPLETE HISTORY DRYRUN")).contains("erased");
    }

    @Test
    void page_endsBeforeATransactionWithAGap() throws IOException {
        String key = client.run("EAPPEND", "other{a}", "Before").get("partition_key").text();
        client.run("EMAPPEND", key, "cart-2{a}", "Half", CART, "Missed", "cart-2{a}", "Half");
        delete(CART);

        assertThat(client.poll("", "COMPLETE").names()).containsExactly("Before");
    }

    @ParameterizedTest
    @CsvSource({
        "GROUP g a SINCE FIRST, SINCE cannot be combined with GROUP",
        "GROUP g a COMPLETE HISTORY, COMPLETE HISTORY cannot be combined with GROUP",
        "GROUP g a DRYRUN, DRYRUN cannot be combined with GROUP",
        "SINCE FIRST SINCE 0, SINCE",
        "ALLOWEXPIRED soon, ALLOWEXPIRED",
        "AFTER AQ@now, the token after AFTER"
    })
    void invalidOptions_areRejected(String options, String message) throws IOException {
        Object[] command = ("EFEED " + options).split(" ", -1);

        assertThat(client.error(command)).startsWith("INVALIDARG").contains(message);
    }

    @Test
    void startByTime_afterExpiredEvents_failsOnlyIfTheyAreNeeded() throws IOException {
        client.append(CART, "Missed");
        delete(CART);
        String from = "FROM TIME 1970-01-01T00:00:00.001Z ";
        Object[] options = (from + "COMPLETE").split(" ", -1);

        client.sendPoll("", options);
        assertThat(client.receive().text()).startsWith(EXPIRED);
        assertThat(errorOfCarts("", from + "COMPLETE HISTORY")).startsWith(EXPIRED);
        assertThat(client.drain("", carts(from + "COMPLETE")).events()).isEmpty();
        assertThat(
                        client.drain(
                                        "",
                                        (Object[])
                                                (from + "COMPLETE STREAMPREFIX order-")
                                                        .split(" ", -1))
                                .events())
                .isEmpty();
        assertThat(worker.poll(client, options).names()).doesNotContain("Missed");
    }

    @Test
    @SystemTest
    void group_appliesTheAckOfAFailingPoll_andFailsForEachMemberUntilAReset() throws Exception {
        worker.poll(client, "LEAVE");
        client.append("cart-0{a}", "Before");
        client.append(CART, "Missed");
        delete(CART);
        compact();

        assertThat(worker.poll(client, complete("BLOCK", 0)).names()).containsExactly("Before");
        assertThat(awaitError()).startsWith(EXPIRED);
        worker.poll(client, complete("LEAVE"));
        GroupConsumer other = new GroupConsumer("other");
        assertThat(client.error(other.command(complete("BLOCK", 0)))).startsWith(EXPIRED);
        other.poll(client, complete("LEAVE"));

        client.run("EGROUP", "g", "FROM", "START");
        assertThat(other.poll(client, complete("BLOCK", 0)).names())
                .containsExactly("Before", "StreamTrimmed");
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
    @SystemTest
    void group_failsForAnEventThatExpiresBeforeItsRedelivery(String option) throws Exception {
        client.append(CART, "Failed", "Later");
        Page page = worker.poll(client, complete("BLOCK", 0));
        List<Object> words = new ArrayList<>(List.of(reject(page.events().getFirst(), "")));
        words.addAll(List.of(option.split(" ", -1)));
        words.add("LEAVE");
        worker.poll(client, complete(words.toArray()));
        client.run("ETRIM", CART, "KEEP", option.equals("RELEASE") ? 0 : 1, "FORCE");
        compact();

        assertThat(awaitError()).startsWith(EXPIRED);
        assertThat(awaitError()).startsWith(EXPIRED);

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
