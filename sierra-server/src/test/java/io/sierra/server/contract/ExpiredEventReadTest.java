package io.sierra.server.contract;

import static org.assertj.core.api.Assertions.assertThat;

import io.sierra.protocol.id.StreamId;
import io.sierra.server.testing.RealCluster;
import io.sierra.server.testing.RealServer;
import io.sierra.server.testing.RespClient;
import io.sierra.server.testing.RespReply;
import io.sierra.storage.StoreOptions;
import io.sierra.testing.SystemTest;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.MethodOrderer;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestMethodOrder;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.AfterParameterizedClassInvocation;
import org.junit.jupiter.params.BeforeParameterizedClassInvocation;
import org.junit.jupiter.params.ParameterizedClass;
import org.junit.jupiter.params.provider.EnumSource;

/** Tests every read command on streams that are trimmed, emptied, deleted or recreated. */
@ParameterizedClass(name = "{0}")
@EnumSource(ExpiredEventReadTest.Stage.class)
@SuppressWarnings("NullAway.Init") // set before each stage
@TestMethodOrder(MethodOrderer.OrderAnnotation.class)
@SystemTest
class ExpiredEventReadTest {
    /** More events than one page of a filtered scan examines. */
    private static final int LONG = 12_000;

    private static final int BATCH = 500;
    private static final List<String> STREAMS = List.of("trimmed", "emptied", "deleted", "reborn");

    private static RealServer server;
    private static String firstId;

    private final Stage stage;
    private RespClient client;

    enum Stage {
        HIDDEN,
        REWRITTEN,
        RESTARTED
    }

    ExpiredEventReadTest(Stage stage) {
        this.stage = stage;
    }

    /**
     * Fills one partition: sequences 0 to 11999 for the trimmed stream, five events each for the
     * emptied, deleted and recreated streams, the tombstones, then the recreated stream's new
     * events.
     */
    @BeforeParameterizedClassInvocation
    static void fill(Stage stage, @TempDir Path directory) throws Exception {
        StoreOptions options =
                StoreOptions.defaults()
                        .withPartitioning(1, 1)
                        .withSegmentSizeBytes(1 << 20)
                        .withEraseDelayMillis(stage == Stage.HIDDEN ? 3_600_000 : 0);
        server = RealServer.with(options, directory);
        try (RespClient client = server.connect()) {
            for (int i = 0; i < LONG; i += BATCH) {
                append(client, "trimmed", i, i + BATCH);
            }
            firstId = call(client, "ESCAN trimmed 0 0").events().getFirst().get("event_id").text();
            for (String stream : List.of("emptied", "deleted", "reborn")) {
                for (int i = 0; i < 5; i++) {
                    append(client, stream, i, i + 1);
                }
            }
            for (String order :
                    List.of("trimmed KEEP 2", "emptied KEEP 0", "deleted ALL", "reborn ALL")) {
                assertThat(call(client, "ETRIM " + order).get("events").number()).isPositive();
            }
            append(client, "reborn", 5, 7);
        }
        if (stage != Stage.HIDDEN) {
            RealCluster.await(
                    "the files follow",
                    () -> server.node().storeStatus().eraseStatus().waiting() == 0);
        }
        if (stage == Stage.RESTARTED) {
            server.close();
            server = RealServer.with(options, directory);
        }
    }

    /** Appends events in one transaction. Each event's timestamp is its version plus 1000. */
    private static void append(RespClient client, String stream, int first, int end)
            throws IOException {
        StringBuilder command =
                new StringBuilder("EMAPPEND " + StreamId.of(stream).defaultPartitionKey());
        for (int i = first; i < end; i++) {
            command.append(" %s Named PAYLOAD text TIMESTAMP %d".formatted(stream, 1000 + i));
        }
        assertThat(call(client, command.toString()).isError()).isFalse();
    }

    @AfterParameterizedClassInvocation
    static void stop() throws IOException {
        server.close();
    }

    @BeforeEach
    void connect() throws IOException {
        client = server.connect();
        client.call("HELLO", "3");
    }

    @AfterEach
    void close() throws IOException {
        client.close();
    }

    private static RespReply call(RespClient client, String command) throws IOException {
        return RespReply.parse(client.call(command.split(" ")));
    }

    private RespReply call(String command) throws IOException {
        return call(client, command);
    }

    private static List<Long> numbers(List<RespReply> events, String field) {
        return events.stream().map(event -> event.get(field).number()).toList();
    }

    private static List<Long> left(String stream) {
        return switch (stream) {
            case "trimmed" -> List.of(LONG - 2L, LONG - 1L);
            case "reborn" -> List.of(5L, 6L);
            default -> List.of();
        };
    }

    private static long end(String stream) {
        return left(stream).isEmpty() ? 5 : left(stream).getLast() + 1;
    }

    /** Reads all pages of a scan, as an application would. */
    private List<Long> scan(String command, boolean isBackwards, String options)
            throws IOException {
        String field = command.startsWith("ESCAN") ? "stream_version" : "partition_sequence";
        List<Long> found = new ArrayList<>();
        String from = isBackwards ? "+" : "-";
        for (int pages = 0; pages < 20; pages++) {
            RespReply page =
                    call(
                            "%s %s %s COUNT 1%s"
                                    .formatted(command, from, isBackwards ? "-" : "+", options));
            List<Long> numbers = numbers(page.events(), field);
            found.addAll(numbers);
            if (!page.get("has_more").bool()) {
                return isBackwards ? found.reversed() : found;
            }
            from =
                    Long.toString(
                            page.map().containsKey("next")
                                    ? page.get("next").number()
                                    : numbers.getLast() + (isBackwards ? -1 : 1));
        }
        throw new AssertionError("no end of " + command + options + " after " + found);
    }

    @Test
    void scans_skipExpiredEvents() throws IOException {
        List<Long> named = List.of(LONG - 2L, LONG - 1L, LONG + 19L, LONG + 20L);
        for (boolean isBackwards : new boolean[] {false, true}) {
            for (String options :
                    List.of(
                            "",
                            " NAMES 1 Named",
                            " FROMTIME 1970-01-01T00:00:01.001Z",
                            " CONTAINS text")) {
                for (String stream : STREAMS) {
                    assertThat(scan("ESCAN " + stream, isBackwards, options))
                            .as(stream + options)
                            .isEqualTo(left(stream));
                }
                assertThat(scan("EPSCAN 0", isBackwards, options))
                        .filteredOn(sequence -> sequence < LONG + 15 || sequence >= LONG + 19)
                        .isEqualTo(named);
            }
        }
        for (String range :
                List.of(
                        "ESCAN trimmed 3 9",
                        "ESCAN trimmed 9 3 REV",
                        "EPSCAN 0 3 9",
                        "EPSCAN 0 9 3 REV")) {
            assertThat(call(range).events()).as(range).isEmpty();
            assertThat(call(range).get("has_more").bool()).as(range).isFalse();
        }
    }

    @Test
    void polls_startAtTheFirstUnexpiredEvent() throws IOException {
        assertThat(
                        numbers(
                                call("EREAD STREAMS trimmed 3").get("trimmed").elements(),
                                "stream_version"))
                .isEqualTo(left("trimmed"));
        assertThat(call("EREAD BLOCK 20 STREAMS emptied deleted 0 2").isNull()).isTrue();
        assertThat(
                        numbers(
                                call("EPREAD COUNT 2 PARTITIONS 0 7").get("0").elements(),
                                "partition_sequence"))
                .isEqualTo(left("trimmed"));
        RespReply filtered = call("EREAD NAMES 1 Named STREAMS reborn 0").get("reborn");
        assertThat(numbers(filtered.events(), "stream_version")).isEqualTo(left("reborn"));
        assertThat(
                        call("EREAD CONTAINS text STREAMS emptied 0")
                                .get("emptied")
                                .get("next")
                                .number())
                .isEqualTo(5);
    }

    /** Collects pushed events up to the next {@code caughtup}, and returns its positions. */
    private RespReply catchUp(List<RespReply> events) throws IOException {
        while (true) {
            List<RespReply> push = RespReply.read(client).elements();
            if (push.getFirst().text().equals("caughtup")) {
                return push.getLast();
            }
            if (push.getFirst().text().equals("message")) {
                events.add(push.getLast());
            }
        }
    }

    @Test
    void subscriptionsToStreams_catchUpToTheLastVersion() throws IOException {
        for (String from : List.of("0", "3", "TIME 1970-01-01T00:00:01.001Z", "LATEST")) {
            for (String stream : STREAMS) {
                String id = call("ESUB %s FROM %s WITH CAUGHTUP".formatted(stream, from)).text();
                List<RespReply> events = new ArrayList<>();

                assertThat(catchUp(events).get(stream).number()).as(stream).isEqualTo(end(stream));

                assertThat(numbers(events, "stream_version"))
                        .isEqualTo(from.equals("LATEST") ? List.of() : left(stream));
                assertThat(call("EUNSUB " + id).text()).isEqualTo("OK");
            }
        }
    }

    @Test
    void partitionSubscription_receivesTrimTombstones_butNoEraseTombstones() throws IOException {
        call(
                "EPSUB * FROM TIME 1970-01-01T00:00:01.001Z WITH CAUGHTUP NAMES 3 Named"
                        + " StreamTrimmed StreamErased");
        List<RespReply> events = new ArrayList<>();

        assertThat(catchUp(events).elements().getLast().number()).isGreaterThan(LONG + 20);

        assertThat(events)
                .extracting(event -> event.get("event_name").text())
                .containsExactly(
                        "Named",
                        "Named",
                        "StreamTrimmed",
                        "StreamTrimmed",
                        "StreamTrimmed",
                        "StreamTrimmed",
                        "Named",
                        "Named");
    }

    @Test
    void pubSubChannels_startAtTheFirstUnexpiredEvent() throws IOException {
        client.call("SUBSCRIBE", "sierra:stream:reborn?from=0");

        assertThat(client.readFrame()).contains("\"stream_version\":5");
    }

    @Test
    void redisCommands_seeOnlyUnexpiredEvents() throws IOException {
        for (String stream : STREAMS) {
            int length = left(stream).size();
            List<String> ids = left(stream).stream().map(v -> (1000 + v) + "-" + v).toList();
            for (String range : List.of(" - +", " 1001 +", " (1001-1 +")) {
                assertThat(call("XRANGE " + stream + range).elements())
                        .extracting(entry -> entry.elements().getFirst().text())
                        .isEqualTo(ids);
            }
            assertThat(call("XREVRANGE " + stream + " + -").elements()).hasSize(length);
            RespReply read = call("XREAD STREAMS " + stream + " 1001-1");
            assertThat(read.isNull() ? List.of() : read.get(stream).elements()).hasSize(length);
            assertThat(call("XLEN " + stream).number()).as(stream).isEqualTo(length);
            assertThat(
                            numbers(
                                    call("ESTREAMS WITH EVENTS PREFIX " + stream)
                                            .get("streams")
                                            .elements(),
                                    "events"))
                    .isEqualTo(length == 0 ? List.of() : List.of((long) length));
            assertThat(call("EXISTS " + stream).number()).as(stream).isEqualTo(Math.min(1, length));
            assertThat(call("TYPE " + stream).text()).isEqualTo(length == 0 ? "none" : "stream");
            assertThat(call("ESVER " + stream).number()).isEqualTo(end(stream) - 1);
        }
        assertThat(call("XINFO STREAM trimmed").get("recorded-first-entry-id").text())
                .isEqualTo("12998-11998");
        assertThat(call("XINFO STREAM emptied").get("first-entry").isNull()).isTrue();
        assertThat(call("XINFO STREAM deleted").text()).isEqualTo("ERR no such key");
    }

    @Test
    @Order(Integer.MAX_VALUE) // erasing trimmed events adds tombstones to the shared store
    void lookups_doNotFindExpiredEvents() throws IOException {
        assertThat(call("EGET " + firstId).isNull()).isTrue();
        assertThat(call("EERASE trimmed 0 9").get("events").number()).isZero();
        assertThat(call("EERASE deleted - +").get("events").number()).isZero();
        assertThat(call("ETRIM deleted ALL").get("events").number()).isZero();
        assertThat(call("EERASED reborn").elements().getFirst().get("waiting").number())
                .isEqualTo(stage == Stage.HIDDEN ? 1 : 0);
        for (String stream : STREAMS) {
            RespReply generation = call("ESLIFE " + stream);
            assertThat(generation.get("begins").number())
                    .as(stream)
                    .isEqualTo(stream.equals("deleted") || stream.equals("reborn") ? 5 : 0);
            assertThat(generation.get("first_version").isNull()).isEqualTo(left(stream).isEmpty());
            assertThat(generation.get("last_version").number()).isEqualTo(end(stream) - 1);
        }
    }
}
