package io.sierra.server.contract;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.sierra.protocol.id.PartitionKey;
import io.sierra.protocol.id.StreamId;
import io.sierra.server.commands.events.EventDeletionRequest;
import io.sierra.server.testing.AbstractServerTest;
import io.sierra.server.testing.RealServer;
import io.sierra.server.testing.RespClient;
import io.sierra.server.testing.RespReply;
import io.sierra.storage.erase.Expiry;
import io.sierra.storage.meta.FormatFeatures;
import io.sierra.storage.read.ExpiryTombstoneFactory;
import io.sierra.storage.read.NewTombstone;
import io.sierra.testing.IntegrationTest;
import java.io.IOException;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests ETRIM, XTRIM and ESLIFE. */
@IntegrationTest
class TrimTest extends AbstractServerTest<RealServer> {
    private static final String ID = "0190a000-0000-7000-8000-000000000001";
    private static final String KEY = StreamId.of("客户-1").defaultPartitionKey().toString();

    @Override
    protected RealServer newServer() throws IOException {
        return new RealServer();
    }

    @BeforeEach
    void fill() throws IOException {
        for (int i = 0; i < 5; i++) {
            call("EAPPEND 客户-1 Named größe TIMESTAMP " + (1000 + i));
        }
    }

    private RespReply call(String command) throws IOException {
        return RespReply.parse(
                client.call(new String(command.getBytes(UTF_8), ISO_8859_1).split(" ")));
    }

    /** Returns the reply on one line, without the length prefixes of strings. */
    private String line(String command) throws IOException {
        return client.callWithText(command.split(" "))
                .replaceAll("\\$\\d+\r\n", "")
                .replace("\r\n", " ")
                .strip();
    }

    private List<Long> versions(String stream) throws IOException {
        return call("ESCAN " + stream + " - + PARTITION_KEY " + KEY).events().stream()
                .map(event -> event.get("stream_version").number())
                .toList();
    }

    @ParameterizedTest
    @CsvSource({"6", "20240101", "1767225600000", "18446744073709551615", "6 FORCE"})
    void trimBefore_beyondTheNextVersion_removesNothing(String version) throws IOException {
        assertThat(line("ETRIM 客户-1 BEFORE " + version))
                .startsWith("-INVALIDARG version ")
                .contains(" is beyond the end of the stream, whose next version is 5: ");
        assertThat(versions("客户-1")).hasSize(5);
    }

    @Test
    void trimWithoutKey_ofAStreamUnderAnotherKey_namesThatKey() throws IOException {
        call("EAPPEND keyed Named PARTITION_KEY " + KEY);

        for (String extent : List.of("KEEP 0", "BEFORE 1", "ALL", "ALL FORCE")) {
            assertThat(line("ETRIM keyed " + extent))
                    .startsWith("-INVALIDARG nothing was trimmed")
                    .endsWith("; add PARTITION_KEY " + KEY);
        }
        assertThat(line("ETRIM keyed ALL PARTITION_KEY " + KEY)).contains(" events :1 ");
        assertThat(line("ETRIM keyed ALL")).endsWith(" events :0");
    }

    @Test
    void trimWithoutKey_ofAStreamUnderItsDefaultKey_ignoresOtherKeys() throws IOException {
        call("EAPPEND shared Named");
        call("EAPPEND shared Named PARTITION_KEY " + KEY);

        assertThat(line("ETRIM shared KEEP 0")).contains(" events :1 ");
        assertThat(line("ETRIM shared KEEP 0")).endsWith(" events :0");
        String deletion = "ETRIM shared ALL EVENT_ID " + ID;
        assertThat(line(deletion)).startsWith("*4 ").as("a retry").isEqualTo(line(deletion));
        assertThat(versions("shared")).hasSize(1);
    }

    @ParameterizedTest
    @CsvSource({"shared", "shared~"})
    void repeatedDeletion_doesNotNameAnUnrelatedStream(String stream) throws IOException {
        PartitionKey key = StreamId.of("shared").defaultPartitionKey();
        call("EAPPEND " + stream + " Named PARTITION_KEY " + key);
        call("EAPPEND " + stream + " Named PARTITION_KEY " + KEY);

        assertThat(line("ETRIM " + stream + " ALL")).contains(" events :1 ");
        assertThat(line("ETRIM " + stream + " ALL")).endsWith(" events :0");
        assertThat(versions(stream)).hasSize(1);
    }

    @Test
    void trimWithoutKey_ofSnapshots_usesTheKeyOfTheirStream() throws IOException {
        call("EMAPPEND " + KEY + " 客户-1~ Snapshot".repeat(3));

        assertThat(line("ETRIM 客户-1~ KEEP 1")).contains(" events :2 ");

        call("EAPPEND 客户-1~ Snapshot");
        assertThat(line("ETRIM 客户-1~ ALL")).contains("; add PARTITION_KEY " + KEY + " or ");
        assertThat(versions("客户-1~")).containsExactly(2L);
    }

    @Test
    void trimWithoutKey_ofSnapshots_findsThemIfBothKeysShareAPartition() throws IOException {
        String stream =
                Stream.iterate(0, i -> i + 1)
                        .map(i -> "user-" + i)
                        .filter(id -> partitionOf(id) == partitionOf(id + "~"))
                        .findFirst()
                        .orElseThrow();
        PartitionKey key = StreamId.of(stream).defaultPartitionKey();
        call("EAPPEND " + stream + "~ Snapshot PARTITION_KEY " + key);

        assertThat(line("ETRIM " + stream + "~ KEEP 0")).contains(" events :1 ");
    }

    private int partitionOf(String stream) {
        return server.node().partitioning().partitionOf(StreamId.of(stream).defaultPartitionKey());
    }

    @Test
    void eslife_optionallyReportsTheNewestTrimmedTimestamp() throws IOException {
        assertThat(line("ESLIFE 客户-1 WITH TRIMMED")).endsWith(" latest_trimmed_time $-1");
        call("ETRIM 客户-1 KEEP 2");
        assertThat(line("ESLIFE 客户-1 PARTITION_KEY " + KEY + " WITH TRIMMED"))
                .startsWith("*10 ")
                .endsWith(" latest_trimmed_time :1002");
    }

    @Test
    void trimKeepAndBefore_reportTheRemovedEvents() throws IOException {
        assertThat(line("ESLIFE 客户-1"))
                .isEqualTo("*8 begins :0 first_version :0 last_version :4 can_expire :0");

        assertThat(line("ETRIM 客户-1 KEEP 3"))
                .startsWith("*14 stream_id 客户-1 events :2 first_version :0 last_version :1 ");
        assertThat(line("ETRIM 客户-1 BEFORE 3"))
                .startsWith("*14 stream_id 客户-1 events :1 first_version :2 last_version :2 ");

        assertThat(versions("客户-1")).containsExactly(3L, 4L);
        assertThat(line("ESLIFE 客户-1"))
                .isEqualTo("*8 begins :0 first_version :3 last_version :4 can_expire :1");
        assertThat(line("ETRIM 客户-1 BEFORE 5")).contains(" events :2 ");
        call("EAPPEND 客户-1 Named");
        assertThat(versions("客户-1")).as("later events stay").containsExactly(5L);
    }

    @Test
    void trimAll_removesSnapshots_andFreesTheStreamId() throws IOException {
        call("EAPPEND 客户-1~ Snapshot PARTITION_KEY " + KEY);

        assertThat(call("ETRIM 客户-1 ALL").get("events").number()).isEqualTo(5);

        assertThat(versions("客户-1~")).isEmpty();
        assertThat(line("ESLIFE 客户-1"))
                .startsWith("*8 begins :5 first_version $-1 last_version :4");
        assertThat(line("EAPPEND 客户-1 A EXPECTED_VERSION exists")).startsWith("-WRONGVER");
        assertThat(line("EAPPEND 客户-1 A EXPECTED_VERSION empty")).contains("stream_version :5 ");
        assertThat(line("ESLIFE 客户-1")).startsWith("*8 begins :5 first_version :5 last_version :5");
    }

    @Test
    void trimAll_removesAnEventAppendedJustBeforeTheTombstone() throws IOException {
        deleteWithConcurrentAppends(1);

        assertThat(line("ESLIFE 客户-1"))
                .startsWith("*8 begins :6 first_version $-1 last_version :5");
    }

    @Test
    void trimAll_terminatesDespiteContinuousAppends() throws IOException {
        EventDeletionRequest.Stored stored = deleteWithConcurrentAppends(Integer.MAX_VALUE);

        assertThat(versions("客户-1")).containsExactly(stored.lastVersion() + 1);
    }

    /** Deletes the stream, racing against {@code events} appends that each commit first. */
    private EventDeletionRequest.Stored deleteWithConcurrentAppends(int events) throws IOException {
        StreamId stream = StreamId.of("客户-1");
        PartitionKey key = stream.defaultPartitionKey();
        int[] left = {events};
        EventDeletionRequest.Maker maker =
                (reader, partitionId, watermark, user) -> {
                    NewTombstone order =
                            ExpiryTombstoneFactory.createTrimAll(
                                    reader, partitionId, stream, key, watermark, null, user);
                    if (left[0]-- > 0) {
                        call("EAPPEND 客户-1 Named");
                    }
                    return order;
                };
        return Objects.requireNonNull(
                new EventDeletionRequest(stream, key, /* id= */ null, Expiry.Trim.EVENT_NAME)
                        .appendTombstone(server.node(), "default", maker));
    }

    @Test
    void listsAndCounts_excludeExpiredEvents() throws IOException {
        call("EAPPEND größe Named");
        call("ETRIM größe ALL");
        call("ETRIM 客户-1 KEEP 2");

        assertThat(line("KEYS *")).contains("客户-1").doesNotContain("größe");
        assertThat(line("XLEN 客户-1")).isEqualTo(":2");
        assertThat(line("ECOUNT PREFIX 客户")).isEqualTo("*4 streams :1 events :2");
        assertThat(line("ECOUNT PREFIX größe")).isEqualTo("*4 streams :0 events :0");
        assertThat(call("ECOUNT").get("events").number()).as("with the orders").isEqualTo(4);
        // INFO waits only briefly for the count, so poll.
        long deadline = System.nanoTime() + TimeUnit.SECONDS.toNanos(30);
        while (!line("INFO persistence").contains(" events:4 ")) {
            assertThat(System.nanoTime() - deadline).isNegative();
        }
    }

    @Test
    void ifExists_rejectsTheLastVersionOfADeletedStream() throws IOException {
        String append = "EMAPPEND " + KEY + " 客户-1 Named EXPECTED_VERSION ";
        assertThat(line(append + "4 IF_EXISTS")).contains("stream_version :5 ");
        call("ETRIM 客户-1 ALL");

        assertThat(line(append + "5 if_exists"))
                .startsWith("-WRONGVER current stream version is empty but expected exists");
        assertThat(line(append + "5 IF_EXISTS Named"))
                .startsWith("-INVALIDARG IF_EXISTS is valid only at the end");
        line(append + "5");
        call("MULTI");
        assertThat(line(append + "6 IF_EXISTS"))
                .startsWith("-INVALIDARG IF_EXISTS is not allowed inside MULTI");
    }

    @Test
    void trimAll_ofAnEmptiedStream_endsTheStreamGeneration() throws IOException {
        call("ETRIM 客户-1 KEEP 0");
        assertThat(line("ESLIFE 客户-1")).startsWith("*8 begins :0 first_version $-1 ");

        assertThat(line("ETRIM 客户-1 ALL")).isEqualTo("*4 stream_id 客户-1 events :0");

        assertThat(line("ESLIFE 客户-1")).startsWith("*8 begins :5 ");
    }

    @Test
    void retryWithSameId_doesNotTrimNewerEvents() throws IOException {
        RespReply first = call("ETRIM 客户-1 ALL EVENT_ID " + ID);
        call("EAPPEND 客户-1 Named");

        assertThat(call("ETRIM 客户-1 ALL EVENT_ID " + ID)).isEqualTo(first);
        assertThat(line("EERASE 客户-1 - + EVENT_ID " + ID)).startsWith("-IDCONFLICT");
        assertThat(line("ETRIM other ALL EVENT_ID " + ID)).startsWith("-IDCONFLICT");
        assertThat(versions("客户-1")).containsExactly(5L);
    }

    @ParameterizedTest
    @CsvSource({"$processor-größe-1, ProcessorChanged", "$group-größe, GroupChanged"})
    void latestCheckpoint_isKept_evenIfOtherEventsFollowIt(String stream, String name)
            throws IOException {
        for (String event : List.of(name, name, name, "Other")) {
            server.appendUnchecked(stream, StreamId.of(stream).defaultPartitionKey(), event, "{}");
        }

        assertThat(line("ETRIM " + stream + " ALL"))
                .startsWith(
                        "-INVALIDARG event 2 of stream " + stream + " has its latest positions");
        assertThat(call("ETRIM " + stream + " KEEP 0").get("last_version").number()).isOne();
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            quoteCharacter = '"',
            textBlock =
                    """
                    ETRIM nobody ALL | *4 stream_id nobody events :0
                    ETRIM 客户-1 KEEP 5 | *4 stream_id 客户-1 events :0
                    ETRIM 客户-1 KEEP 18446744073709551615 | *4 stream_id 客户-1 events :0
                    ETRIM 客户-1 BEFORE 0 | *4 stream_id 客户-1 events :0
                    ETRIM $users ALL | -INVALIDARG stream $users is a system stream and cannot be erased or trimmed
                    ETRIM $erased KEEP 1 | -INVALIDARG stream $erased is a system stream and cannot be erased or trimmed
                    ETRIM 客户-1 | -INVALIDARG unexpected end of input: expected KEEP, BEFORE or ALL
                    ETRIM 客户-1 KEEP -1 | -INVALIDARG unexpected string: expected number after KEEP, but got '-1'
                    ETRIM 客户-1 ALL 3 | -INVALIDARG unexpected string: expected PARTITION_KEY, EVENT_ID, FORCE or end of input, but got '3'
                    DEL 客户-1 | -ERR unknown command 'DEL': use ETRIM <stream_id> ALL to delete a stream permanently
                    XTRIM nobody MAXLEN 0 | :0
                    XTRIM nobody MAXLEN 0 KEEPREF | :0
                    XTRIM 客户-1 MAXLEN | -ERR wrong number of arguments for 'xtrim' command
                    XTRIM 客户-1 KEEP 1 | -ERR syntax error
                    XTRIM 客户-1 MAXLEN -1 | -ERR The MAXLEN argument must be >= 0.
                    XTRIM 客户-1 MAXLEN größe | -ERR value is not an integer or out of range
                    XTRIM 客户-1 MINID größe | -ERR Invalid stream ID specified as stream command argument
                    XTRIM 客户-1 MAXLEN 1 LIMIT 1 | -ERR syntax error, LIMIT cannot be used without the special ~ option
                    XTRIM $users MAXLEN 0 | -INVALIDARG stream $users is a system stream and cannot be erased or trimmed
                    ESLIFE nobody | *8 begins :0 first_version $-1 last_version $-1 can_expire :0
                    """)
    void edgeCases_leaveTheStoreUnchanged(String command, String reply) throws IOException {
        assertThat(line(command)).isEqualTo(reply);
        assertThat(server.node().features()).doesNotContain(FormatFeatures.EXPIRED);
    }

    @ParameterizedTest
    @CsvSource({
        "MAXLEN 2, 3",
        "MAXLEN = 0, 5",
        "maxlen 5, 0",
        "MAXLEN 9223372036854775807, 0",
        "MINID 1002-2, 2",
        "MINID = 1002, 2",
        "MINID 1002-3, 3",
        "MINID 0, 0",
        "MINID 2000, 5",
        "MAXLEN ~ 2, 0",
        "MAXLEN ~ 0, 5",
        "MAXLEN ~ 0 LIMIT 2, 2",
        "MINID ~ 2000 LIMIT 0, 5"
    })
    void xtrim_returnsTheNumberOfRemovedEntries(String options, int removed) throws IOException {
        assertThat(call("XTRIM 客户-1 " + options).number()).isEqualTo(removed);
        assertThat(versions("客户-1")).hasSize(5 - removed);
    }

    @Test
    void approximateXtrim_removesNothingBelowAHundredEntries() throws IOException {
        call("EMAPPEND " + KEY + " 客户-1 Named".repeat(100));

        assertThat(call("XTRIM 客户-1 MAXLEN ~ 6").number()).isZero();
        assertThat(call("XTRIM 客户-1 MAXLEN ~ 5").number()).isEqualTo(100);
        assertThat(call("XTRIM 客户-1 MINID 1001").number()).isZero();
        assertThat(call("XTRIM 客户-1 MAXLEN 4").number()).isOne();
    }

    @Test
    void xtrim_keepsUnacknowledgedEntries() throws IOException {
        call("XGROUP CREATE 客户-1 größe 0");
        assertThat(call("XTRIM 客户-1 MAXLEN 0").number()).as("not delivered").isZero();
        call("XREADGROUP GROUP größe worker COUNT 4 STREAMS 客户-1 >");
        assertThat(call("XACK 客户-1 größe 1000-0 1001-1 1003-3").number()).isEqualTo(3);

        assertThat(call("XTRIM 客户-1 MAXLEN 0").number()).isEqualTo(2);
        assertThat(call("XTRIM 客户-1 MINID 2000").number()).isZero();

        assertThat(call("ETRIM 客户-1 KEEP 1 FORCE").get("events").number()).isEqualTo(2);
        assertThat(line("XREADGROUP GROUP größe worker STREAMS 客户-1 >")).contains("1004-4");
    }

    @Test
    void partitionGroup_continuesAfterTrimmedEvents() throws Exception {
        call("ETRIM 客户-1 KEEP 1");
        try (RespClient member = server.connect()) {
            member.call("HELLO", "3");
            String id =
                    RespReply.parse(
                                    member.call(
                                            "EPSUB * FROM 0 WITH GROUP g NAMES 1 Named".split(" ")))
                            .text();
            List<RespReply> push = RespReply.read(member).elements();
            while (!push.getFirst().text().equals("message")) {
                push = RespReply.read(member).elements();
            }

            assertThat(push.getLast().get("stream_version").number()).isEqualTo(4);
            assertThat(line("EACK " + id + " " + push.get(2).number())).isEqualTo("+OK");
        }
    }

    @Test
    void trimInATransaction_isRejected() throws IOException {
        call("MULTI");
        assertThat(line("ETRIM 客户-1 ALL")).startsWith("-");
        call("EXEC");
        assertThat(versions("客户-1")).hasSize(5);
    }

    @Test
    void trim_requiresErasePermissionOnStreamAndSnapshots() throws IOException {
        call("EAPPEND 客户-1~ Snapshot PARTITION_KEY " + KEY);
        call("EAPPEND hidden Named");
        call("ACL SETUSER writer on nopass ~客户-1 +@write +@read");
        try (RespClient writer = server.connect()) {
            writer.call("AUTH", "writer", "any");
            assertThat(writer.callWithText("ETRIM", "客户-1", "KEEP", "4")).startsWith("-NOPERM");
            assertThat(writer.callWithText("XTRIM", "客户-1", "MAXLEN", "4")).startsWith("-NOPERM");
            call("ACL SETUSER writer +@erase");
            assertThat(writer.call("ETRIM", "hidden", "KEEP", "0")).startsWith("-NOPERM");
            assertThat(writer.call("ESLIFE", "hidden")).startsWith("-NOPERM");
            assertThat(writer.callWithText("ETRIM", "客户-1", "KEEP", "4")).startsWith("*14");
            assertThat(writer.callWithText("ETRIM", "客户-1", "ALL")).startsWith("-NOPERM");
            call("ACL SETUSER writer ~客户-1~");
            assertThat(writer.callWithText("ETRIM", "客户-1", "ALL")).startsWith("*14");
            assertThat(writer.callWithText("ESLIFE", "客户-1")).contains("begins\r\n:5\r\n");
        }
    }
}
