package io.sierra.server.commands.feed;

import static io.sierra.server.commands.feed.GroupConsumer.appendStreams;
import static io.sierra.server.commands.feed.GroupConsumer.awaitMembers;
import static io.sierra.server.commands.feed.GroupConsumer.group;
import static io.sierra.server.testing.FillableDevice.fillable;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import io.sierra.consumers.groups.state.ConsumerGroup;
import io.sierra.server.commands.feed.FeedClient.Page;
import io.sierra.server.testing.RealServer;
import io.sierra.server.testing.RespReply;
import io.sierra.storage.StoreOptions;
import io.sierra.testing.IntegrationTest;
import io.sierra.testing.SystemTest;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicReference;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.Timeout.ThreadMode;
import org.junit.jupiter.api.io.TempDir;

/** Tests rejected events, deleted parked events and filter rollbacks against a single node. */
@Timeout(value = 120, threadMode = ThreadMode.SEPARATE_THREAD)
@IntegrationTest
final class GroupRejectionTest {
    private static final int HOUR = 3_600_000;

    private final GroupConsumer a = new GroupConsumer("a");
    private final AtomicBoolean isFull = new AtomicBoolean();
    private @TempDir Path directory;
    private RealServer server;
    private FeedClient client;

    @BeforeEach
    void start() throws IOException {
        StoreOptions store =
                StoreOptions.defaults().withPartitioning(1, 1).withSegmentSizeBytes(1 << 20);
        server =
                RealServer.with(
                        store,
                        directory,
                        settings -> settings.device = disk -> fillable(disk, isFull));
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
            client.run("EAPPEND", name.substring(0, 1), name, "payload of " + name);
        }
    }

    static Object[] reject(JsonNode event, Object... words) {
        return Stream.concat(
                        Stream.of(
                                "REJECT",
                                event.get("partition_id"),
                                event.get("partition_sequence")),
                        Stream.of(words))
                .toArray();
    }

    private Page next(Object... options) throws IOException {
        return a.poll(
                client, Stream.concat(Stream.of(options), Stream.of("BLOCK", 30_000)).toArray());
    }

    private List<RespReply> listed(String field) throws IOException {
        RespReply group = group(client);
        return group.map().containsKey(field) ? group.get(field).elements() : List.of();
    }

    private static String textOf(RespReply reply) {
        return new String(reply.text().getBytes(StandardCharsets.ISO_8859_1), UTF_8);
    }

    @Test
    void rejection_delaysOnlyItsStream_survivesARestart_andKeepsTheOrder() throws IOException {
        append("x0", "客0", "x1", "客1");
        Page page = a.poll(client);
        append("客2", "x2");

        assertThat(
                        a.poll(client, reject(page.events().get(1), "größe fehlt", "DELAY", HOUR))
                                .names())
                .containsExactly("x2");
        a.poll(client);
        assertThat(textOf(listed("set_aside").getFirst().get("reason"))).isEqualTo("größe fehlt");
        stop();
        start();

        RespReply parked = listed("set_aside").getFirst();
        assertThat(textOf(parked.get("event_name"))).isEqualTo("客0");
        assertThat(textOf(parked.get("reason"))).isEqualTo("größe fehlt");
        assertThat(parked.get("deliveries").number()).isEqualTo(1);
        assertThat(parked.get("next_attempt").number() - parked.get("time").number())
                .isEqualTo(HOUR);
        assertThat(a.drain(client)).isEmpty();
        assertThat(client.run("EGROUP", "g", "RETRY").number()).isEqualTo(1);
        assertThat(next().names()).containsExactly("客0");
        assertThat(a.poll(client).names()).containsExactly("客1", "客2");
        assertThat(a.drain(client)).isEmpty();
    }

    @Test
    void deliveryLimit_parksOnlyWithoutAChoice_andARepeatedPollCountsOnce() throws IOException {
        client.run("EGROUP", "g", "MAXDELIVERIES", 2, "BACKOFF", 0);
        append("x0", "x1");
        JsonNode event = a.poll(client).events().getFirst();
        for (int i = 0; i < 2; i++) {
            assertThat(next(reject(event, "down", "DELAY", 0)).names()).containsExactly("x0");
        }

        assertThat(next(reject(event, "bad")).names()).containsExactly("x0");
        String token = a.token;
        a.poll(client, reject(event, "bad"));
        a.token = token; // the reply was lost
        assertThat(a.poll(client, reject(event, "bad")).events()).isEmpty();

        RespReply parked = listed("set_aside").getFirst();
        assertThat(parked.get("deliveries").number()).isEqualTo(4);
        assertThat(parked.map()).doesNotContainKey("next_attempt");
        client.run("EGROUP", "g", "SKIP", "x");
        assertThat(next().names()).containsExactly("x1");
    }

    @Test
    void lastDeliveryOfARejectedEvent_waitsOutAnOutageOfTenMinutes() throws IOException {
        client.run("EGROUP", "g", "MAXDELIVERIES", 2);
        append("x0");
        a.poll(client, reject(a.poll(client).events().getFirst(), "down"));

        RespReply delayed = listed("set_aside").getFirst();
        assertThat(delayed.get("next_attempt").number() - delayed.get("time").number())
                .isEqualTo(600_000);
        append("y0");
        assertThat(next().names()).containsExactly("y0");
    }

    @Test
    void rejectionOnAFullDisk_fails_andCanBeRepeated() throws Exception {
        append("x0", "x1");
        JsonNode event = a.poll(client, "STREAMPREFIX", "x").events().getFirst();
        Object[] rejection = reject(event, "bad", "PARK", "STREAMPREFIX", "x");
        isFull.set(true);
        for (int bytes : new int[] {100_000, 1_000, 0}) {
            await(
                    "the disk is full",
                    () -> {
                        RespReply reply =
                                client.call("EAPPEND", "filler", "E", "PAYLOAD", "f".repeat(bytes));
                        return reply.isError() && reply.text().contains("disk");
                    });
        }

        assertThat(client.error(a.command(rejection))).contains("disk");
        assertThat(listed("set_aside")).isEmpty();
        isFull.set(false);
        await("appends resume", () -> !client.call("EAPPEND", "filler", "E").isError());

        assertThat(a.poll(client, rejection).events()).isEmpty();
        assertThat(listed("set_aside").getFirst().get("reason").text()).isEqualTo("bad");
        client.run("EGROUP", "g", "RETRY");
        assertThat(next("STREAMPREFIX", "x").names()).containsExactly("x0");
        assertThat(next("STREAMPREFIX", "x").names()).containsExactly("x1");
    }

    @Test
    void skipWithAVersion_skipsNoOtherEvent() throws IOException {
        append("x0", "x1", "x2");
        a.poll(client, reject(a.poll(client).events().get(1), "bad", "PARK"));

        assertThat(client.run("EGROUP", "g", "SKIP", "x", "VERSION", 0).number()).isZero();
        assertThat(client.error("EGROUP", "g", "SKIP", "x", "VERSION", "größe"))
                .contains("stream version");
        assertThat(client.run("EGROUP", "g", "SKIP", "x", "VERSION", 1).number()).isEqualTo(1);
        assertThat(next().names()).containsExactly("x2");
    }

    @Test
    void rejectionOfAnEventBeforeThePage_isAnError() throws IOException {
        append("y0");
        a.poll(client);
        append("x0");
        JsonNode event = a.poll(client).events().getFirst();

        assertThat(client.error(a.command("REJECT", 0, event.get("stream_version"), "bad")))
                .contains("names no event of the page");
        a.poll(client, reject(event, "bad", "PARK"));
        assertThat(listed("set_aside").getFirst().get("stream_id").text()).isEqualTo("x");
    }

    @Test
    void outageOfManyStreams_parksAndUnparksNothing() throws IOException {
        client.run("EGROUP", "g", "MAXDELIVERIES", 2, "BACKOFF", 0);
        appendStreams(client, "early", 3);
        AtomicReference<Page> last = new AtomicReference<>(next(rejectAll(next())));
        await(
                "the delivery limit parks all three streams",
                () -> {
                    last.set(a.poll(client, rejectAll(Objects.requireNonNull(last.get()))));
                    return Objects.requireNonNull(last.get()).events().isEmpty()
                            && listed("set_aside").size() >= 3;
                });
        Page page = Objects.requireNonNull(last.get());
        Set<String> open =
                new HashSet<>(appendStreams(client, "late", ConsumerGroup.MIN_STREAM_LIMIT + 10));
        for (int i = 0; i < 4; i++) {
            page = next(rejectAll(page));
            assertThat(listed("set_aside"))
                    .hasSizeLessThanOrEqualTo(ConsumerGroup.MIN_STREAM_LIMIT);
        }

        page.streams().forEach(open::remove);
        await(
                "all streams are delivered",
                () -> {
                    a.poll(client, "BLOCK", 200).streams().forEach(open::remove);
                    return open.isEmpty();
                });
        assertThat(group(client).get("parked_streams").number()).isEqualTo(3);
    }

    private static Object[] rejectAll(Page page) {
        return page.events().stream().flatMap(event -> Stream.of(reject(event, "down"))).toArray();
    }

    @Test
    void pauses_nameTheirStreamCauseAndEnd() throws Exception {
        client.run("EGROUP", "g", "MAXDELIVERIES", 5, "BACKOFF", HOUR);
        appendStreams(client, "s", 2);
        next("COUNT", 1);
        a.token = "";
        a.poll(client);
        assertPause("s0", "unacknowledged");
    }

    private void assertPause(String stream, String cause) throws IOException {
        RespReply pause = listed("pauses").getFirst();
        assertThat(Stream.of("member", "stream_id", "cause").map(key -> pause.get(key).text()))
                .containsExactly("a", stream, cause);
        assertThat(pause.get("next_attempt").number()).isGreaterThan(System.currentTimeMillis());
    }

    @Test
    void reason_isTruncated_isNotInTheGroupState_andIsErasedWithItsEvent() throws IOException {
        client.run("CONFIG", "SET", "slowlog-log-slower-than", 0);
        append("x0");
        a.poll(
                client,
                reject(
                        a.poll(client).events().getFirst(),
                        "ann@example.org " + "ö".repeat(200),
                        "PARK"));

        assertThat(textOf(listed("set_aside").getFirst().get("reason")))
                .isEqualTo("ann@example.org " + "ö".repeat(120));
        assertThat(client.run("ESCAN", "$group-g", "-", "+").toString())
                .contains("rejections")
                .doesNotContain("ann@", "reason");
        assertThat(client.run("SLOWLOG", "GET", 100).toString())
                .contains("REJECT")
                .doesNotContain("ann@");
        client.run("EERASE", "x", "-", "+");
        assertThat(listed("set_aside").getFirst().map()).doesNotContainKey("reason");
    }

    @Test
    void reasonWithInvalidUtf8_isRepaired_andStaysWithinTheLimit() throws IOException {
        append("x0");
        byte[] latin1 = ("M" + "ü".repeat(300)).getBytes(StandardCharsets.ISO_8859_1);
        a.poll(client, reject(a.poll(client).events().getFirst(), latin1, "PARK"));

        assertThat(textOf(listed("set_aside").getFirst().get("reason")))
                .isEqualTo("M" + "\ufffd".repeat(85));
    }

    @Test
    void egroup_hasHelp_resetsToStart_andItsBackoffIsListed() throws IOException {
        assertThat(client.run("EGROUP", "HELP").toString())
                .contains("MAXDELIVERIES", "START", "ESUBS GROUPS");
        assertThat(client.error("EGROUP", "HELP", "DELETE")).startsWith("NOTFOUND");
        append("x0");
        a.drain(client);
        assertThat(group(client).get("backoff").number()).isEqualTo(1_000);

        client.run("EGROUP", "g", "MAXDELIVERIES", 5, "BACKOFF", HOUR);
        client.run("EGROUP", "g", "FROM", "START");

        assertThat(group(client).get("backoff").number()).isEqualTo(HOUR);
        assertThat(next().names()).containsExactly("x0");
    }

    @Test
    void deletingTheParkedEvent_endsTheParking() throws IOException {
        append("x0", "x1");
        a.poll(client, reject(a.poll(client).events().getFirst(), "bad", "PARK"));

        UndeliverableTrim.of(server.node(), "x").before(1);

        assertThat(listed("set_aside")).isEmpty();
        await("the stream continues after its tombstone", () -> next().names().contains("x1"));
    }

    @Test
    void rejectionOfADeletedEvent_doesNotAcknowledgeTheRestOfItsStream() throws IOException {
        append("x0", "x1");
        JsonNode event = a.poll(client).events().getFirst();
        UndeliverableTrim.of(server.node(), "x").before(1);

        assertThat(a.poll(client, reject(event, "bad", "PARK")).names()).contains("x1");
    }

    @Test
    void invalidRejections_acknowledgeNothing() throws IOException {
        append("y0", "x0");
        assertThat(client.error(a.command("REJECT", 0, 1, "r")))
                .contains("REJECT needs GROUP, and ACK");
        JsonNode event = a.poll(client, "STREAMPREFIX", "x").events().getFirst();

        Map.of(
                        List.of("REJECT", 0, 99, "r"), "names no event of the page",
                        List.of("REJECT", 7, 1, "r"), "names no event of the page",
                        List.of("REJECT", 0, 0, "of another prefix"), "names no event of the page",
                        List.of("REJECT", "x", 0, "r"), "expected partition_id",
                        List.of(reject(event, "r", "DELAY", 86_400_001)),
                                "DELAY must be 0 to 86400000",
                        List.of(reject(event, "r", "DELAY", 1, "PARK")), "either one DELAY or PARK",
                        List.of(reject(event, "r", "DELEY", 1)), "did you mean DELAY?")
                .forEach((words, error) -> assertThat(errorOf(words)).contains(error));
        a.token = "";
        assertThat(a.poll(client, "STREAMPREFIX", "x").names()).containsExactly("x0");
    }

    private String errorOf(List<?> words) {
        try {
            return client.error(
                    a.command(
                            Stream.concat(Stream.of("STREAMPREFIX", "x"), words.stream())
                                    .toArray()));
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    @Test
    void subscriber_rejectsOneEvent_andReceivesNoOtherEventTwice() throws IOException {
        append("x0", "y0", "x1", "y1");
        try (FeedClient member = new FeedClient(server.connect())) {
            String id = member.run("EPSUB", "*", "FROM", 0, "WITH", "GROUP", "g").text();
            assertThat(pushed(member, 4)).containsExactly("x0", "y0", "x1", "y1");

            assertThat(client.run("EACK", id, 1, "REJECT", "bad", "PARK").number()).isEqualTo(3);
            assertThat(client.error("EACK", id, 1, "REJECT", "bad"))
                    .contains("is already acknowledged");
            assertThat(client.error("EACK", id, 9, "REJECT", "bad")).contains("has not been sent");
            append("y2", "x2");
            assertThat(pushed(member, 1)).containsExactly("x2");
            client.run("EGROUP", "g", "RETRY");
            client.run("EACK", id, 4);
            assertThat(pushed(member, 1)).containsExactly("y0");
            client.run("EACK", id, 5);
            assertThat(pushed(member, 2)).containsExactly("y1", "y2");

            assertThat(client.run("EACK", id, 6, "REJECT", "later", "DELAY", 0).number())
                    .isEqualTo(7);
            client.run("EACK", id, 7);
            assertThat(pushed(member, 1)).containsExactly("y1");
            client.run("EACK", id, 8);
            assertThat(pushed(member, 1)).containsExactly("y2");
        }
    }

    @Test
    void subscriberThatRejectsASkippableEvent_losesNoRetry() throws IOException {
        append("x0", "x1");
        try (FeedClient member = new FeedClient(server.connect())) {
            String id = member.run("EPSUB", "*", "FROM", 0, "WITH", "GROUP", "g").text();
            pushed(member, 2);
            client.run("EACK", id, 0, "REJECT", "bad", "DELAY", 0);
            assertThat(pushed(member, 1)).containsExactly("x0");

            client.run("EACK", id, client.run("EACK", id, 1, "REJECT", "bad").number());

            assertThat(pushed(member, 1)).containsExactly("x0");
        }
    }

    @Test
    void resumingStream_takesTurnsWithOtherRetries() throws IOException {
        append("x0", "y0", "x1", "x2", "x3");
        List<JsonNode> events = a.poll(client).events();
        Object[] both =
                Stream.of(
                                reject(events.get(0), "bad", "DELAY", 0),
                                reject(events.get(1), "bad", "DELAY", 0, "COUNT", 1))
                        .flatMap(Stream::of)
                        .toArray();
        List<String> names = new ArrayList<>(a.poll(client, both).names());
        for (int i = 0; i < 3; i++) {
            names.addAll(next("COUNT", 1).names());
        }

        assertThat(names).containsExactly("x0", "x1", "y0", "x2");
    }

    @Test
    void rejectionInADeletedStream_repeatsNoOtherEvent() throws IOException {
        append("y0", "x0", "y1", "x1");
        JsonNode event = a.poll(client).events().get(1);
        UndeliverableTrim.of(server.node(), "x").all();
        append("x2");

        assertThat(a.poll(client, reject(event, "gone", "PARK")).names())
                .containsExactly("StreamTrimmed", "x2");
        assertThat(a.drain(client)).isEmpty();
    }

    @Test
    void rejectionOfADeletedRetry_repeatsNoOtherEvent() throws IOException {
        append("x0", "x1");
        JsonNode event = a.poll(client).events().getFirst();
        append("y0");
        assertThat(a.poll(client, reject(event, "bad", "DELAY", 0)).names())
                .containsExactly("y0", "x0");
        UndeliverableTrim.of(server.node(), "x").before(1);

        List<String> streams =
                new ArrayList<>(a.poll(client, reject(event, "bad", "DELAY", 0)).streams());
        streams.addAll(a.drain(client));

        assertThat(streams).containsOnlyOnce("x").doesNotContain("y");
    }

    @Test
    void lateRejection_doesNotRewindTheNextOwner() throws Exception {
        append("x0");
        Page late = a.poll(client);
        a.token = "";
        a.poll(client, "LEAVE");
        awaitMembers(client);
        GroupConsumer b = new GroupConsumer("b");
        append("y0");
        assertThat(b.drain(client)).containsExactly("x", "y");

        a.token = late.token();
        a.poll(client, reject(late.events().getFirst(), "bad", "PARK"));

        assertThat(b.drain(client)).isEmpty();
        assertThat(listed("set_aside")).isEmpty();
    }

    static List<String> pushed(FeedClient member, int count) throws IOException {
        List<String> names = new ArrayList<>();
        while (names.size() < count) {
            List<RespReply> push = member.receive().elements();
            if (push.getFirst().text().equals("message")) {
                names.add(push.get(3).get("event_name").text());
            }
        }
        return names;
    }

    @Test
    void rollback_keepsTheEventsOfTheNewerFilter_andRepeatsNoOthers() throws Exception {
        Object[] older = {"NAMES", 1, "Placed"};
        Object[] newer = {"NAMES", 2, "Placed", "Paid", "FILTERVERSION", 1};
        client.append("s", "Placed");
        assertThat(runRelease(newer)).containsExactly("Placed");

        for (int i = 0; i < 2; i++) {
            client.append("s", "Paid", "Placed", "Paid");
            assertThat(runRelease(older)).containsExactly("Placed");
            assertThat(group(client).get("filter").get("rolled_back_from").number()).isEqualTo(1);
            stop();
            start();
            client.append("s", "Placed");
            assertThat(runRelease(newer)).containsExactly("Paid", "Paid", "Placed");
        }
        assertThat(group(client).get("filter").map()).doesNotContainKey("rolled_back_from");
    }

    @Test
    void laterFilter_receivesOnlyWhatTheRollbackMissed() throws Exception {
        runRelease("NAMES", 2, "Placed", "Paid", "FILTERVERSION", 2);
        client.append("s", "Paid", "Sent", "Placed");
        assertThat(runRelease("NAMES", 1, "Placed")).containsExactly("Placed");
        client.append("s", "Sent");

        assertThat(runRelease("NAMES", 3, "Placed", "Paid", "Sent", "FILTERVERSION", 3))
                .containsExactly("Paid", "Sent");
    }

    @Test
    void olderFilterWithAHigherVersion_abandonsTheRollback() throws Exception {
        runRelease("NAMES", 2, "Placed", "Paid", "FILTERVERSION", 2);
        client.append("s", "Paid", "Placed");
        runRelease("NAMES", 1, "Placed");
        runRelease("NAMES", 1, "Placed", "FILTERVERSION", 3);

        assertThat(runRelease("NAMES", 2, "Placed", "Paid", "FILTERVERSION", 4)).isEmpty();
    }

    @Test
    void mistypedFilter_keepsTheBacklog_throughHandoversAndRestarts() throws Exception {
        runRelease("NAMES", 1, "Paid");
        client.append("s", "Paid", "Paid");
        GroupConsumer other = new GroupConsumer("b");
        other.poll(client, "NAMES", 1, "paid");
        a.poll(client, "NAMES", 1, "paid");
        String late = other.token;
        other.poll(client, "NAMES", 1, "paid", "LEAVE");
        other.token = late;
        other.poll(client, "NAMES", 1, "paid", "LEAVE");
        stop();
        start();
        assertThat(runRelease("NAMES", 1, "paid")).isEmpty();

        assertThat(group(client).get("lag").number()).isGreaterThanOrEqualTo(2);
        assertThat(runRelease("NAMES", 1, "Paid")).containsExactly("Paid", "Paid");
        assertThat(runRelease("NAMES", 1, "Paid")).isEmpty();
    }

    @Test
    void mistypedFilters_beforeAndDuringARollback_loseAndRepeatNothing() throws Exception {
        runRelease("NAMES", 2, "Placed", "Paid", "FILTERVERSION", 1);
        client.append("s", "Placed", "Paid");
        runRelease("NAMES", 1, "paid", "FILTERVERSION", 1);
        assertThat(runRelease("NAMES", 1, "Placed")).containsExactly("Placed");
        assertThat(runRelease("NAMES", 2, "Placed", "Paid", "FILTERVERSION", 2))
                .containsExactly("Paid");

        client.append("s", "Placed", "Paid");
        assertThat(runRelease("NAMES", 1, "Placed")).containsExactly("Placed");
        for (int i = 0; i < 4; i++) {
            runRelease("NAMES", 1, "typo" + i);
        }
        assertThat(runRelease("NAMES", 2, "Placed", "Paid", "FILTERVERSION", 2))
                .containsExactly("Paid");
    }

    @Test
    void subscriberWithAnotherFilter_movesTheCheckpointsOnlyWithAnAcknowledgement()
            throws Exception {
        runRelease();
        for (boolean acknowledges : new boolean[] {false, true}) {
            append("x0", "x1");
            try (FeedClient member = new FeedClient(server.connect())) {
                String id = member.run("EPSUB", "*", "WITH", "NAMES", 1, "x1", "GROUP", "g").text();
                assertThat(pushed(member, 1)).containsExactly("x1");
                if (acknowledges) {
                    client.run("EACK", id, 0);
                }
            }
            awaitMembers(client);
            assertThat(runRelease()).hasSize(acknowledges ? 0 : 2);
        }
    }

    @Test
    void eventSkippedDuringARollback_doesNotReturn() throws Exception {
        append("x0", "x1", "x2");
        parkFirst("FILTERVERSION", 1);
        assertThat(runRelease("NAMES", 1, "x1")).isEmpty();
        assertThat(client.run("EGROUP", "g", "SKIP", "x").number()).isEqualTo(1);
        assertThat(runRelease("NAMES", 1, "x1")).containsExactly("x1");

        assertThat(runRelease("FILTERVERSION", 1)).containsExactly("x2");
    }

    @Test
    void rollback_repeatsOnlyTheTombstonesThatItMissed() throws Exception {
        Object[] newer = {"FILTERVERSION", 1};
        append("x0", "y0");
        runRelease(newer);
        client.run("EERASE", "x", "-", "+");
        client.run("ETRIM", "y", "ALL", "FORCE");
        assertThat(runRelease("STREAMPREFIX", "x", "ERASURES")).containsExactly("StreamErased");

        assertThat(runRelease(newer)).containsExactly("StreamTrimmed");

        client.run("ETRIM", "x", "ALL", "FORCE");
        assertThat(runRelease("NAMES", 1, "StreamTrimmed")).containsExactly("StreamTrimmed");
        assertThat(runRelease(newer)).isEmpty();
    }

    @Test
    void parkedEventThatANewFilterExcludes_stopsBlockingItsStream() throws Exception {
        append("x0", "x1");
        parkFirst();
        runRelease("NAMES", 1, "typo");
        assertThat(listed("set_aside")).hasSize(1);

        assertThat(next("NAMES", 1, "x1", "FILTERVERSION", 1).names()).containsExactly("x1");
    }

    private void parkFirst(Object... filter) throws Exception {
        Object[] rejection =
                reject(a.poll(client, filter).events().getFirst(), "bad", "PARK", "LEAVE");
        a.poll(client, Stream.concat(Stream.of(filter), Stream.of(rejection)).toArray());
        awaitMembers(client);
    }

    private List<String> runRelease(Object... filter) throws Exception {
        List<String> names = a.poll(client, filter).names();
        a.poll(client, Stream.concat(Stream.of(filter), Stream.of("LEAVE")).toArray());
        awaitMembers(client);
        return names;
    }

    @Test
    @SystemTest
    void filteredOutEvents_leaveTheLagOfAnIdleGroup() throws IOException {
        a.poll(client, "NAMES", 1, "Wanted");
        append("x0", "x1");

        await(
                "the lag is 0",
                () -> {
                    assertThat(a.poll(client, "NAMES", 1, "Wanted", "BLOCK", 200).events())
                            .isEmpty();
                    return group(client).get("lag").number() == 0;
                });
        assertThat(listed("members")).hasSize(1);
    }

    private interface Condition {
        boolean holds() throws IOException;
    }

    private static void await(String what, Condition condition) throws IOException {
        long endNanos = System.nanoTime() + TimeUnit.MINUTES.toNanos(1);
        while (!condition.holds()) {
            assertThat(System.nanoTime() - endNanos).as("the wait until %s", what).isNegative();
        }
    }
}
