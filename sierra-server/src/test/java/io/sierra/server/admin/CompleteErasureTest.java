package io.sierra.server.admin;

import static io.sierra.server.testing.RealCluster.await;
import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;

import io.sierra.client.CommandId;
import io.sierra.client.SierraClient;
import io.sierra.cluster.LocalNode;
import io.sierra.cluster.NodeOptions;
import io.sierra.cluster.config.CloneOptions;
import io.sierra.protocol.id.StreamId;
import io.sierra.server.access.AccessControlOptions;
import io.sierra.server.cli.CommandLineResult;
import io.sierra.server.testing.HeadlessBrowser;
import io.sierra.server.testing.ProgramAssumptions;
import io.sierra.server.testing.RespClient;
import io.sierra.server.testing.RespReply;
import io.sierra.server.testing.ShiftedClock;
import io.sierra.storage.EventStore;
import io.sierra.storage.StoreOptions;
import io.sierra.storage.archive.ArchiveOptions;
import io.sierra.storage.archive.ColdStorageRoot;
import io.sierra.storage.deadline.DeadlineOptions;
import io.sierra.storage.io.FileDevice;
import io.sierra.testing.SystemTest;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.UUID;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Plants markers wherever a stream's data can live, erases one stream through each entry point, and
 * searches the store and its restores. One stream is kept, which proves that the search works.
 */
@SystemTest
@SuppressWarnings("NullAway.Init") // set by start()
final class CompleteErasureTest {
    private static final StoreOptions STORE =
            StoreOptions.defaults()
                    .withPartitioning(1, 1)
                    .withSegmentSizeBytes(StoreOptions.MIN_SEGMENT_BYTES);
    private static final Pattern MARKER = Pattern.compile("<<(\\w+:\\w+)>>");
    private static final List<String> ERASED =
            List.of("command", "withId", "java", "console", "embedded", "deleted");
    private static final List<String> KEPT_MARKERS =
            Stream.of(
                            "trimmed",
                            "payload",
                            "metadata",
                            "oldSnapshot",
                            "snapshot",
                            "canceled",
                            "deadline",
                            "reason",
                            "snapshotReason")
                    .map(place -> "kept:" + place)
                    .toList();

    private final ShiftedClock clock = new ShiftedClock();
    @TempDir private Path home;
    private LocalNode node;
    private ConsoleServer server;
    private RespClient client;

    private void start(String directory) throws IOException {
        Path path = home.resolve(directory);
        node =
                LocalNode.open(
                        NodeOptions.in(path).withStore(STORE),
                        FileDevice.open(path),
                        clock,
                        DeadlineOptions.DEFAULT,
                        /* zone= */ "",
                        CloneOptions.OFF);
        server = new ConsoleServer(node, AccessControlOptions.OPEN);
        client = server.client();
    }

    @AfterEach
    void stop() throws IOException {
        if (server != null) {
            client.close();
            server.close();
        }
    }

    @Test
    void everyEntryPoint_leavesNoMarkerInTheStoreOrItsRestores() throws Exception {
        ProgramAssumptions.assumeInstalled(HeadlessBrowser.PROGRAM, "the console");
        start("live");
        plant("kept");
        ERASED.forEach(this::plant);
        for (int i = 0; i < 20; i++) {
            call("EAPPEND filler Filled " + "x".repeat(9_000));
        }
        String firstFileBackup = backUpFiles();
        Instant before = addRecoveryPoint();
        for (String stream : ERASED) {
            call("ETRIM " + stream + " KEEP 1");
            call("ETRIM " + stream + "~ KEEP 1" + keyOf(stream));
        }
        call("ETRIM deleted ALL FORCE");
        eraseInEmbeddedStore("embedded");
        moveToColdStorage();
        assertThat(markersIn("cold")).hasSize(KEPT_MARKERS.size() * (ERASED.size() + 1));

        try (RespClient feed = server.client()) {
            // The server prepares the third page while it sends the second.
            String token = "";
            for (int page = 0; page < 2; page++) {
                token =
                        RespReply.parse(feed.call("EFEED", "AFTER", token, "COUNT", "2"))
                                .get("token")
                                .text();
            }
            eraseThroughTheServer();
            assertThat(feed.call("EFEED", "AFTER", token, "COUNT", "2"))
                    .contains("command~")
                    .doesNotContain("<<");
        }

        assertOnlyKeptMarkersIn("live", "cold");
        backUpFiles();
        Instant after = addRecoveryPoint();
        restore("files", "fromFiles", "--backup=" + firstFileBackup);
        assertOnlyKeptMarkersIn("fromFiles");
        restore("target", "earlier", "--to-time=" + before);
        assertOnlyKeptMarkersIn("earlier");
        restore("target", "latest", "--to-time=" + after);
        assertOnlyKeptMarkersIn("latest");
    }

    @Test
    void erasureInARestoredStore_coversSnapshotsThatOnlyABackupHas() throws IOException {
        start("live");
        call("EAPPEND ada Registered <<ada:payload>>");
        Instant withoutSnapshot = addRecoveryPoint();
        call("EAPPEND ada~ Snapshot <<ada:snapshot>>" + keyOf("ada"));
        Instant withSnapshot = addRecoveryPoint();
        restore("target", "first", "--to-time=" + withoutSnapshot);

        call("EERASE ada - +");

        addRecoveryPoint();
        restore("target", "second", "--to-time=" + withSnapshot);
        assertThat(call("EPSCAN 0 - +").toString()).contains("Snapshot").doesNotContain("<<");
    }

    private void plant(String stream) {
        Stream.of(
                        "EAPPEND @ Noted <<@:trimmed>>",
                        "EAPPEND @~ Noted <<@:oldSnapshot>>",
                        "EAPPEND @ Rejected PAYLOAD <<@:payload>> METADATA <<@:metadata>>",
                        "EAPPEND @~ Rejected <<@:snapshot>>",
                        "ELATER +30d @ Due <<@:canceled>>",
                        "ELATER +30d @ Due <<@:deadline>>")
                .forEach(command -> call(command.replace("@", stream) + keyOf(stream)));
        String poll = "EFEED GROUP g worker NAMES 1 Rejected ACK ";
        RespReply page = call(poll + " BLOCK 30000");
        StringBuilder rejections = new StringBuilder(poll + page.get("token").text());
        for (RespReply event : page.events()) {
            String place =
                    event.get("stream_id").text().equals(stream) ? "reason" : "snapshotReason";
            rejections.append(
                    " REJECT 0 %d <<%s:%s>> PARK"
                            .formatted(event.get("partition_sequence").number(), stream, place));
        }
        call(rejections.toString());
    }

    private void moveToColdStorage() throws Exception {
        Path cold = Files.createDirectory(home.resolve("cold"));
        Files.createFile(cold.resolve(ColdStorageRoot.MARKER));
        node.maintenance()
                .startArchive(new ArchiveOptions(cold.toString(), Duration.ZERO), Duration.ZERO);
        Path first = home.resolve("live/buckets/00000/segments/0000000000/data.evts");
        await("the first segment is in cold storage", () -> Files.isSymbolicLink(first));
    }

    private void eraseInEmbeddedStore(String stream) throws IOException {
        stop();
        try (EventStore store = EventStore.open(home.resolve("live"), STORE)) {
            assertThat(store.erase(StreamId.of(stream), 0, Long.MAX_VALUE)).isOne();
        }
        start("live");
    }

    private void eraseThroughTheServer() throws Exception {
        call("EERASE command - +");
        call("EERASE withId - + EVENT_ID " + UUID.randomUUID()); // as in Python, TypeScript and Go
        try (SierraClient java = SierraClient.builder().nodes(server.address()).connect()) {
            assertThat(java.erase("java", CommandId.of("request 1")).events()).isOne();
        }
        try (HeadlessBrowser browser = new HeadlessBrowser()) {
            browser.look(1400, 900, /* isDark= */ false);
            for (String stream : List.of("console", "deleted")) {
                browser.open(server.page() + "#/streams/" + stream);
                browser.await(".timeline:has(.erase:not([hidden]))", stream);
                browser.click(".timeline .erase");
                browser.await("dialog", stream);
                browser.type("dialog input", stream);
                browser.click("dialog button.main");
                browser.await("body:not(:has(dialog))", stream);
            }
        }
    }

    private void assertOnlyKeptMarkersIn(String... directories) throws Exception {
        assertThat(markersOf(call("EPSCAN 0 - + COUNT 1000").toString()))
                .hasSameElementsAs(KEPT_MARKERS);
        assertThat(markersOf(call("ESUBS GROUPS").toString() + call("ELATERS")))
                .isSubsetOf(KEPT_MARKERS);
        clock.shift(Duration.ofHours(3));
        for (String stream : ERASED) {
            await(stream + " is compacted", () -> progressOf(stream, "waiting") == 0);
            assertThat(progressOf(stream, "snapshots_remain")).isZero();
        }
        assertThat(markersIn(directories)).hasSameElementsAs(KEPT_MARKERS);
    }

    private long progressOf(String stream, String field) {
        return call("EERASED " + stream).elements().getFirst().get(field).number();
    }

    private Set<String> markersIn(String... directories) throws IOException {
        while (true) {
            try {
                return search(directories);
            } catch (NoSuchFileException _) {
                // The running server has replaced a file, so the search starts again.
            }
        }
    }

    private Set<String> search(String... directories) throws IOException {
        Set<String> markers = new TreeSet<>();
        for (String directory : directories) {
            assertThat(home.resolve(directory)).isDirectory();
            try (Stream<Path> files = Files.walk(home.resolve(directory))) {
                for (Path file : files.filter(Files::isRegularFile).toList()) {
                    markers.addAll(markersOf(Files.readString(file, ISO_8859_1)));
                }
            } catch (UncheckedIOException e) {
                throw e.getCause();
            }
        }
        return markers;
    }

    private static List<String> markersOf(String text) {
        return MARKER.matcher(text).results().map(match -> match.group(1)).toList();
    }

    private String backUpFiles() {
        return run("backup", "files", "--dir", "live").split("[ :]", -1)[1];
    }

    private Instant addRecoveryPoint() {
        run(
                "backup",
                "target",
                "--address",
                server.address(),
                "--take-over",
                "--yes",
                "--fold-bytes=1");
        return Instant.now();
    }

    private void restore(String target, String directory, String pointOption) throws IOException {
        stop();
        run("restore", target, pointOption, "--dir", directory, "--undo-trims");
        start(directory);
    }

    private String run(String... arguments) {
        CommandLineResult result = CommandLineResult.of(home, arguments);
        assertThat(result.exitCode()).as(result.err()).isZero();
        return result.out();
    }

    private RespReply call(String command) {
        try {
            RespReply reply = RespReply.parse(client.call(command.split(" ", -1)));
            assertThat(reply.isError()).as("%s: %s", command, reply).isFalse();
            return reply;
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private static String keyOf(String stream) {
        return " PARTITION_KEY " + StreamId.of(stream).defaultPartitionKey();
    }
}
