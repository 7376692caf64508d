package io.sierra.server.contract;

import static io.sierra.server.testing.RealCluster.await;
import static org.assertj.core.api.Assertions.assertThat;

import io.sierra.protocol.id.PartitionKey;
import io.sierra.protocol.id.StreamId;
import io.sierra.server.testing.RealServer;
import io.sierra.server.testing.RespClient;
import io.sierra.server.text.DurationParser;
import io.sierra.storage.StoreOptions;
import io.sierra.storage.deadline.DeadlineOptions;
import io.sierra.storage.deadline.DeadlineStatus;
import io.sierra.testing.IntegrationTest;
import io.sierra.testing.SystemTest;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.atomic.AtomicLong;
import java.util.regex.Pattern;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.Timeout.ThreadMode;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests ELATER and ELATERS on a single node whose clocks stand still until a test moves them. */
@Timeout(value = 60, threadMode = ThreadMode.SEPARATE_THREAD)
@IntegrationTest
class DeadlineTest {
    private static final String ID = "0198c5f1-0000-7000-8000-000000000001";
    private static final String OTHER_ID = "0198c5f1-0000-7000-8000-000000000002";
    private static final long START = 1_750_000_000_000L;

    @TempDir private Path directory;

    private final AtomicLong wall = new AtomicLong(START);
    private final AtomicLong monotonic = new AtomicLong();
    private boolean isEnabled = true;
    private long memoryBytes = 1 << 20;
    private RealServer server;
    private RespClient client;

    @BeforeEach
    void start() throws IOException {
        StoreOptions store =
                StoreOptions.defaults()
                        .withPartitioning(2, 1)
                        .withSegmentSizeBytes(StoreOptions.MIN_SEGMENT_BYTES);
        DeadlineOptions options =
                new DeadlineOptions(
                        isEnabled,
                        memoryBytes,
                        () -> Instant.ofEpochMilli(wall.get()),
                        monotonic::get);
        server = RealServer.with(store, directory, settings -> settings.deadlines = options);
        client = server.connect();
    }

    @AfterEach
    void stop() throws IOException {
        client.close();
        server.close();
    }

    @Test
    void dueDeadline_firesWithItsIdAndContents() throws Exception {
        call("EAPPEND order Placed");
        assertThat(call("ELATER +1m order Expired late METADATA meta EVENT_ID " + ID))
                .contains("order", ID, ":" + (START + 60_000));
        assertThat(call("ELATERS"))
                .contains("order", ID, "Expired", "late", "meta", ":" + (START + 60_000));

        pass(Duration.ofMinutes(1));

        await("the event is there", () -> names("order").size() == 2);
        assertThat(call("EGET " + ID)).contains("Expired", "late", "meta");
        assertThat(call("ELATERS")).doesNotContain("order");
    }

    @ParameterizedTest
    @CsvSource({"59999, Placed Paid", "60000, Placed Expired Paid"})
    void append_findsTheEventExactlyFromTheDueTime(long millis, String expected) {
        place("order", "+1m");
        pass(Duration.ofMillis(millis));
        call("EAPPEND order Paid");
        pass(Duration.ofHours(1));

        assertThat(probe("order")).isEqualTo(expected);
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "EAPPEND {o} Paid EXPECTED_VERSION 0",
                "ECHECK {o} 0",
                "ELATER NEVER {o} EXPECTED_VERSION 0"
            })
    void conditionAfterTheDueTime_fails(String command) {
        place("{o}", "+1m");
        pass(Duration.ofMinutes(1));

        assertThat(exec(command, "EAPPEND {o}payment Taken")).contains("WRONGVER");
        assertThat(names("{o}")).containsExactly("Placed", "Expired");
    }

    @Test
    void pipelinedAppend_findsTheEventOfAnUncommittedDeadline() throws IOException {
        client.sendRaw(
                RespClient.request("EAPPEND", "order", "Placed")
                        + RespClient.request("ELATER", "+0s", "order", "Expired")
                        + RespClient.request("EAPPEND", "order", "Paid"));
        for (int i = 0; i < 3; i++) {
            assertThat(client.readFrame()).doesNotStartWith("-");
        }
        assertThat(names("order")).containsExactly("Placed", "Expired", "Paid");
    }

    @Test
    void laterRecord_replacesOrCancelsTheDeadline() {
        place("a", "+1m");
        place("b", "+1m");
        call("ELATER +1h a Reminded");
        assertThat(call("ELATER never b")).isEqualTo("+OK\r\n");
        pass(Duration.ofHours(1));

        assertThat(probe("a")).isEqualTo("Placed Reminded");
        assertThat(probe("b")).isEqualTo("Placed");
    }

    @Test
    void deadlineBeforeTheAppendsOfItsTransaction_countsFromTheirEnd() {
        exec("ELATER +1m order Expired", "EAPPEND order Placed", "EAPPEND order Priced");
        pass(Duration.ofMinutes(1));

        assertThat(probe("order")).isEqualTo("Placed Priced Expired");
    }

    @Test
    void retry_returnsTheFirstReplyAndRevivesNothing() {
        String[] transaction = {"EAPPEND order Placed EVENT_ID " + ID, "ELATER +1m order Expired"};
        String first = exec(transaction);
        pass(Duration.ofSeconds(10));
        String renewed = call("ELATER +1h order Reminded EVENT_ID " + OTHER_ID);
        pass(Duration.ofMinutes(10));

        assertThat(exec(transaction)).isEqualTo(first);
        call("EAPPEND order Paid");
        assertThat(call("ELATER +1h order Reminded EVENT_ID " + OTHER_ID)).isEqualTo(renewed);
        assertThat(call("ELATER +2h order Reminded EVENT_ID " + OTHER_ID))
                .startsWith("-IDCONFLICT");
        pass(Duration.ofDays(1));
        assertThat(probe("order")).isEqualTo("Placed Paid");
    }

    @ParameterizedTest
    @CsvSource({"Other, Other Expired", "Expired, Expired"})
    void takenEventId_neitherLosesNorRepeatsTheEvent(String existing, String expected) {
        call("EAPPEND order " + existing + " EVENT_ID " + ID);
        call("ELATER +1m order Expired EVENT_ID " + ID);
        pass(Duration.ofMinutes(1));

        assertThat(probe("order")).isEqualTo(expected);
    }

    @Test
    void arguments_areValidated() {
        call("EAPPEND order Placed");
        for (String when :
                List.of("+90s", "+1m30s", "PT90S", "+PT1M30S", "+90000ms", "" + (START + 90_000))) {
            assertThat(call("ELATER " + when + " order E")).contains(":" + (START + 90_000));
        }
        for (String arguments :
                List.of(
                        "+30 order E",
                        "+ order E",
                        "30m order E",
                        "1800 order E",
                        "PT-1S order E",
                        "+4000d order E",
                        "2200-01-01 order E",
                        "+1m $users E",
                        "+1m " + "x".repeat(246) + " E",
                        "+1m order",
                        "+1m order E TIMESTAMP 1",
                        "never order E")) {
            assertThat(call("ELATER " + arguments)).as(arguments).startsWith("-INVALIDARG ");
        }
        assertThat(call("ELATER 30m order E")).contains("write +30m");
        for (String swapped :
                List.of("order +1m E", "payment-1 E +1m", "17 +1m E", "order NEVER")) {
            assertThat(call("ELATER " + swapped)).contains("ELATER +30m <stream_id> <event_name>");
        }
        assertThat(call("ELATER +1.5h order E")).contains("due");
        assertThat(List.of("+1.5s", "+0.5h1.25m", "+0.0001s", "+1.s"))
                .map(DurationParser::parseMillis)
                .containsExactly(1_500L, 1_875_000L, 1L, -1L);
        assertThat(call("ELATER +1m order E EXPECTED_VERSION 1")).startsWith("-WRONGVER ");

        call("MULTI");
        call("EAPPEND order Changed");
        assertThat(call("ELATER +1m other E")).contains("and stream other has");
    }

    @ParameterizedTest
    @SystemTest
    @ValueSource(strings = {"kept", "deleted", "corrupt", "outdated"})
    void restart_firesExactlyThePendingDeadlines(String fileState) throws Exception {
        place(0, 100);
        stop();
        Path file = directory.resolve("buckets/00000/deadlines/0.bin");
        byte[] saved = Files.readAllBytes(file);
        start();
        place(100, 200);
        for (int i = 0; i < 200; i += 2) {
            call("EAPPEND order-" + i + " Paid");
        }
        stop();
        switch (fileState) {
            case "deleted" -> Files.delete(file);
            case "corrupt" -> Files.write(file, Arrays.copyOf(saved, saved.length - 20));
            case "outdated" -> Files.write(file, saved);
            default -> {}
        }
        pass(Duration.ofHours(1));
        start();

        assertThat(call("EAPPEND order-199 Paid EXPECTED_VERSION 0")).startsWith("-WRONGVER");
        await(
                "all have fired",
                () -> status().fired() == 100 && !call("ELATERS").contains("order"));
        for (int i = 0; i < 200; i++) {
            assertThat(names("order-" + i))
                    .containsExactly("Placed", i % 2 == 0 ? "Paid" : "Expired");
        }
    }

    @Test
    @SystemTest
    void moreDeadlinesThanFitInMemory_allFire() throws Exception {
        stop();
        memoryBytes = 0;
        start();
        place(0, 200);
        pass(Duration.ofHours(1));

        for (int i = 0; i < 200; i += 20) {
            assertThat(call("EAPPEND order-" + i + " Paid EXPECTED_VERSION 0"))
                    .startsWith("-WRONGVER");
        }
        await(
                "all have fired",
                () -> status().fired() == 200 && !call("ELATERS").contains("order"));
    }

    @Test
    void disabledDeadlines_stayPendingUntilEnabled() throws Exception {
        place("a", "+1m");
        place("b", "+1m");
        stop();
        isEnabled = false;
        pass(Duration.ofMinutes(2));
        start();
        await(
                "both are overdue",
                () -> status().pending() == 2 && status().overdueMillis() == 60_000);
        assertThat(probe("a")).isEqualTo("Placed");
        stop();
        isEnabled = true;
        start();

        assertThat(probe("b")).isEqualTo("Placed Expired");
    }

    @Test
    void clockJump_doesNotFireEarly() {
        place("early", "+30m");
        place("onTime", "+30m");
        wall.addAndGet(Duration.ofHours(1).toMillis());
        place("afterJump", "+30m");
        place("afterJumpEarly", "+30m");
        pass(Duration.ofMinutes(29));
        assertThat(probe("early")).isEqualTo("Placed");
        assertThat(probe("afterJumpEarly")).isEqualTo("Placed");

        pass(Duration.ofMinutes(1));
        assertThat(probe("onTime")).isEqualTo("Placed Expired");
        assertThat(probe("afterJump")).isEqualTo("Placed Expired");
    }

    @Test
    void correctionOfASlowClock_doesNotShortenADuration() {
        wall.addAndGet(-Duration.ofHours(1).toMillis());
        place("order", "+30m");
        wall.addAndGet(Duration.ofHours(1).toMillis());

        assertThat(probe("order")).isEqualTo("Placed");
    }

    @Test
    void confirmedClockJump_firesTheDeadlines() {
        place("order", "+30m");
        wall.addAndGet(Duration.ofHours(1).toMillis());
        assertThat(call("ERETAIN CLOCK " + Instant.now())).isEqualTo("+OK\r\n");

        assertThat(probe("order")).isEqualTo("Placed Expired");
    }

    @ParameterizedTest
    @CsvSource({
        "EERASE order - +, false",
        "EERASE order 1 1, false",
        "ETRIM order ALL, false",
        "EERASE order 0 0, true",
        "ETRIM order KEEP 0, true",
        "XTRIM order MAXLEN 0, true"
    })
    void removingEvents_cancelsTheDeadlineOnlyWithItsStream(String command, boolean fires)
            throws Exception {
        call("EAPPEND order Placed");
        call("EAPPEND order Priced");
        call("ELATER +1m order Expired secret");

        assertThat(call(command)).doesNotStartWith("-");

        assertThat(
                        call("ESCAN $deadline-order - + PARTITION_KEY " + keyOf("order"))
                                .contains("secret"))
                .isEqualTo(fires);
        assertThat(call("ELATERS").contains("secret")).isEqualTo(fires);
        await("the table follows", () -> status().pending() == (fires ? 1 : 0));
        pass(Duration.ofMinutes(1));
        assertThat(probe("order").contains("Expired")).isEqualTo(fires);
    }

    @Test
    void erasingEarlierEvents_erasesThePayloadsOfFinishedDeadlines() {
        call("EAPPEND order Placed");
        call("ELATER +1m order Expired secret");
        call("EAPPEND order Paid");
        call("ELATER +1m order Expired pending");
        call("EERASE order 0 0");

        assertThat(call("ESCAN $deadline-order - + PARTITION_KEY " + keyOf("order")))
                .contains("pending")
                .doesNotContain("secret");
    }

    @Test
    void trimmedCancellingEvent_stillCancels() throws Exception {
        place("order", "+1m");
        call("EAPPEND order Paid");
        call("ETRIM order KEEP 0");
        stop();
        Files.delete(
                directory.resolve(
                        "buckets/00000/deadlines/"
                                + server.node().partitioning().partitionOf(keyOf("order"))
                                + ".bin"));
        pass(Duration.ofHours(1));
        start();

        assertThat(call("ELATERS")).doesNotContain("order");
        assertThat(probe("order")).isEmpty();
    }

    @Test
    void records_areHiddenAndProtected() {
        place("order", "+1m");
        call("EAPPEND order~later $later");

        for (String command :
                List.of(
                        "ESTREAMS",
                        "KEYS *",
                        "SCAN 0",
                        "ECOUNT BY NAME",
                        "EFEED",
                        "EPREAD PARTITIONS 0 1 0 0")) {
            assertThat(call(command))
                    .as(command)
                    .contains("later")
                    .doesNotContainIgnoringCase("deadline");
        }
        assertThat(call("DBSIZE")).isEqualTo(":2\r\n");
        assertThat(call("ESTREAMS PREFIX $deadline-")).contains("$deadline-order");
        for (String command :
                List.of(
                        "EAPPEND $deadline-order DeadlineCancelled",
                        "EAPPEND $deadline-order Noted",
                        "ETRIM $deadline-order ALL",
                        "EERASE $deadline-order - +")) {
            assertThat(call(command + " PARTITION_KEY " + keyOf("order")))
                    .as(command)
                    .startsWith("-")
                    .contains("system stream");
        }
        place("{o}", "+1m");
        assertThat(call("XADD $deadline-{o} * a b")).contains("system stream");
        assertThat(call("EAPPEND $deadline-{p} DeadlineSet METADATA {\"stream_version\":0}"))
                .contains("system stream");
    }

    @ParameterizedTest
    @CsvSource({
        "$deadline-tax, DeadlineCancelled",
        "$deadline-{t}, DeadlineSet",
        "$deadline-, Set"
    })
    void ordinaryStreamWithThePrefix_isWrittenDeliveredErasedAndTrimmed(String id, String name) {
        String append = "EAPPEND " + id + " " + name;
        assertThat(call(append + " EVENT_ID " + ID)).contains(ID);
        assertThat(call(append + " METADATA other EVENT_ID " + ID)).startsWith("-IDCONFLICT");
        assertThat(call("EFEED")).contains(ID);
        assertThat(call("EPREAD PARTITIONS 0 1 0 0")).contains(ID);

        assertThat(call("EERASE " + id + " - +")).contains("first_version");
        call(append);
        assertThat(names(id)).containsExactly("$erased", name);
        assertThat(call("ETRIM " + id + " ALL")).contains("first_version");
        call(append);
        assertThat(names(id)).containsExactly(name);
    }

    @Test
    void deadline_isNotStoredInAnOrdinaryStream() {
        call("EAPPEND {o} Placed");
        call("MULTI");
        call("ELATER +1m {o} Expired");
        call("EAPPEND $deadline-{o} Noted");
        assertThat(call("EXEC")).contains("system stream");

        call("EAPPEND $deadline-{o} Noted");
        assertThat(call("ELATER +1m {o} Expired")).contains("ordinary stream $deadline-{o}");

        call("ETRIM $deadline-{o} ALL");
        assertThat(call("ELATER +1m {o} Expired")).contains("due");
    }

    @ParameterizedTest
    @ValueSource(strings = {"EPSUB * FROM 0", "EPSUB * FROM 0 WITH GROUP billing"})
    void subscription_deliversTheEventButNoRecord(String command) throws IOException {
        place("order", "+0s");
        call("HELLO 3");
        assertThat(call(command)).doesNotStartWith("-");

        String received = "";
        while (!received.contains("Expired")) {
            received += client.readFrame();
        }
        assertThat(received).doesNotContainIgnoringCase("deadline");
    }

    @Test
    void permissions_areThoseOfTheStream() {
        place("hidden", "+1m");
        place("order-1", "+1m");
        place("order-2", "+1m");
        call("ACL SETUSER shop on >secret ~order-* +@all");
        call("AUTH shop secret");

        assertThat(call("ELATER never hidden")).startsWith("-NOPERM");
        assertThat(call("ELATER +2m order-1 Reminded EXPECTED_VERSION 0")).contains("due");
        assertThat(call("ELATERS COUNT 1")).contains("order-1").doesNotContain("hidden", "order-2");
        assertThat(call("ELATERS AFTER order-1")).contains("order-2").doesNotContain("order-1");
    }

    @ParameterizedTest
    @CsvSource({
        "EAPPEND {o} Added EXPECTED_VERSION %s, {o}, 0, 2",
        "EAPPEND {o}:new Added EXPECTED_VERSION %s, {o}, empty, 0",
        "EAPPEND {o} Added TIMESTAMP %s, {o}, 1, 2",
        "ECHECK {o} %s, {o}, 0, 1",
        "ECHECK {o} %s, {o}:timer, 0, 1"
    })
    void reusedDeadlineId_isARetryOnlyIfTheWholeRequestFits(
            String command, String stream, String first, String second) {
        String later = "ELATER +1h " + stream + " Expired EVENT_ID " + ID;
        call("EAPPEND {o} Placed");
        String reply = exec(command.formatted(first), later);
        call("EAPPEND {o} Changed");

        assertThat(exec(command.formatted(second), later)).contains("IDCONFLICT", ID);
        assertThat(exec(command.formatted(first), later)).contains("due").isEqualTo(reply);
    }

    @Test
    void pipelinedReuseOfADeadlineId_isToldFromARetry() throws IOException {
        String append = RespClient.request("EAPPEND", "order", "Added");
        String later = "ELATER +1h order Expired EVENT_ID " + ID + " EXPECTED_VERSION ";
        String first = RespClient.request((later + 0).split(" "));
        client.sendRaw(
                append + first + append + first + RespClient.request((later + 1).split(" ")));

        for (int i = 0; i < 4; i++) {
            assertThat(client.readFrame()).doesNotStartWith("-");
        }
        assertThat(client.readFrame()).startsWith("-IDCONFLICT");
    }

    @Test
    void appendWithItsOwnId_isARetryWhateverItExpects() {
        String append = "EAPPEND order Placed EVENT_ID " + OTHER_ID + " EXPECTED_VERSION ";
        String later = "ELATER +1h order Expired EVENT_ID " + ID;

        assertThat(exec(append + "empty", later))
                .contains("due")
                .isEqualTo(exec(append + 0, later));
    }

    @ParameterizedTest
    @SystemTest
    @ValueSource(strings = {"", "KEEP 0", "ALL"})
    void streamsWithoutEvents_areIndependentTimers(String trim) throws Exception {
        for (String timer :
                List.of("{o}:fired", "{o}:cancelled", "{o}:erased", "{o}:deleted", "{o}:written")) {
            if (!trim.isEmpty()) {
                place(timer, "+1m");
                call("ETRIM " + timer + " " + trim);
            }
            assertThat(call("ELATER NEVER " + timer)).isEqualTo("+OK\r\n");
            assertThat(call("ELATERS")).doesNotContain(timer);
            assertThat(call("ELATER +1m " + timer + " Due secret")).contains("due");
        }
        exec("EAPPEND {o} Paid", "ELATER NEVER {o}:cancelled EXPECTED_VERSION empty");
        call("EERASE {o}:erased - +");
        call("ETRIM {o}:deleted ALL");
        call("EAPPEND {o}:written Noted");
        stop();
        for (int id = 0; id < 2; id++) {
            Files.deleteIfExists(directory.resolve("buckets/00000/deadlines/" + id + ".bin"));
        }
        start();

        assertThat(call("ELATERS")).containsOnlyOnce("{o}").contains("{o}:fired");
        assertThat(call("ESCAN $deadline-{o}:erased - +") + call("ESCAN $deadline-{o}:deleted - +"))
                .doesNotContain("secret");
        pass(Duration.ofMinutes(1));
        await("the timer has fired", () -> !names("{o}:fired").isEmpty());
        assertThat(call("ELATER NEVER {o}:fired EXPECTED_VERSION empty")).startsWith("-WRONGVER");
        assertThat(probe("{o}:fired")).isEqualTo("Due");
        assertThat(
                        probe("{o}:cancelled")
                                + probe("{o}:erased")
                                + probe("{o}:deleted")
                                + probe("{o}:written"))
                .isEqualTo("Noted");
    }

    @Test
    void timeThatIsSetAfterAJump_followsTheNewClock_untilTheNextJump() throws Exception {
        wall.addAndGet(600_000);
        for (String stream : List.of("early", "onTime")) {
            place(stream, "" + (wall.get() + 2_000));
        }
        wall.addAndGet(600_000);
        place("afterBoth", "" + wall.get());

        assertThat(probe("afterBoth")).isEqualTo("Placed Expired");
        assertThat(probe("early")).isEqualTo("Placed");
        // Steps within the tolerance, so that no reader sees a jump between the two clocks.
        pass(Duration.ofSeconds(1));
        pass(Duration.ofSeconds(1));
        await("the deadline has fired", () -> names("onTime").size() == 2);
    }

    private static PartitionKey keyOf(String stream) {
        return StreamId.of(stream).defaultPartitionKey();
    }

    private DeadlineStatus status() {
        return Objects.requireNonNull(server.node().storeStatus().deadlineService()).status();
    }

    /** Lets time pass. The monotonic clock goes first, so that no reader sees a jump ahead. */
    private void pass(Duration time) {
        monotonic.addAndGet(time.toMillis());
        wall.addAndGet(time.toMillis());
    }

    private void place(int first, int end) {
        for (int i = first; i < end; i++) {
            place("order-" + i, "+30m");
        }
    }

    private void place(String stream, String when) {
        assertThat(
                        exec(
                                "EAPPEND " + stream + " Placed",
                                "ELATER " + when + " " + stream + " Expired"))
                .startsWith("*2");
    }

    /** Returns the event names that an append to the stream finds. */
    private String probe(String stream) {
        assertThat(call("EAPPEND " + stream + " Probe")).doesNotStartWith("-");
        List<String> names = names(stream);
        return String.join(" ", names.subList(0, names.size() - 1));
    }

    private List<String> names(String stream) {
        return Pattern.compile("event_name\r\n(?:\\$\\d+\r\n|\\+)(\\S+)")
                .matcher(call("ESCAN " + stream + " - +"))
                .results()
                .map(match -> match.group(1))
                .toList();
    }

    private String exec(String... commands) {
        call("MULTI");
        for (String command : commands) {
            assertThat(call(command)).isEqualTo("+QUEUED\r\n");
        }
        return call("EXEC");
    }

    private String call(String command) {
        try {
            return client.call(command.split(" "));
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}
