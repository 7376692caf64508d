package io.sierra.server.retention;

import static io.sierra.server.testing.RealCluster.await;
import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;

import io.sierra.cluster.BlockingAppend;
import io.sierra.protocol.command.Command;
import io.sierra.protocol.event.Deadline;
import io.sierra.protocol.event.NewEvent;
import io.sierra.protocol.id.PartitionKey;
import io.sierra.protocol.id.StreamId;
import io.sierra.protocol.reply.AppendResult;
import io.sierra.server.cli.CommandLineResult;
import io.sierra.server.state.ConsumerClock;
import io.sierra.storage.bucket.EraseStatus;
import io.sierra.testing.IntegrationTest;
import io.sierra.testing.SystemTest;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.UUID;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

@IntegrationTest
class DeadlineRecordCleanerTest extends AbstractSingleNodeTest {
    private void clean(int daysLater) throws Exception {
        new DeadlineRecordCleaner(
                        server.node(), Duration.ofSeconds(1), () -> true, ConsumerClock.SYSTEM)
                .clean(System.currentTimeMillis() + Duration.ofDays(daysLater).toMillis());
    }

    private void place(String stream) {
        calls.ok("EAPPEND " + stream + " Placed");
        calls.ok("ELATER +100d " + stream + " Expired");
    }

    private List<String> recordStreams() {
        return calls.ok("ESTREAMS PREFIX $deadline- COUNT 1000").get("streams").elements().stream()
                .map(stream -> stream.get("stream_id").text())
                .toList();
    }

    private int pending() {
        return calls.ok("ELATERS COUNT 1000").get("deadlines").elements().size();
    }

    @Test
    @SystemTest
    void finishedRecords_areRemovedFromTheFiles_aroundAnOldPendingOne(@TempDir Path home)
            throws Exception {
        place("{a}old");
        place("{a}paid");
        calls.ok("EAPPEND {a}paid Paid");
        place("{a}cancelled");
        calls.ok("ELATER never {a}cancelled");

        clean(2);
        clean(2);

        assertThat(calls.tombstones("PrefixExpired", PARTITIONS)).hasSize(1);
        assertThat(recordStreams()).containsExactly("$deadline-{a}old");
        clock.shift(Duration.ofHours(2));
        await("the files are compacted", this::areRecordsCompacted);
        stop();
        assertThat(CommandLineResult.of(home, "verify", "--dir", "" + directory).exitCode())
                .isZero();
        start();
        assertThat(recordStreams()).containsExactly("$deadline-{a}old");
        assertThat(calls.ok("EFEED FORMAT JSON").text()).endsWith("\"expired\":false}");
        calls.ok("ELATER +100d {a}paid Archived");
        assertThat(pending()).isEqualTo(2);
    }

    @Test
    @SystemTest
    void repeatedImport_undoesAForgottenCancellationOnlyOnRequest(@TempDir Path home)
            throws Exception {
        String address = "--address=127.0.0.1:" + server.address().getPort();
        String file = home.resolve("events.jsonl").toString();
        place("order");
        assertThat(CommandLineResult.of(home, "export", address, "-o", file).exitCode()).isZero();
        calls.ok("ELATER never order");
        clean(2);
        clock.shift(Duration.ofHours(2));
        await("the files are compacted", this::areRecordsCompacted);

        assertThat(CommandLineResult.of(home, "import", address, file).err())
                .contains("canceled in this store", "nothing was imported");
        assertThat(CommandLineResult.of(home, "import", address, file, "--skip-bad").exitCode())
                .isZero();
        assertThat(pending()).isZero();

        assertThat(CommandLineResult.of(home, "import", address, file, "--append-older").exitCode())
                .isZero();
        assertThat(pending()).isOne();
    }

    @Test
    @SystemTest
    void erasure_removesThePayloadFromTheFiles_evenAfterAllEventsHaveExpired(@TempDir Path home)
            throws Exception {
        for (String stream : List.of("kept", "expired", "deleted")) {
            calls.ok("EAPPEND " + stream + " Placed");
            calls.ok("ELATER +100d " + stream + " Expired personal-data");
        }
        calls.ok("ETRIM expired KEEP 0");

        assertThat(calls.ok("EERASE kept - +").get("events").number()).isOne();
        assertThat(calls.ok("EERASE expired - +").get("events").number()).isZero();
        calls.ok("ETRIM deleted ALL");

        assertThat(pending()).isZero();
        clock.shift(Duration.ofHours(2));
        await("the files are compacted", this::areRecordsCompacted);
        stop();
        try (Stream<Path> files = Files.walk(directory)) {
            for (Path file : files.filter(Files::isRegularFile).toList()) {
                assertThat(Files.readString(file, ISO_8859_1).contains("personal-data"))
                        .as("%s", file)
                        .isFalse();
            }
        }
        assertThat(CommandLineResult.of(home, "verify", "--dir", "" + directory).exitCode())
                .isZero();
        start();
    }

    @Test
    @SystemTest
    void stats_agreesWithEcount_beforeAndAfterTheCleanup(@TempDir Path home) throws Exception {
        place("{a}old");
        place("{a}paid");
        calls.ok("EAPPEND {a}paid Paid");
        calls.ok("XGROUP CREATE {a}old g 0");
        String[] stats = {"stats", "--dir", directory.toString()};
        assertThat(CommandLineResult.of(home, stats).out()).contains(": 3 events, 2 streams");

        clean(2);
        clock.shift(Duration.ofHours(2));
        await("the files are compacted", this::areRecordsCompacted);
        place("new");

        assertThat(CommandLineResult.of(home, stats).out())
                .contains(": " + calls.ok("ECOUNT").get("events").number() + " events");
    }

    @Test
    void unusualIds_areExempted() throws Exception {
        place("{a}paid");
        List<String> ids =
                List.of("{a}\"\\", "{a}\u00e9\ud83d\ude00", "{a}\u0001,]", "{a}x*y", "{a}z*");
        ids.forEach(this::place);
        place("{a}last");
        calls.ok("EAPPEND {a}paid Paid");

        clean(2);

        assertThat(pending()).isEqualTo(ids.size() + 1);
        assertThat(recordStreams()).hasSize(ids.size() + 1);
    }

    @Test
    void ordinaryStreamOfAnEarlierRelease_isNeitherRemovedNorErased() throws Exception {
        place("{a}first");
        String keyText = calls.ok("EAPPEND {a} Placed").get("partition_key").text();
        PartitionKey key = PartitionKey.of(UUID.fromString(keyText));
        // The metadata keeps the leader from taking the event for a new record.
        NewEvent event =
                Deadline.withStreamVersion(
                        NewEvent.of("$deadline-{a}", "Noted", "mine"), 0, NewEvent.NOW);
        assertThat(BlockingAppend.append(server.node(), new Command.Append(key, event)))
                .isInstanceOf(AppendResult.Appended.class);
        place("{a}last");
        calls.ok("EAPPEND {a}first Paid");
        calls.ok("EAPPEND {a}last Paid");

        calls.ok("EERASE {a} - +");
        clean(0);

        assertThat(recordStreams()).containsExactly("$deadline-{a}");
        assertThat(calls.ok("ESCAN $deadline-{a} - +").get("events").elements())
                .extracting(stored -> stored.get("payload").text())
                .containsExactly("mine");
    }

    @Test
    void constantlyRenewedDeadline_keepsOnlyItsLastRecord() throws Exception {
        place("device");
        calls.repeat(5, "ELATER +1h device Silent");

        clean(0);

        assertThat(calls.ok("ECOUNT PREFIX $deadline-").get("events").number()).isOne();
        assertThat(pending()).isOne();
    }

    @ParameterizedTest
    @ValueSource(ints = {0, 2})
    @SystemTest
    void morePendingDeadlinesThanExemptions_allSurvive(int daysLater) throws Exception {
        int count = DeadlineTombstonePlanner.MAX_EXEMPT_STREAMS + 5;
        place("{a}paid");
        calls.ok("EAPPEND {a}paid Paid");
        calls.ok("MULTI");
        for (int i = 0; i < count; i++) {
            place("{a}" + i);
        }
        calls.ok("EXEC");

        clean(daysLater);

        assertThat(recordStreams()).hasSize(count);
        assertThat(pending()).isEqualTo(count);
    }

    @Test
    @SystemTest
    void finishedRecords_areRemovedAmongManyPendingOnes() throws Exception {
        int count = DeadlineTombstonePlanner.MAX_EXEMPT_STREAMS + 50;
        for (int i = 0; i < count; i++) {
            calls.ok("ELATER +365d {a}plan-" + i + " RenewalDue");
            if (i % 10 == 0) {
                calls.ok("ELATER +30m {a}order-" + i + " PaymentExpired");
                calls.ok("EAPPEND {a}order-" + i + " Paid");
            }
        }

        clean(0);

        assertThat(recordStreams()).hasSize(count).allMatch(name -> name.contains("plan"));
        assertThat(calls.tombstones("PrefixExpired", PARTITIONS)).hasSize(2);
        restart();
        assertThat(pending()).isEqualTo(count);
    }

    @Test
    void oldDeadlineThatFinishes_isRemovedWithoutCoveringTheEventsSince() throws Exception {
        calls.ok("ELATER +365d {a}old Due");
        calls.repeat(FinishedDeadlineScanner.MAX_DISTANCE + 1, "EAPPEND {a}other Noted");
        calls.ok("ELATER +365d {a}old Due");
        calls.ok("ELATER +365d {a}old Due");

        clean(0);

        assertThat(calls.ok("ECOUNT PREFIX $deadline-").get("events").number()).isOne();
        assertThat(calls.tombstones("PrefixExpired", PARTITIONS))
                .hasSize(2)
                .first()
                .asString()
                .contains("\"first_sequence\":0,", "\"last_sequence\":0");
        assertThat(pending()).isOne();
    }

    @Test
    void policy_neverRemovesAPendingDeadline() throws Exception {
        calls.ok("ERETAIN * ALL DAYS 1");
        place("t-1");
        calls.endDay("t-1", clock, server.node());
        RetentionTestClient.passDays(2, clock, server.node());
        calls.awaitFirst("t-1", -1);

        assertThat(pending()).isOne();
    }

    @Test
    @SystemTest
    void restore_keepsADeadlineThatWasCleanedUpLater_butNotOneThatWasErased(@TempDir Path home)
            throws Exception {
        place("paid");
        place("erased");
        calls.ok("ELATER +100d timer Due");
        calls.ok("ELATER +100d erased-timer Due");
        String first = backUp(home);
        calls.ok("EERASE erased-timer - +");
        calls.ok("EAPPEND paid Paid");
        calls.ok("EERASE erased - +");
        clean(2);
        var _ = backUp(home);
        assertThat(pending()).as("the timer survives cleanup and restarts").isOne();
        stop();
        assertThat(
                        CommandLineResult.of(
                                        home,
                                        "restore",
                                        "target",
                                        "--backup",
                                        first,
                                        "--dir",
                                        "new")
                                .exitCode())
                .isZero();
        directory = home.resolve("new");
        start();

        assertThat(calls.ok("ELATERS").get("deadlines").elements())
                .extracting(deadline -> deadline.get("stream_id").text())
                .containsExactly("paid", "timer");
    }

    /** Returns the id of a new backup. */
    private String backUp(Path home) throws Exception {
        stop();
        CommandLineResult result =
                CommandLineResult.of(home, "backup", "target", "--dir", "" + directory);
        start();
        return Pattern.compile("\\d{4}-\\d\\d-\\d\\dT[\\d.-]+Z")
                .matcher(result.out())
                .results()
                .findFirst()
                .orElseThrow()
                .group();
    }

    @Test
    void ordinaryStream_stays_ifItsFirstEventIsErasedOrItsIdIsThePrefix() throws Exception {
        place("{a}first");
        String key = calls.ok("EAPPEND {a}first Paid").get("partition_key").text();
        calls.ok("EAPPEND $deadline- Noted PARTITION_KEY " + key);
        calls.repeat(2, "EAPPEND $deadline-{a} DeadlineSet");
        calls.ok("EERASE $deadline-{a} 0 0");

        clean(0);

        assertThat(recordStreams()).containsExactly("$deadline-", "$deadline-{a}");
    }

    /** The total omits the removal of records, so this also asks about a stream with the prefix. */
    private boolean areRecordsCompacted() {
        return server.node().storeStatus().eraseStatus().waiting() == 0
                && EraseStatus.NOTHING.equals(
                        server.node()
                                .storeStatus()
                                .eraseStatusByNode(StreamId.of("$deadline-any"))
                                .getFirst()
                                .status());
    }
}
