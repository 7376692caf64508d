package io.sierra.server.contract;

import static org.assertj.core.api.Assertions.assertThat;

import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import io.sierra.consumers.streamgroups.GroupStatus;
import io.sierra.consumers.streamgroups.GroupTrimLimits;
import io.sierra.consumers.streamgroups.StreamGroup;
import io.sierra.protocol.id.PartitionKey;
import io.sierra.protocol.id.StreamId;
import io.sierra.server.testing.RealCluster;
import io.sierra.server.testing.RealServer;
import io.sierra.server.testing.RespReply;
import io.sierra.testing.IntegrationTest;
import io.sierra.testing.SystemTest;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.util.List;
import java.util.UUID;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.slf4j.LoggerFactory;

/** Tests Redis-style consumer groups on a single node. The expected replies match Redis 8.8. */
@IntegrationTest
final class StreamConsumerGroupTest {
    private static final String NEVER_DUE = "99999999";

    private static RealServer server;
    private static int streams;

    private StreamConsumerClient worker;

    /** A stream with the entries 1-0 to 4-3 and the group {@code g}, which has read nothing. */
    private String s;

    @BeforeAll
    static void start() throws IOException {
        server = new RealServer(settings -> settings.pageBytes = 64 << 10);
    }

    @AfterAll
    static void stop() throws IOException {
        server.close();
    }

    @BeforeEach
    void connect() throws IOException {
        worker = new StreamConsumerClient(server.connect());
        s = "{客户-" + streams++ + "}";
        worker.add(s, 0, 4);
        assertThat(call("XGROUP CREATE @ g 0")).isEqualTo("OK");
    }

    @AfterEach
    void disconnect() throws IOException {
        worker.close();
    }

    /** Sends a command. In both the command and the reply, {@code @} stands for the stream id. */
    private String call(String line) throws IOException {
        return worker.call(line.replace("@", s)).replace(s, "@");
    }

    private List<String> take(String options) throws IOException {
        return StreamConsumerClient.idsIn(
                worker.ask(("XREADGROUP GROUP g " + options).replace("@", s)));
    }

    private long events() throws IOException {
        return worker.ask("XLEN $pending-" + s).number();
    }

    /** Returns a new consumer that is blocked in XREADGROUP. */
    private StreamConsumerClient blocked(String consumer, String options) throws Exception {
        StreamConsumerClient other = new StreamConsumerClient(server.connect());
        other.send(("XREADGROUP GROUP g " + consumer + " " + options).replace("@", s));
        while (!call("XINFO CONSUMERS @ g").contains("name " + consumer + " ")) {
            Thread.sleep(1);
        }
        return other;
    }

    @Test
    void entriesAreSharedAndStayPendingUntilAcknowledged() throws IOException {
        assertThat(call("XREADGROUP GROUP g größe COUNT 2 STREAMS @ >"))
                .isEqualTo("[[@ [[1-0 [n 0]] [2-1 [n 1]]]]]");
        assertThat(take("b STREAMS @ >")).containsExactly("3-2", "4-3");
        assertThat(call("XREADGROUP GROUP g b STREAMS @ >")).isEqualTo("nil");
        assertThat(call("XPENDING @ g")).isEqualTo("[:4 1-0 4-3 [[b 2] [größe 2]]]");

        assertThat(call("XACK @ g 1-0 1-0 3-2 999999-1 9-9")).isEqualTo(":2");

        assertThat(take("größe STREAMS @ 0")).containsExactly("2-1");
        assertThat(call("XREADGROUP GROUP g größe STREAMS @ 2-1")).isEqualTo("[[@ []]]");
        assertThat(worker.pending(s)).containsExactly("2-1 größe 2", "4-3 b 1");
        assertThat(call("XINFO GROUPS @"))
                .isEqualTo(
                        "[[name g consumers :2 pending :2 last-delivered-id 4-3 entries-read :4 lag"
                                + " :0]]");
    }

    @Test
    void entriesReadOption_affectsLagOnlyForAnExistingEntryId() throws IOException {
        assertThat(call("XGROUP SETID @ g 0 ENTRIESREAD 7")).isEqualTo("OK");

        assertThat(call("XINFO GROUPS @")).endsWith("entries-read :4 lag :4]]");

        assertThat(call("XGROUP SETID @ g 1-0 ENTRIESREAD 7")).isEqualTo("OK");

        assertThat(call("XINFO GROUPS @")).endsWith("entries-read :4 lag :0]]");
    }

    @Test
    void resp3_repliesWithMaps() throws IOException {
        call("HELLO 3");

        assertThat(call("XREADGROUP GROUP g a COUNT 1 STREAMS @ >")).isEqualTo("{@ [[1-0 [n 0]]]}");
        assertThat(call("XINFO CONSUMERS @ g"))
                .matches("\\[\\{name a pending :1 idle :\\d+ inactive :\\d+}]");
        assertThat(call("XINFO STREAM @ FULL").replaceAll("\\d{13}", "t"))
                .endsWith(
                        "groups [{name g last-delivered-id 1-0 entries-read :1 lag :3 pel-count :1"
                                + " nacked-count :0 pending [[1-0 a :t :1]] consumers [{name a"
                                + " seen-time :t active-time :t pel-count :1 pending [[1-0 :t"
                                + " :1]]}]}]}");
    }

    @Test
    void callsThatChangeNothing_storeNoEvent() throws IOException {
        take("a NOACK STREAMS @ >");
        long before = events();

        assertThat(take("a BLOCK 5 STREAMS @ >")).isEmpty();
        assertThat(take("a STREAMS @ 0")).isEmpty();
        assertThat(call("XPENDING @ g")).isEqualTo("[:0 nil nil nil]");
        assertThat(call("XAUTOCLAIM @ g a 0 0")).isEqualTo("[0-0 [] []]");
        assertThat(call("XACK @ g 1-0")).isEqualTo(":0");
        assertThat(call("XACK @ other 1-0")).isEqualTo(":0");
        assertThat(call("XGROUP CREATE @ g 0"))
                .isEqualTo("-BUSYGROUP Consumer Group name already exists");

        assertThat(events()).isEqualTo(before);
    }

    @Test
    void xgroupSetIdAndDestroy_repositionAndDeleteTheGroup() throws IOException {
        assertThat(call("XGROUP SETID @ g 2-1")).isEqualTo("OK");
        assertThat(take("a COUNT 1 STREAMS @ >")).containsExactly("3-2");
        call("XGROUP SETID @ g $");
        assertThat(take("a STREAMS @ >")).isEmpty();
        call("XGROUP SETID @ g 3-0"); // a foreign id is resolved by its timestamp
        assertThat(take("b STREAMS @ >")).containsExactly("3-2", "4-3");
        assertThat(worker.pending(s)).containsExactly("3-2 b 1", "4-3 b 1");

        assertThat(call("XGROUP DESTROY @ g")).isEqualTo(":1");
        assertThat(call("XGROUP DESTROY @ g")).isEqualTo(":0");
        assertThat(call("XINFO GROUPS @")).isEqualTo("[]");
    }

    @Test
    void mkStream_createsTheStream() throws IOException {
        assertThat(call("EXISTS @:new")).isEqualTo(":0");

        assertThat(call("XGROUP CREATE @:new g $ MKSTREAM")).isEqualTo("OK");

        assertThat(call("EXISTS @:new")).isEqualTo(":1");
        assertThat(call("TYPE @:new")).isEqualTo("stream");
        assertThat(call("XLEN @:new")).isEqualTo(":0");
        assertThat(call("XINFO STREAM @:new"))
                .startsWith("[length :0")
                .endsWith("groups :1 first-entry nil last-entry nil]");
        assertThat(call("XINFO GROUPS @:new"))
                .endsWith("last-delivered-id 0-0 entries-read nil lag :0]]");
        worker.add(s + ":new", 0, 1);
        assertThat(take("a STREAMS @:new >")).containsExactly("1-0");
    }

    @Test
    void streamWithCustomPartitionKey_storesItsGroupsUnderThatKey() throws IOException {
        String key = " PARTITION_KEY 0194d0f0-0000-7000-8000-000000000001";
        call("EAPPEND keyed Placed TIMESTAMP 5 PAYLOAD x" + key);

        assertThat(call("XGROUP CREATE keyed g 0")).isEqualTo("OK");

        assertThat(call("XREADGROUP GROUP g a STREAMS keyed >"))
                .startsWith("[[keyed [[5-0 [name Placed payload x");
        assertThat(call("ESVER $pending-keyed" + key)).isEqualTo(":1");
        assertThat(call("XINFO GROUPS keyed")).contains("pending :1");
    }

    @Test
    void xclaim_transfersPendingEntries() throws IOException {
        take("a COUNT 3 STREAMS @ >");

        assertThat(call("XCLAIM @ g b " + NEVER_DUE + " 1-0")).isEqualTo("[]");
        assertThat(call("XCLAIM @ g b 0 1-0 4-3 7-1")).isEqualTo("[[1-0 [n 0]]]");
        assertThat(call("XCLAIM @ g b 0 2-1 JUSTID IDLE 500000")).isEqualTo("[2-1]");
        assertThat(call("XCLAIM @ g c 0 4-3 9-9 FORCE RETRYCOUNT 7 JUSTID LASTID 4-3"))
                .isEqualTo("[4-3]");

        assertThat(worker.pending(s)).containsExactly("1-0 b 2", "2-1 b 1", "3-2 a 1", "4-3 c 7");
        assertThat(call("XPENDING @ g IDLE 400000 - + 10")).matches("\\[\\[2-1 b :5\\d{5} :1]]");
        assertThat(call("XPENDING @ g (1-0 3 10 a")).matches("\\[\\[3-2 a :\\d+ :1]]");
        assertThat(take("a STREAMS @ >")).isEmpty();
        assertThat(call("XREADGROUP GROUP g d CLAIM 400000 STREAMS @ >"))
                .matches("\\[\\[@ \\[\\[2-1 \\[n 1] :5\\d{5} :1]]]]");
    }

    @Test
    void autoClaim_resumesAtItsCursor() throws IOException {
        take("a STREAMS @ >");

        assertThat(call("XAUTOCLAIM @ g b 0 - COUNT 1")).isEqualTo("[2-1 [[1-0 [n 0]]] []]");
        assertThat(call("XAUTOCLAIM @ g b 0 2-1 COUNT 2 JUSTID")).isEqualTo("[4-3 [2-1 3-2] []]");
        assertThat(call("XAUTOCLAIM @ g b 0 4-3 JUSTID")).isEqualTo("[0-0 [4-3] []]");
        assertThat(worker.pending(s)).containsExactly("1-0 b 2", "2-1 b 1", "3-2 b 1", "4-3 b 1");
    }

    @Test
    void autoClaim_findsIdleEntriesAfterManyRecentOnes() throws IOException {
        worker.add(s, 4, 200);
        take("a STREAMS @ >");
        call("XCLAIM @ g a 0 200-199 IDLE 500000 JUSTID");

        assertThat(call("XAUTOCLAIM @ g b 400000 0 COUNT 1 JUSTID"))
                .isEqualTo("[201-200 [200-199] []]");
    }

    @Test
    void nackedEntries_areImmediatelyClaimable() throws IOException {
        take("a COUNT 3 STREAMS @ >");

        assertThat(call("XNACK @ g SILENT IDS 2 1-0 4-3")).isEqualTo(":1");
        assertThat(call("XNACK @ g FATAL IDS 1 2-1")).isEqualTo(":1");
        assertThat(call("XNACK @ g FAIL IDS 1 4-3 FORCE RETRYCOUNT 5")).isEqualTo(":1");
        assertThat(call("XGROUP DELCONSUMER @ g a")).isEqualTo(":1");

        assertThat(call("XPENDING @ g - + 10"))
                .isEqualTo(
                        "[[1-0  :-1 :0] [2-1  :-1 :9223372036854775807] [3-2  :-1 :1] [4-3  :-1"
                                + " :5]]");
        assertThat(take("c COUNT 2 CLAIM " + NEVER_DUE + " STREAMS @ >"))
                .containsExactly("1-0", "2-1");
        assertThat(call("XAUTOCLAIM @ g b " + NEVER_DUE + " 0 JUSTID"))
                .isEqualTo("[0-0 [3-2 4-3] []]");
    }

    @Test
    void fatalEntry_withoutALimit_isLoggedAsClaimable_andCountsUntilClaimed() throws IOException {
        Logger logger =
                (Logger)
                        LoggerFactory.getLogger(
                                "io.sierra.consumers.streamgroups.LoadedConsumerGroups");
        ListAppender<ILoggingEvent> log = new ListAppender<>();
        log.start();
        logger.addAppender(log);
        try {
            take("a COUNT 1 STREAMS @ >");
            call("XNACK @ g FATAL IDS 1 1-0");
        } finally {
            logger.detachAppender(log);
        }

        assertThat(log.list)
                .extracting(ILoggingEvent::getFormattedMessage)
                .filteredOn(message -> message.contains(s))
                .singleElement()
                .asString()
                .contains("other consumers can claim it")
                .doesNotContain("parked");
        assertThat(call("ESUBS WORKERS 0 @")).contains("set_aside :1");
        assertThat(call("XAUTOCLAIM @ g b 0 0 JUSTID")).isEqualTo("[0-0 [1-0] []]");
        assertThat(call("ESUBS WORKERS 0 @")).contains("set_aside :0");
    }

    @Test
    void erasedEntries_areSkipped_andRemovedFromThePendingList() throws IOException {
        take("a COUNT 2 STREAMS @ >");
        assertThat(call("EERASE @ - +")).doesNotStartWith("-");
        worker.add(s, 4, 1);

        assertThat(call("XREADGROUP GROUP g a STREAMS @ 0"))
                .isEqualTo("[[@ [[1-0 nil] [2-1 nil]]]]");
        assertThat(take("a STREAMS @ >")).containsExactly("5-4");
        assertThat(call("XAUTOCLAIM @ g b 0 0")).isEqualTo("[0-0 [[5-4 [n 4]]] [1-0 2-1]]");
        assertThat(worker.pending(s)).containsExactly("5-4 b 2");
    }

    @Test
    void trimmedEntries_areRemovedFromThePendingList_andCounted() throws IOException {
        take("a COUNT 2 STREAMS @ >");
        assertThat(call("XNACK @ g FATAL IDS 1 1-0")).isEqualTo(":1");
        StreamId id = StreamId.of(s);
        PartitionKey key = server.node().keyRule().keyOf(id);

        assertThat(call("ETRIM @ BEFORE 3 FORCE")).contains("events :3");

        assertThat(call("XINFO GROUPS @")).endsWith("lag :1]]");
        assertThat(server.streamGroups().trimLimits(id, key))
                .isEqualTo(new GroupTrimLimits(3, GroupTrimLimits.NONE));
        assertThat(worker.pending(s)).isEmpty();
        assertThat(call("XAUTOCLAIM @ g b 0 0")).isEqualTo("[0-0 [] []]");
        assertThat(server.streamGroups().recentlyUsedGroups())
                .contains(new GroupStatus(id, "g", 1, 0, 0, 2, 2));

        call("ETRIM @ ALL FORCE");

        assertThat(take("a BLOCK 1 STREAMS @ >")).isEmpty();
        assertThat(call("XGROUP CREATE @ h $")).isEqualTo("OK");
        assertThat(call("XADD @ 5-* n 4")).isEqualTo("5-4");
        assertThat(take("a STREAMS @ >")).containsExactly("5-4");
    }

    @Test
    void groupLog_cannotBeModifiedByClients() throws IOException {
        assertThat(call("EAPPEND $pending-@ Requests"))
                .startsWith("-INVALIDARG stream $pending-@ is a system stream");
        for (String command : List.of("EERASE $pending-@ - +", "ETRIM $pending-@ KEEP 0")) {
            assertThat(call(command))
                    .startsWith("-INVALIDARG stream $pending-@ is a system stream");
        }
    }

    @Test
    void groupLog_isHiddenUnlessRequestedByName() throws IOException {
        try (RealServer own = new RealServer();
                StreamConsumerClient one = new StreamConsumerClient(own.connect());
                StreamConsumerClient listener = new StreamConsumerClient(own.connect())) {
            for (int i = 0; i < 105; i++) { // more streams than one SCAN page
                one.call("XGROUP CREATE empty-" + i + " g 0 MKSTREAM");
            }
            one.call("XGROUP CREATE jobs g 0 MKSTREAM");
            one.add("jobs", 0, 1);

            assertThat(one.call("SCAN 0")).isEqualTo("[0 [jobs]]");
            assertThat(one.call("KEYS *")).isEqualTo("[jobs]");
            assertThat(one.call("KEYS $pending-j*")).isEqualTo("[$pending-jobs]");
            assertThat(one.call("DBSIZE")).isEqualTo(":1");
            assertThat(one.call("ECOUNT BY NAME"))
                    .isEqualTo("[streams :1 events :1 names [$entry :1]]");
            assertThat(one.call("ECOUNT PREFIX $pending-")).isEqualTo("[streams :106 events :106]");
            one.call("HELLO 3");
            listener.call("HELLO 3");
            assertThat(one.call("EPSUB * FROM 0")).doesNotStartWith("-");
            assertThat(StreamConsumerClient.show(one.read())).startsWith("[subscribe");
            assertThat(StreamConsumerClient.show(one.read())).contains("stream_id jobs ");
            assertThat(listener.call("EPSUB * FROM 0 WITH STREAMPREFIX $pending-j"))
                    .doesNotStartWith("-");
            assertThat(StreamConsumerClient.show(listener.read())).startsWith("[subscribe");
            assertThat(StreamConsumerClient.show(listener.read()))
                    .contains("stream_id $pending-jobs ");
        }
    }

    @Test
    void read_deliversOnlyEntriesThatFitInTheReply() throws IOException {
        take("a NOACK STREAMS @ >");
        for (int i = 0; i < 5; i++) {
            call("XADD @ * n " + "x".repeat(i == 4 ? 70_000 : 25_000));
        }

        assertThat(take("a STREAMS @ >")).hasSize(2);
        assertThat(worker.pending(s)).hasSize(2);
        assertThat(take("a STREAMS @ >")).hasSize(2);
        assertThat(take("a STREAMS @ >")).hasSize(1);
        assertThat(call("XAUTOCLAIM @ g b 0 0")).endsWith("] []]").doesNotStartWith("[0-0");
        assertThat(take("b STREAMS @ 0")).hasSize(2);
    }

    @Test
    void blockedWorkers_getOneEntryEach() throws Exception {
        call("XGROUP SETID @ g $");
        try (StreamConsumerClient a = blocked("a", "COUNT 1 BLOCK 0 STREAMS @ >");
                StreamConsumerClient b = blocked("b", "COUNT 1 BLOCK 0 STREAMS @ >")) {
            a.send("PING");

            worker.add(s, 4, 3);

            assertThat(
                            List.of(
                                    StreamConsumerClient.idsIn(a.read()),
                                    StreamConsumerClient.idsIn(b.read())))
                    .containsExactlyInAnyOrder(List.of("5-4"), List.of("6-5"));
            assertThat(a.read().string()).isEqualTo("PONG");
        }
    }

    @Test
    void blockedWorker_isWokenByAClaimableEntryOrGroupDeletion() throws Exception {
        take("a STREAMS @ >");
        try (StreamConsumerClient b = blocked("b", "CLAIM 600000 BLOCK 0 STREAMS @ >")) {
            call("XNACK @ g FAIL IDS 1 2-1");
            assertThat(StreamConsumerClient.idsIn(b.read())).containsExactly("2-1");
        }
        try (StreamConsumerClient c = blocked("c", "CLAIM 600000 BLOCK 0 STREAMS @ >")) {
            call("XCLAIM @ g a 0 3-2 IDLE 599900 JUSTID");
            assertThat(StreamConsumerClient.idsIn(c.read())).containsExactly("3-2");
        }
        try (StreamConsumerClient d = blocked("d", "BLOCK 0 STREAMS @ >")) {
            call("XGROUP DESTROY @ g");
            assertThat(d.read().text()).startsWith("NOGROUP");
        }
    }

    @Test
    void xreadgroup_readsFromSeveralStreams() throws Exception {
        call("XGROUP CREATE @:b g 0 MKSTREAM");

        assertThat(call("XREADGROUP GROUP g a STREAMS @ @:c > >"))
                .isEqualTo(
                        "-NOGROUP No such key '@:c' or consumer group 'g' in XREADGROUP with GROUP"
                                + " option");
        assertThat(call("XREADGROUP GROUP g a COUNT 1 STREAMS @:b @ > >"))
                .isEqualTo("[[@ [[1-0 [n 0]]]]]");
        assertThat(call("XREADGROUP GROUP g a STREAMS @:b @ 0 0"))
                .isEqualTo("[[@:b []] [@ [[1-0 [n 0]]]]]");

        call("XGROUP SETID @ g $");
        try (StreamConsumerClient b = blocked("b", "BLOCK 0 STREAMS @ @:b > >")) {
            worker.add(s + ":b", 0, 1);
            assertThat(StreamConsumerClient.show(b.read()))
                    .isEqualTo("[[" + s + ":b [[1-0 [n 0]]]]]");
        }
        worker.add(s, 4, 1);
        assertThat(take("a STREAMS @ >"))
                .as("the other line has forgotten the worker")
                .containsExactly("5-4");
    }

    @Test
    void veryManyStreams_areServedRoundRobin() throws IOException {
        StringBuilder names = new StringBuilder();
        for (int i = 0; i < 105; i++) {
            worker.add(s + i, 0, 2);
            call("XGROUP CREATE @" + i + " g 0");
            names.append(" @").append(i);
        }
        String read = "XREADGROUP GROUP g a COUNT 1 STREAMS" + names + " >".repeat(105);

        assertThat(call(read)).contains("[@99 ").doesNotContain("[@100 ");
        assertThat(call(read)).contains("[@104 [[1-0", "[@94 [[2-1").doesNotContain("[@95 ");
    }

    @Test
    void busyStream_doesNotStarveTheOthers() throws IOException {
        worker.add(s + "quiet", 0, 1);
        call("XGROUP CREATE @quiet g 0");
        for (int i = 0; i < 5; i++) {
            call("XADD @ * n " + "x".repeat(60_000)); // each nearly fills a page
        }

        assertThat(call("XREADGROUP GROUP g a STREAMS @ @quiet > >"))
                .contains("[@ [[1-0", "[@quiet [[1-0");
    }

    @Test
    void blockedClients_countsConnectionsRatherThanStreams() throws Exception {
        call("XGROUP SETID @ g $");
        call("XGROUP CREATE @b g $ MKSTREAM");
        call("XGROUP CREATE @c g $ MKSTREAM");
        RealCluster.await("no client is blocked", () -> hasBlockedClients(0));
        try (StreamConsumerClient a = blocked("a", "BLOCK 0 STREAMS @ >");
                StreamConsumerClient b = blocked("b", "BLOCK 0 STREAMS @ >")) {
            RealCluster.await("both count", () -> hasBlockedClients(2));
            try (StreamConsumerClient c = blocked("c", "BLOCK 0 STREAMS @ @b @c > > >")) {
                RealCluster.await("it counts once", () -> hasBlockedClients(3));
                call("XGROUP DESTROY @ g");
                assertThat(List.of(a.read(), b.read(), c.read())).allMatch(RespReply::isError);
                assertThat(hasBlockedClients(0)).isTrue();
            }
        }
    }

    private boolean hasBlockedClients(int count) {
        try {
            return call("INFO clients").contains("\nblocked_clients:" + count + "\r");
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    @Test
    void transactionOfOnlyAcknowledgements_repliesAsInRedis() throws IOException {
        String other = "untagged-" + streams;
        worker.add(other, 0, 1);
        call("XGROUP CREATE " + other + " g 0");
        take("a STREAMS @ " + other + " > >");

        assertThat(exec("XACK @ g 2-1", "XACK @ g 3-2")).isEqualTo("[:1 :1]");
        assertThat(exec("XACK @ g 1-0", "XACK @ g 2-1")).isEqualTo("[:1 :0]");
        assertThat(exec("XACK @ g 1-0", "XACK @ g 2-1")).isEqualTo("[:0 :0]");
        assertThat(
                        exec(
                                "XACK @ g 4-3",
                                "XACK @ g 4-3",
                                "XACK @ none 1-0",
                                "XACK " + other + " g 1-0"))
                .isEqualTo("[:1 :0 :0 :1]");
        assertThat(worker.pending(s)).isEmpty();
    }

    private String exec(String... lines) throws IOException {
        call("MULTI");
        for (String line : lines) {
            assertThat(call(line)).isEqualTo("QUEUED");
        }
        return call("EXEC");
    }

    @Test
    void repeatedAddOfAPendingEvent_isLogged() throws IOException {
        Logger logger =
                (Logger)
                        LoggerFactory.getLogger(
                                "io.sierra.consumers.streamgroups.DeduplicatedRequeueWarning");
        ListAppender<ILoggingEvent> log = new ListAppender<>();
        log.start();
        logger.addAppender(log);
        try {
            String add =
                    "XADD @ * name MailAsked payload {} metadata {} event_id " + UUID.randomUUID();
            String id = call(add);
            assertThat(call(add)).isEqualTo(id);
            call("XPENDING @ g"); // follows the check
            String idempotent = call("XADD @ IDMP p 1 * n 1");
            take("a STREAMS @ >");
            assertThat(call("XADD @ IDMP p 1 * n 1")).isEqualTo(idempotent);
            call("XPENDING @ g");
            assertThat(log.list).as("a producer's retries").isEmpty();

            assertThat(call(add)).isEqualTo(id);
            assertThat(call(add)).isEqualTo(id);
            call("XACK @ g " + id);

            assertThat(log.list)
                    .singleElement()
                    .extracting(ILoggingEvent::getFormattedMessage)
                    .asString()
                    .contains(s, id, "group g", "XNACK");
        } finally {
            logger.detachAppender(log);
        }
    }

    @Test
    void acknowledgementsOfAPipeline_precedeLaterReads() throws IOException {
        worker.add(s, 4, 196);
        List<String> ids = take("a STREAMS @ >");

        for (String id : ids) {
            worker.send("XACK " + s + " g " + id);
        }
        worker.send("XINFO GROUPS " + s);

        for (int i = 0; i < ids.size(); i++) {
            assertThat(worker.read().number()).isEqualTo(1);
        }
        assertThat(StreamConsumerClient.show(worker.read())).contains("pending :0");
        assertThat(ids).hasSize(200);
    }

    private String transaction(String result) throws IOException {
        call("MULTI");
        assertThat(call("XADD @:out IDMP g 1-0 7-* result " + result)).isEqualTo("QUEUED");
        assertThat(call("XACK @ g 1-0")).isEqualTo("QUEUED");
        return call("EXEC");
    }

    @Test
    void retriedTransaction_appendsAndAcknowledgesOnlyOnce() throws IOException {
        take("a COUNT 2 STREAMS @ >");

        assertThat(transaction("paid")).isEqualTo("[7-0 :1]");
        assertThat(transaction("paid")).isEqualTo("[7-0 :1]");
        assertThat(transaction("refused")).startsWith("-EXECABORT IDCONFLICT");

        assertThat(call("XLEN @:out")).isEqualTo(":1");
        assertThat(worker.pending(s)).containsExactly("2-1 a 1");

        call("XCLAIM @ g b 0 1-0 FORCE");
        assertThat(transaction("paid")).isEqualTo("[7-0 :1]");
        assertThat(worker.pending(s)).containsExactly("2-1 a 1");
    }

    @Test
    void transaction_acknowledgesAgainAfterSetId() throws IOException {
        for (int round = 0; round < 2; round++) {
            call("XGROUP SETID @ g 0");
            take("a COUNT 1 STREAMS @ >");
            call("MULTI");
            call("XACK @ g 1-0 2-1");
            call("XACK @ missing 1-0");
            call("XADD @:out 7-* n 1");
            assertThat(call("EXEC")).isEqualTo("[:1 :0 7-" + round + "]");
        }
    }

    @Test
    void transaction_acceptsADuplicateAcknowledgement() throws IOException {
        take("a COUNT 2 STREAMS @ >");
        call("MULTI");
        call("XACK @ g 1-0");
        call("XACK @ g 1-0");
        call("XADD @:out 7-* n 1");

        assertThat(call("EXEC")).isEqualTo("[:1 :0 7-0]");
        assertThat(worker.pending(s)).containsExactly("2-1 a 1");
    }

    @Test
    void abortedTransaction_acknowledgesNothing() throws IOException {
        take("a COUNT 1 STREAMS @ >");
        for (String other :
                List.of(
                        "XADD @:out 0-5 n 1",
                        "XADD elsewhere * n 1",
                        "XREADGROUP GROUP g a STREAMS @ >",
                        "XACK @ g x")) {
            call("MULTI");
            call(other);
            call("XACK @ g 1-0");

            assertThat(call("EXEC")).as(other).startsWith("-EXECABORT");
            assertThat(worker.pending(s)).containsExactly("1-0 a 1");
        }
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            quoteCharacter = '"',
            textBlock =
                    """
                    XGROUP CREATE @:no g 0 | ERR The XGROUP subcommand requires the key to exist. Note that for CREATE you may want to use the MKSTREAM option to create an empty stream automatically.
                    XGROUP CREATE @ h x | ERR Invalid stream ID specified as stream command argument
                    XGROUP CREATE @ h 0 FOO | ERR unknown subcommand or wrong number of arguments for 'CREATE'. Try XGROUP HELP.
                    XGROUP CREATE @ h 0 ENTRIESREAD -2 | ERR value for ENTRIESREAD must be positive or -1
                    XGROUP FOO @ g | ERR unknown subcommand 'FOO'. Try XGROUP HELP.
                    XGROUP SETID @ größe 0 | NOGROUP No such consumer group 'größe' for key name '@'
                    XINFO CONSUMERS @ h | NOGROUP No such consumer group 'h' for key name '@'
                    XPENDING @ h | NOGROUP No such key '@' or consumer group 'h'
                    XPENDING @ g - + | ERR syntax error
                    XPENDING @ g - (0-0 1 | ERR invalid end ID for the interval
                    XREADGROUP GROUP g a STREAMS @ @ > | ERR Unbalanced 'xreadgroup' list of streams: for each stream key an ID or '>' must be specified.
                    XREADGROUP COUNT 1 BLOCK 1 STREAMS @ > | ERR Missing GROUP option for XREADGROUP
                    XREADGROUP GROUP g a BLOCK -1 STREAMS @ > | ERR timeout is negative
                    XREADGROUP GROUP g a CLAIM x STREAMS @ > | ERR min-idle-time is not an integer or out of range
                    XCLAIM @ g a 0 1-0 IDLE | ERR Unrecognized XCLAIM option 'IDLE'
                    XCLAIM @ h a 0 1-0 | NOGROUP No such key '@' or consumer group 'h'
                    XAUTOCLAIM @ g a 0 0 COUNT 0 | ERR COUNT must be > 0
                    XNACK @ g FAIL IDS 2 1-0 | ERR number of IDs doesn't match numids
                    XNACK @ g BAD IDS 1 1-0 | ERR mode must be SILENT, FAIL, or FATAL
                    """)
    void errors_matchRedis(String command, String error) throws IOException {
        assertThat(call(command)).isEqualTo("-" + error);
    }

    @Test
    void overlongNames_areRejected() throws IOException {
        assertThat(call("XGROUP CREATE " + "x".repeat(246) + " g 0 MKSTREAM")).isEqualTo("OK");
        assertThat(call("XGROUP CREATE " + "x".repeat(247) + " g 0 MKSTREAM"))
                .contains("at most 246 bytes in length, but got 247");
        assertThat(call("EXISTS " + "x".repeat(255))).isEqualTo(":0");
        assertThat(call("XGROUP CREATECONSUMER @ g " + "ö".repeat(513)))
                .contains("name of a consumer must be at most 1024");
    }

    @Test
    void worker_requiresPermissionToReadTheStreamAndWriteItsGroupLog() throws IOException {
        try (RealServer own = new RealServer();
                StreamConsumerClient admin = new StreamConsumerClient(own.connect());
                StreamConsumerClient user = new StreamConsumerClient(own.connect())) {
            for (String stream : List.of("jobs", "seen", "secret")) {
                admin.add(stream, 0, 1);
                admin.call("XGROUP CREATE " + stream + " g 0");
            }
            admin.call(
                    "ACL SETUSER w on nopass +@all %R~jobs %W~$pending-jobs %R~seen"
                            + " ~$pending-secret");
            assertThat(user.call("AUTH w x")).isEqualTo("OK");

            assertThat(StreamConsumerClient.idsIn(user.ask("XREADGROUP GROUP g a STREAMS jobs >")))
                    .containsExactly("1-0");
            assertThat(user.call("XACK jobs g 1-0")).isEqualTo(":1");
            assertThat(user.call("XREADGROUP GROUP g a STREAMS jobs seen > >"))
                    .startsWith("-NOPERM");
            assertThat(user.call("XGROUP DESTROY secret g")).startsWith("-NOPERM");
            assertThat(user.call("XPENDING seen g")).isEqualTo("[:0 nil nil nil]");
            assertThat(user.call("XPENDING secret g"))
                    .isEqualTo(user.call("XPENDING nothing g").replace("nothing", "secret"));
            assertThat(user.call("XINFO GROUPS secret")).startsWith("-NOPERM");
            assertThat(user.call("EXISTS secret")).startsWith("-NOPERM");
        }
    }

    @Test
    void unacknowledgedEntries_areLimitedByMemory() throws IOException {
        try (RealServer own = new RealServer(settings -> settings.memoryBytes = 1 << 20);
                StreamConsumerClient one = new StreamConsumerClient(own.connect())) {
            for (int first = 0; first < 1100; first += 100) {
                one.add("jobs", first, 100);
            }
            one.add("other", 0, 1);
            one.call("XGROUP CREATE jobs g 0");
            one.call("XGROUP CREATE other g 0");
            String read = "XREADGROUP GROUP g a ";
            assertThat(StreamConsumerClient.idsIn(one.ask(read + "STREAMS jobs >"))).hasSize(1024);

            assertThat(one.call(read + "BLOCK 0 STREAMS jobs >"))
                    .isEqualTo(
                            "-OOM group 'g' of 'jobs' has 1024 pending entries, and"
                                + " limits.memory_bytes allows 1024: acknowledge entries with XACK"
                                + " to receive new entries");
            assertThat(one.call(read + "STREAMS jobs other > >"))
                    .isEqualTo("[[other [[1-0 [n 0]]]]]");
            assertThat(StreamConsumerClient.idsIn(one.ask(read + "CLAIM 0 STREAMS jobs >")))
                    .hasSize(1024);
            assertThat(StreamConsumerClient.idsIn(one.ask(read + "COUNT 1 STREAMS jobs 0")))
                    .containsExactly("1-0");

            one.call("XACK jobs g 1-0");

            assertThat(StreamConsumerClient.idsIn(one.ask(read + "STREAMS jobs >")))
                    .containsExactly("1025-1024");
        }
    }

    @Test
    void deletedConsumers_doNotLeakLastSeenTimestamps() throws IOException {
        call("XGROUP SETID @ g $");
        for (int i = 0; i < 10; i++) {
            take("c" + i + " STREAMS @ >");
            call("XGROUP DELCONSUMER @ g c" + i);
        }

        StreamGroup.Consumer first = new StreamGroup.Consumer("c0", 0, 0);
        long seenMillis =
                server.streamGroups()
                        .query(StreamId.of(s), groups -> groups.lastSeenMillis("g", first));
        assertThat(seenMillis).isZero();
    }

    @Test
    void disconnectedBlockedWorker_isAssignedNoEntry() throws Exception {
        call("XGROUP SETID @ g $");
        StreamConsumerClient gone = blocked("gone", "BLOCK 0 STREAMS @ >");
        try (StreamConsumerClient next = blocked("next", "BLOCK 0 STREAMS @ >")) {
            int clients = call("CLIENT LIST").split("\n", -1).length;
            gone.close();
            while (call("CLIENT LIST").split("\n", -1).length >= clients) {
                Thread.sleep(1);
            }

            worker.add(s, 4, 1);

            assertThat(StreamConsumerClient.idsIn(next.read())).containsExactly("5-4");
        }
    }

    @Test
    void poisonEntry_isParked() throws IOException {
        try (RealServer own = new RealServer(settings -> settings.maxDeliveries = 2);
                StreamConsumerClient one = new StreamConsumerClient(own.connect())) {
            one.add("jobs", 0, 3);
            one.call("XGROUP CREATE jobs g 0");
            one.call("XREADGROUP GROUP g a COUNT 2 STREAMS jobs >");
            one.call("XNACK jobs g FATAL IDS 1 2-1");

            assertThat(one.call("XAUTOCLAIM jobs g b 0 0")).isEqualTo("[0-0 [[1-0 [n 0]]] []]");
            assertThat(one.call("XAUTOCLAIM jobs g c 0 0")).isEqualTo("[0-0 [] []]");
            assertThat(StreamConsumerClient.idsIn(one.ask("XREADGROUP GROUP g b STREAMS jobs 0")))
                    .isEmpty();
            assertThat(one.pending("jobs")).containsExactly("1-0 b 2", "2-1  " + Long.MAX_VALUE);
            StreamId jobs = StreamId.of("jobs");
            assertThat(own.streamGroups().recentlyUsedGroups())
                    .containsExactly(new GroupStatus(jobs, "g", 1, 2, 2, 3, 0));
            assertThat(own.streamGroups().trimLimits(jobs, jobs.defaultPartitionKey()))
                    .isEqualTo(new GroupTrimLimits(0, 0));

            assertThat(one.call("XCLAIM jobs g d 0 1-0 RETRYCOUNT 0 JUSTID")).isEqualTo("[1-0]");

            assertThat(
                            StreamConsumerClient.idsIn(
                                    one.ask("XREADGROUP GROUP g e CLAIM 0 STREAMS jobs >")))
                    .containsExactly("1-0", "3-2");
            one.call("XACK jobs g 1-0 2-1 3-2");
            assertThat(own.streamGroups().trimLimits(jobs, jobs.defaultPartitionKey()))
                    .isEqualTo(new GroupTrimLimits(3, GroupTrimLimits.NONE));
            StreamId other = StreamId.of("other");
            assertThat(own.streamGroups().trimLimits(other, other.defaultPartitionKey()))
                    .isEqualTo(GroupTrimLimits.NOTHING);
        }
    }

    @Test
    void shutdown_unblocksWaitingWorkers() throws Exception {
        try (RealServer own = new RealServer();
                StreamConsumerClient one = new StreamConsumerClient(own.connect())) {
            one.call("XGROUP CREATE jobs g 0 MKSTREAM");
            one.send("XREADGROUP GROUP g a BLOCK 0 STREAMS jobs >");
            RealCluster.await("the wait", () -> own.subscriptions().waitingPolls() == 1);

            own.shutDown();

            assertThat(one.read().text()).contains("shutting down");
        }
    }

    /** Returns true if the group log is short. The command also triggers time-based maintenance. */
    private static boolean isShort(StreamConsumerClient one) {
        try {
            one.call("XPENDING jobs g");
            return one.ask("XRANGE $pending-jobs - +").elements().size() < 100;
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    @Test
    @SystemTest
    void restart_recoversFromSnapshot_afterTheGroupLogIsTrimmed(@TempDir Path directory)
            throws Exception {
        String consumer = "c".repeat(1000); // long requests trigger a snapshot sooner
        List<String> before;
        try (RealServer own = RealServer.withSmallSegmentsIn(directory);
                StreamConsumerClient one = new StreamConsumerClient(own.connect())) {
            one.add("other", 0, 1);
            one.call("ETRIM other KEEP 0"); // group logs are trimmed only after a first trim
            one.add("jobs", 0, 251);
            one.call("XGROUP CREATE jobs g 0");
            for (int i = 0; i < 250; i++) {
                one.call("XREADGROUP GROUP g " + consumer + i % 3 + " COUNT 1 STREAMS jobs >");
            }
            one.call("XACK jobs g 1-0 250-249");
            before = one.pending("jobs");
            assertThat(one.call("XRANGE $pending-jobs - +")).containsOnlyOnce("name Snapshot");
            RealCluster.await("the log is trimmed", () -> isShort(one));
        }

        try (RealServer own = RealServer.withSmallSegmentsIn(directory);
                StreamConsumerClient one = new StreamConsumerClient(own.connect())) {
            assertThat(one.pending("jobs")).hasSize(248).isEqualTo(before);
            assertThat(StreamConsumerClient.idsIn(one.ask("XREADGROUP GROUP g a STREAMS jobs >")))
                    .containsExactly("251-250");
        }
    }
}
