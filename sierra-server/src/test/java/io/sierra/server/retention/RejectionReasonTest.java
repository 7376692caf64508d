package io.sierra.server.retention;

import static io.sierra.server.testing.RealCluster.await;
import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;

import io.sierra.server.cli.CommandLineResult;
import io.sierra.server.state.ConsumerClock;
import io.sierra.server.testing.RealCluster;
import io.sierra.server.testing.RespReply;
import io.sierra.testing.SystemTest;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.Timeout.ThreadMode;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests that the reason for a rejection lasts as long as its parked event, and no longer. */
@Timeout(value = 120, threadMode = ThreadMode.SEPARATE_THREAD)
@SystemTest
final class RejectionReasonTest extends AbstractSingleNodeTest {
    private static final String POLL = "EFEED GROUP g a NAMES 1 Placed ACK ";

    @TempDir private Path home;

    /** Delivers a new event of a stream, and returns the poll that rejects the event. */
    private static String deliver(RetentionTestClient client, String stream) {
        client.ok("EAPPEND " + stream + " Placed");
        RespReply page = client.ok(POLL + " BLOCK 30000");
        RespReply event = page.events().getFirst();
        return "%s%s REJECT %d %d secret-of-%s PARK"
                .formatted(
                        POLL,
                        page.get("token").text(),
                        event.get("partition_id").number(),
                        event.get("partition_sequence").number(),
                        stream);
    }

    private void park(String... streams) {
        Stream.of(streams).forEach(stream -> calls.ok(deliver(calls, stream)));
    }

    private static List<String> reasons(RetentionTestClient client) {
        RespReply groups = client.call("ESUBS GROUPS");
        return (groups.isError() ? Stream.<RespReply>empty() : groups.elements().stream())
                .filter(group -> group.map().containsKey("set_aside"))
                .flatMap(group -> group.get("set_aside").elements().stream())
                .map(parked ->
                        parked.map().containsKey("reason") ? parked.get("reason").text() : "")
                .toList();
    }

    private String log() {
        return calls.ok("EPSCAN 0 - +").toString() + calls.ok("EPSCAN 1 - +");
    }

    private List<String> reasonsInFiles(String... streams) throws Exception {
        clock.shift(Duration.ofHours(2));
        await(
                "the files are compacted",
                () -> server.node().storeStatus().eraseStatus().waiting() == 0);
        stop();
        List<String> found = new ArrayList<>();
        try (Stream<Path> files = Files.walk(directory)) {
            for (Path file : files.filter(Files::isRegularFile).toList()) {
                String text = Files.readString(file, ISO_8859_1);
                Stream.of(streams)
                        .filter(id -> text.contains("secret-of-" + id))
                        .forEach(found::add);
            }
        }
        run("verify", "--dir", directory.toString());
        start();
        return found;
    }

    private String run(String... arguments) {
        CommandLineResult result = CommandLineResult.of(home, arguments);
        assertThat(result.exitCode()).as(result.err()).isZero();
        return result.out();
    }

    private String address() {
        return "127.0.0.1:" + server.address().getPort();
    }

    @Test
    void erasureAndDeletion_removeTheReasonFromTheFiles() throws Exception {
        park("{a}kept", "{a}erased", "deleted", "trimmed");
        String late = deliver(calls, "late");
        calls.ok("EERASE late - +");
        calls.ok(late);
        calls.ok("EERASE {a}erased 0 0");
        calls.ok("ETRIM deleted ALL FORCE");
        calls.ok("ETRIM trimmed KEEP 0 FORCE");
        calls.ok("EERASE trimmed - +");

        assertThat(log()).containsOnlyOnce("secret");
        assertThat(reasonsInFiles("{a}kept", "{a}erased", "deleted", "trimmed", "late"))
                .containsOnly("{a}kept");
        assertThat(reasons(calls)).containsExactlyInAnyOrder("secret-of-{a}kept", "", "");
    }

    @Test
    void deletion_removesTheReasonsOfSnapshots() throws Exception {
        park("{a}~", "{a}kept~");
        calls.ok("EAPPEND {a} Noted");

        calls.ok("ETRIM {a} ALL FORCE");

        assertThat(log()).containsOnlyOnce("secret");
        assertThat(reasonsInFiles("{a}~", "{a}kept~")).containsOnly("{a}kept~");
    }

    @Test
    void trim_removesOnlyTheReasonsOfTrimmedEvents() throws Exception {
        calls.ok("EAPPEND kept Noted");
        park("kept", "trimmed", "twice");
        calls.ok("EGROUP g SKIP twice");
        calls.ok(deliver(calls, "twice").replace("secret-of-twice", "later"));
        calls.ok("EAPPEND trimmed Noted");

        Stream.of("kept", "trimmed", "twice")
                .forEach(id -> calls.ok("ETRIM " + id + " KEEP 1 FORCE"));

        assertThat(log()).containsOnlyOnce("secret");
        assertThat(reasons(calls)).containsExactlyInAnyOrder("secret-of-kept", "later", "");

        clock.shift(Duration.ofDays(2));
        assertThat(reasonsInFiles("kept", "trimmed", "twice")).containsOnly("kept");
    }

    @Test
    void retentionByAge_removesTheReasonsOfExpiredEvents() throws Exception {
        park("t-1", "t-{a}", "t-{a}~");
        calls.ok("EGROUP g FROM LATEST");
        calls.ok("ERETAIN t-* DAYS 1");
        calls.endDay("t-1", clock, server.node());
        RetentionTestClient.passDays(1, clock, server.node());
        calls.awaitFirst("t-1", -1);
        calls.awaitFirst("t-{a}", -1);
        calls.awaitFirst("t-{a}~", -1);

        assertThat(log()).doesNotContain("secret");
    }

    @Test
    void erasureAfterATrim_removesTheReasonFromARestoredBackup() throws Exception {
        park("a");
        String first = run("backup", "target", "--address", address()).split("[ :]", -1)[1];
        calls.ok("ETRIM a KEEP 0 FORCE");
        calls.ok("EERASE a - +");
        run("backup", "target", "--address", address());
        stop();
        directory = home.resolve("restored");
        run("restore", "target", "--dir", directory.toString(), "--backup", first);
        start();

        assertThat(reasonsInFiles("a")).isEmpty();
    }

    @Test
    void reason_isStoredOnce_isHidden_andKeepsTheDeadline() throws IOException {
        calls.ok("EAPPEND {a}other Noted");
        calls.ok("ETRIM {a}other ALL FORCE");
        String rejection = deliver(calls, "a");
        calls.ok("ELATER +1d a Expired");
        calls.ok(rejection);
        calls.ok(rejection);

        assertThat(log()).containsOnlyOnce("secret");
        assertThat(calls.ok("ELATERS").get("deadlines").elements()).hasSize(1);
        assertThat(calls.ok("EFEED").toString() + calls.ok("ESTREAMS")).doesNotContain("reason");
        run("export", "--address", address(), "-o", home.resolve("all.jsonl").toString());
        assertThat(Files.readString(home.resolve("all.jsonl")))
                .contains("Expired")
                .doesNotContain("reason");
    }

    @Test
    void cleanup_keepsOnlyTheReasonsOfParkedEvents() throws Exception {
        park("{a}before", "{a}kept", "{a}after");
        calls.ok("ETRIM {a}before KEEP 0 FORCE");
        calls.ok("ETRIM {a}after KEEP 0 FORCE");

        new DeadlineRecordCleaner(
                        server.node(), Duration.ofSeconds(1), () -> true, ConsumerClock.SYSTEM)
                .clean(System.currentTimeMillis() + Duration.ofDays(1).toMillis());

        assertThat(log()).containsOnlyOnce("secret");
        assertThat(reasons(calls)).containsExactlyInAnyOrder("secret-of-{a}kept", "", "");
    }

    @ParameterizedTest
    @ValueSource(strings = {"--dir", "--address"})
    void restore_keepsTheRejections_andRepeatsALaterErasure(String option) throws Exception {
        String source = option.equals("--dir") ? directory.toString() : address();
        park("kept", "erased");
        String first = run("backup", "target", option, source).split("[ :]", -1)[1];
        calls.ok("EERASE erased - +");
        calls.ok("EAPPEND kept Placed");
        run("backup", "target", option, source);
        stop();
        directory = home.resolve("restored");
        run("restore", "target", "--dir", directory.toString(), "--backup", first);
        start();

        assertThat(reasons(calls)).containsExactlyInAnyOrder("secret-of-kept", "");
        assertThat(reasonsInFiles("kept", "erased")).containsOnly("kept");
        assertThat(calls.ok(POLL).events()).isEmpty();
        calls.ok("EGROUP g RETRY kept");
        assertThat(calls.ok(POLL + " BLOCK 30000").events()).hasSize(1);
    }

    @Test
    void importedErasure_removesARestoredReason() throws Exception {
        String erasures = home.resolve("erased.jsonl").toString();
        park("a");
        run("backup", "target", "--address", address());
        calls.ok("EERASE a - +");
        run("export", "--address", address(), "--name", "StreamErased", "-o", erasures);
        stop();
        directory = home.resolve("restored");
        run("restore", "target", "--dir", directory.toString());
        start();
        assertThat(log()).contains("secret");

        run("import", erasures, "--erase", "--address", address());

        assertThat(log()).doesNotContain("secret");
    }

    @Test
    void importedErasure_removesRestoredDeadlines_butNoLaterOne() throws Exception {
        String erasures = home.resolve("erased.jsonl").toString();
        List<String> streams = List.of("order", "timer", "renewed");
        calls.ok("EAPPEND order Placed");
        for (String stream : streams) {
            calls.ok("ELATER +1d " + stream + " Due secret-" + stream);
        }
        run("backup", "target", "--address", address());
        for (String stream : streams) {
            calls.ok("EERASE " + stream + " - +");
        }
        run("export", "--address", address(), "--name", "StreamErased", "-o", erasures);
        stop();
        directory = home.resolve("restored");
        run("restore", "target", "--dir", directory.toString());
        start();
        calls.ok("ELATER +1d renewed Due later-payload");
        assertThat(log()).contains("secret-order", "secret-timer");

        run("import", erasures, "--erase", "--address", address());

        assertThat(log()).doesNotContain("secret-order", "secret-timer").contains("later-payload");
    }

    @Test
    void reason_survivesTheLossOfItsNode() throws Exception {
        try (RealCluster cluster = new RealCluster(home, 3, 3)) {
            cluster.startAll();
            try (var first = new RetentionTestClient(cluster.connect(0));
                    var second = new RetentionTestClient(cluster.connect(1))) {
                first.ok("EAPPEND {a}other Noted");
                first.ok("EERASE {a}other - +");
                first.ok(deliver(first, "a"));
                cluster.stop(0);

                await("the reason is listed", () -> reasons(second).equals(List.of("secret-of-a")));
                await("the event is erased", () -> !second.call("EERASE a - +").isError());
                int partition = RetentionTestClient.partitionOf("a", cluster.node(1));
                assertThat(second.ok("EPSCAN " + partition + " - +").toString())
                        .contains("$reason-")
                        .doesNotContain("secret");
            }
        }
    }
}
