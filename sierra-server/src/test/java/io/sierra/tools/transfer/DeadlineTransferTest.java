package io.sierra.tools.transfer;

import static org.assertj.core.api.Assertions.assertThat;

import io.sierra.protocol.id.StreamId;
import io.sierra.server.cli.CommandLineResult;
import io.sierra.server.testing.RealCluster;
import io.sierra.testing.IntegrationTest;
import io.sierra.testing.SystemTest;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests the export and import of deadlines between two servers. */
@IntegrationTest
final class DeadlineTransferTest {
    private static final String KEY = "11111111-1111-4111-8111-111111111111";

    @TempDir Path directory;
    private TransferServerFixture source;
    private TransferServerFixture target;

    @BeforeEach
    void start() throws IOException {
        source = new TransferServerFixture(directory.resolve("source"), /* compacts= */ false);
        target = new TransferServerFixture(directory.resolve("target"), /* compacts= */ false);
    }

    @AfterEach
    void stop() throws IOException {
        source.close();
        target.close();
    }

    private void place(String stream) throws IOException {
        source.call("EAPPEND", stream, "Placed", "placed");
        source.call("ELATER", "+1h", stream, "Expired", "expired", "METADATA", "{}");
    }

    private Path export(String... options) {
        return source.exportTo(directory.resolve("events.jsonl"), options);
    }

    private String importFrom(Path file, String... options) {
        CommandLineResult result = target.importFrom(file, options);
        assertThat(result.exitCode()).as(result.err()).isZero();
        return result.err();
    }

    private static List<String> pending(TransferServerFixture server, String... fields)
            throws IOException {
        return server.call("ELATERS", "COUNT", 1000).get("deadlines").elements().stream()
                .map(deadline ->
                        Stream.of(fields)
                                .map(field -> deadline.get(field).text())
                                .collect(Collectors.joining(" ")))
                .toList();
    }

    /** Makes each deadline in a file overdue, as if the file were old. */
    private static Path aged(Path file) throws IOException {
        return Files.writeString(
                file, Files.readString(file).replaceAll("\"due\":\\d+", "\"due\":1600000000000"));
    }

    @Test
    void cancelledAndFiredDeadlines_doNotFireInTheTarget() throws IOException {
        for (int batch = 0; batch < 10; batch++) {
            for (String step :
                    List.of("EAPPEND %s Placed", "ELATER +1h %s Expired", "EAPPEND %s Paid")) {
                source.call("MULTI");
                for (int i = 0; i < 100; i++) {
                    source.call(
                            (Object[]) step.formatted("{paid-" + batch + "}" + i).split(" ", -1));
                }
                source.call("EXEC");
            }
        }
        place("never");
        source.call("ELATER", "never", "never");
        place("fired");
        source.call("ELATER", "2020-01-01T00:00:00Z", "fired", "Expired", "expired");
        source.call("EAPPEND", "fired", "Noted", "noted");

        Path file = export();
        importFrom(file);
        importFrom(file);

        assertThat(Files.readAllLines(file))
                .hasSize(2004)
                .noneMatch(line -> line.contains("deadline"));
        assertThat(Files.readAllLines(target.exportTo(directory.resolve("copy.jsonl"))))
                .hasSize(2004);
        assertThat(pending(target, "stream_id")).isEmpty();
        assertThat(target.payloads("fired")).containsExactly("placed", "expired", "noted");
    }

    @Test
    void pendingDeadlines_survive_alsoIfTheImportChangesVersions() throws IOException {
        for (int i = 0; i < 105; i++) {
            place("order-" + i);
        }
        source.call("EAPPEND", "trimmed", "Opened");
        place("trimmed");
        source.call("ETRIM", "trimmed", "KEEP", 1);
        target.call("EAPPEND", "order-1", "Opened");
        source.call("EAPPEND", "keyed", "Placed", "PARTITION_KEY", KEY);
        source.call("ELATER", "+1h", "keyed", "Expired", "PARTITION_KEY", KEY);
        String[] fields = {
            "stream_id", "partition_key", "due", "event_id", "event_name", "payload", "metadata"
        };

        Path file = export();

        assertThat(importFrom(file, "--ignore-versions", "--renumber"))
                .contains("imported 107 deadlines");
        assertThat(pending(target, fields)).hasSize(107).isEqualTo(pending(source, fields));
        assertThat(source.importFrom(file).exitCode()).isZero();
        assertThat(pending(source, fields)).isEqualTo(pending(target, fields));
    }

    @Test
    void repeatedImport_revivesNoDeadline() throws IOException {
        for (String stream : List.of("paid", "never", "replaced", "erased", "deleted")) {
            place(stream);
        }
        Path file = export();
        importFrom(file);
        target.call("EAPPEND", "paid", "Paid");
        target.call("ELATER", "never", "never");
        target.call("ELATER", "+2h", "replaced", "Reminded");
        target.call("EERASE", "erased", "-", "+");
        target.call("ETRIM", "deleted", "ALL");

        importFrom(file);

        assertThat(pending(target, "stream_id", "event_name")).containsExactly("replaced Reminded");
    }

    @Test
    void resumedImport_firesAnOverdueDeadlineOnce_unlessALaterLineCancelsIt() throws IOException {
        place("unpaid");
        place("paid");
        Path file = aged(export());
        String lines = Files.readString(file);
        String payment = "{\"stream\":\"paid\",\"name\":\"Paid\",\"payload\":\"paid\"}\n";
        String rejected = "{\"stream\":\"$pending-a\",\"name\":\"Requests\"}\n";
        Files.writeString(file, lines + rejected);
        assertThat(target.importFrom(file).err()).contains("2 deadlines were not imported");

        Files.writeString(file, lines + payment);
        assertThat(importFrom(file)).contains("imported 1 deadlines", "skipped 1 deadlines");
        importFrom(file);
        target.call("EAPPEND", "unpaid", "Noted", "noted");

        assertThat(target.payloads("unpaid")).containsExactly("placed", "expired", "noted");
        assertThat(target.payloads("paid")).containsExactly("placed", "paid");
    }

    /** Returns a stream id in a partition of the source. */
    private static String streamIn(int partition, String name) {
        return IntStream.range(0, 100)
                .mapToObj(i -> name + "-" + i)
                .filter(id -> StreamId.of(id).defaultPartitionKey().hash() % 2 == partition)
                .findFirst()
                .orElseThrow();
    }

    @Test
    void exportDuringWrites_hasTheDeadlinesThatArePendingAfterItsEvents() throws Exception {
        String cancelled = streamIn(0, "cancelled");
        String replaced = streamIn(0, "replaced");
        String fired = streamIn(0, "fired");
        place(cancelled);
        place(replaced);
        Map<String, CommandInterceptor.Action> writes =
                Map.of(
                        "EPSCAN 0",
                        () -> {
                            source.call("ELATER", "never", cancelled);
                            source.call("ELATER", "+2h", replaced, "Reminded");
                            place(fired);
                        },
                        "EPSCAN 1",
                        () -> {
                            source.call("ELATER", "2020-01-01", fired, "Expired");
                            source.call("EAPPEND", fired, "Noted");
                        });
        Path file = directory.resolve("events.jsonl");

        try (CommandInterceptor proxy = new CommandInterceptor(source.address(), writes)) {
            exportFrom(proxy.address(), file);
        }
        importFrom(file);

        assertThat(Files.readAllLines(file)).filteredOn(line -> line.contains("due")).hasSize(2);
        assertThat(pending(target, "stream_id", "event_name"))
                .containsExactly(fired + " Expired", replaced + " Reminded");
    }

    @Test
    void streamExportDuringWrites_hasTheDeadlineOfItsLastEvent() throws Exception {
        place("a");
        CommandInterceptor.Action payPartly =
                () -> {
                    source.call("EAPPEND", "a", "PartlyPaid");
                    source.call("ELATER", "+2h", "a", "Reminded");
                };
        Path file = directory.resolve("events.jsonl");

        try (CommandInterceptor proxy =
                new CommandInterceptor(source.address(), Map.of("ESCAN $deadline-a", payPartly))) {
            exportFrom(proxy.address(), file, "--stream=a");
        }
        importFrom(file);

        assertThat(source.lastVersion("a")).isEqualTo(1);
        assertThat(pending(target, "stream_id", "event_name")).containsExactly("a Expired");
    }

    private String exportFrom(String address, Path file, String... options) {
        String[] arguments =
                Stream.concat(
                                Stream.of("export", "--address=" + address, "--output=" + file),
                                Stream.of(options))
                        .toArray(String[]::new);
        CommandLineResult result = CommandLineResult.of(directory, arguments);
        assertThat(result.exitCode()).as(result.err()).isZero();
        return result.err();
    }

    @Test
    void deadlineBeforeTheEventsOfItsTransaction_isExported() throws IOException {
        source.call("MULTI");
        source.call("ELATER", "+1h", "a", "Expired");
        source.call("EAPPEND", "a", "Placed");
        source.call("EXEC");

        importFrom(export());

        assertThat(pending(target, "stream_id")).containsExactly("a");
    }

    @Test
    void deadlineOfAStreamWithoutEvents_isTransferredOnlyIfItIsPending() throws IOException {
        place("pending");
        place("paid");
        source.call("EAPPEND", "paid", "Paid");
        source.call("ETRIM", "pending", "KEEP", 0);
        source.call("ETRIM", "paid", "KEEP", 0);

        for (String stream : List.of("timer", "never", "written", "trimmed")) {
            source.call("ELATER", "+1h", stream, "Due", "due");
        }
        source.call("ELATER", "never", "never");
        source.call("EAPPEND", "written", "Noted");
        source.call("EAPPEND", "trimmed", "Noted");
        source.call("ETRIM", "trimmed", "KEEP", 0);
        place("reused");
        source.call("ETRIM", "reused", "ALL");
        source.call("ELATER", "+1h", "reused", "Expired");

        importFrom(export(), "--renumber");

        String[] fields = {"stream_id", "due", "event_id", "event_name", "payload"};
        assertThat(pending(target, fields)).hasSize(3).isEqualTo(pending(source, fields));
        for (String stream : List.of("pending", "reused", "timer")) {
            assertThat(exportedDeadlines("--stream=" + stream)).containsExactly(stream);
        }
        assertThat(exportedDeadlines("--stream=written")).isEmpty();
        assertThat(exportedDeadlines("--name=Due")).containsExactly("timer");
        List<String> ofPartitions = new ArrayList<>(exportedDeadlines("--partition=0"));
        ofPartitions.addAll(exportedDeadlines("--partition=1"));
        assertThat(ofPartitions).containsExactlyInAnyOrder("pending", "reused", "timer");
    }

    @Test
    void repeatedImport_revivesNoDeadlineOfAStreamWithoutEvents() throws IOException {
        for (String stream : List.of("kept", "never", "erased", "deleted", "ended")) {
            source.call("ELATER", "+1h", stream, "Due", "secret");
        }
        Path file = export();
        importFrom(file);
        target.call("ELATER", "never", "never");
        target.call("EERASE", "erased", "-", "+");
        target.call("ETRIM", "deleted", "ALL");
        target.call("EAPPEND", "ended", "Noted");
        target.call("ETRIM", "ended", "ALL");

        importFrom(file);

        assertThat(pending(target, "stream_id")).containsExactly("kept");
    }

    @Test
    void deadlineThatFollowsTheErasureOfAnEarlierOne_survivesRepeatedImports() throws IOException {
        source.call("ELATER", "+1h", "timer", "Due");
        source.call("EERASE", "timer", "-", "+");
        source.call("ELATER", "+1h", "timer", "Reminded");

        Path file = export();
        importFrom(file);
        importFrom(file);

        assertThat(pending(target, "event_name")).containsExactly("Reminded");
    }

    @Test
    void userWithoutSystemStreams_exportsTheDeadlinesOfTheReadableStreams() throws IOException {
        for (String stream : List.of("a", "ab", "b")) {
            place(stream);
        }
        source.call("ACL", "SETUSER", "admin", "on", ">secret", "~*", "+@all");
        source.call("ACL", "SETUSER", "default", "resetkeys", "~a*");

        assertThat(exportedDeadlines("--prefix=a")).containsExactlyInAnyOrder("a", "ab");
        assertThat(exportedDeadlines("--readable-only")).containsExactlyInAnyOrder("a", "ab");
        assertThat(exportedDeadlines("--stream=a")).containsExactly("a");
    }

    @Test
    @SystemTest
    void cluster_importsAndExportsDeadlinesThroughNodesWithoutTheirPartition() throws Exception {
        for (int i = 0; i < 24; i++) {
            place("order-" + i);
        }
        Path file = directory.resolve("cluster.jsonl");
        try (RealCluster cluster = new RealCluster(directory.resolve("cluster"), 3, 2)) {
            cluster.startAll();
            CommandLineResult result =
                    CommandLineResult.of(
                            directory,
                            "import",
                            export().toString(),
                            "--address=" + cluster.address(0));
            assertThat(result.err()).contains("imported 24 deadlines");
            exportFrom(cluster.address(1), file);
        }
        importFrom(file);

        String[] fields = {"stream_id", "due", "event_id", "event_name", "payload", "metadata"};
        assertThat(pending(target, fields)).hasSize(24).isEqualTo(pending(source, fields));
    }

    @Test
    void filteredExport_hasTheDeadlinesOfTheStreamsWhoseLastEventItHas() throws IOException {
        place("a");
        place("ab");
        place("paid");
        source.call("EAPPEND", "paid", "Paid");
        source.call("EAPPEND", "changed", "Placed");
        source.call("EAPPEND", "changed", "Changed", "TIMESTAMP", 1000);
        source.call("ELATER", "+1h", "changed", "Expired");

        assertThat(exportedDeadlines("--stream=a")).containsExactly("a");
        assertThat(exportedDeadlines("--prefix=a")).containsExactlyInAnyOrder("a", "ab");
        assertThat(exportedDeadlines("--name=Placed")).containsExactlyInAnyOrder("a", "ab");
        assertThat(exportedDeadlines("--to-time=2020-01-01")).containsExactly("changed");
        assertThat(exportedDeadlines("--prefix=$")).isEmpty();
        List<String> ofPartitions = new ArrayList<>(exportedDeadlines("--partition=0"));
        ofPartitions.addAll(exportedDeadlines("--partition=1"));
        assertThat(ofPartitions).containsExactlyInAnyOrder("a", "ab", "changed");
    }

    private List<String> exportedDeadlines(String option) throws IOException {
        return Files.readAllLines(export(option)).stream()
                .filter(line -> line.contains("deadline") && !line.contains("StreamTrimmed"))
                .map(line -> line.split("\"", -1)[3])
                .toList();
    }

    @Test
    void recordsAndIncompleteDeadlines_areNotStored() throws IOException {
        Path file =
                Files.writeString(
                        directory.resolve("lines.jsonl"),
                        """
                        {"stream":"$deadline-a","name":"DeadlineSet","metadata":{"stream_version":0}}
                        {"stream":"a","deadline":"Expired","due":1}
                        """);

        assertThat(target.importFrom(file, "--skip-bad").err())
                .contains(
                        "skipped 1 lines of $deadline- system streams",
                        "a deadline needs the fields");
        assertThat(target.payloads("a")).isEmpty();
    }

    @Test
    void ordinaryStreamsWithThePrefix_areTransferred_butErasedRecordsAreNot() throws IOException {
        List<String> streams = List.of("$deadline-tax", "$deadline-{a}");
        for (String stream : streams) {
            source.call("EAPPEND", stream, "DeadlineSet", "secret");
            source.call("EAPPEND", stream, "DeadlineSet", "kept");
            source.call("EERASE", stream, 0, 0);
        }
        source.call("EAPPEND", "{a}", "Placed");
        place("{b}");
        source.call("EERASE", "{b}", "-", "+");

        importFrom(export());

        for (String stream : streams) {
            assertThat(target.call("ESCAN", stream, "-", "+").get("events").elements())
                    .extracting(event -> event.get("event_name").text())
                    .containsExactly("$erased", "DeadlineSet");
            assertThat(Files.readAllLines(export("--stream=" + stream))).hasSize(2);
        }
        assertThat(target.call("ESCAN", "$deadline-{b}", "-", "+").get("events").elements())
                .isEmpty();
        assertThat(Files.readAllLines(export("--stream={a}"))).hasSize(1);
    }
}
