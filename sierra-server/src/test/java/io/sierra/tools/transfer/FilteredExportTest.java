package io.sierra.tools.transfer;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.sierra.server.cli.CommandLineResult;
import io.sierra.storage.EventStore;
import io.sierra.storage.StoreOptions;
import io.sierra.storage.archive.ArchiveGracePeriod;
import io.sierra.storage.archive.ArchiveOptions;
import io.sierra.storage.archive.ColdStorageRoot;
import io.sierra.storage.engine.Archiver;
import io.sierra.storage.io.FileDevice;
import io.sierra.testing.IntegrationTest;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.locks.LockSupport;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Tests the filters that {@code export} passes to the server. */
@IntegrationTest
@Timeout(value = 60, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
final class FilteredExportTest {
    private static final List<String> FILTERS =
            List.of("NAMES", "FROMTIME", "TOTIME", "STREAMPREFIX", "CONTAINS");

    @TempDir Path directory;
    private TransferServerFixture server;

    @BeforeEach
    void start() throws IOException {
        server =
                new TransferServerFixture(
                        directory.resolve("store"), /* compacts= */ false, /* partitions= */ 1);
    }

    @AfterEach
    void stop() throws IOException {
        server.close();
    }

    @Test
    void contains_findsOnlyLiveApplicationEvents() throws IOException {
        String payload = new String("GRÖSSE 42".getBytes(UTF_8), ISO_8859_1); // one char per byte
        server.append("kept", payload, 1);
        server.snapshot("kept", 2);
        server.append("kept", "other", 3);
        server.call("ELATER", "+1h", "kept", "Expired", payload);
        server.append("erased", payload, 4);
        server.erase("erased", 0);

        assertThat(export("--contains=größe")).singleElement().asString().contains("GRÖSSE 42");
        assertThat(export("--contains=größe --stream=kept")).hasSize(1);
        assertThat(export("--contains=erased")).isEmpty();
    }

    @Test
    void tildeStreamWithOtherEvents_needsAnOption() throws IOException {
        server.call("EAPPEND", "cart~", "Snapshot", "text");
        server.call("EAPPEND", "file~", "Uploaded", "text");
        server.call("EAPPEND", "~", "Other", "text");

        assertThat(exportWithoutServerFilters("--events-only").err())
                .contains("file~", "--tilde-streams")
                .doesNotContain("cart~");
        assertThat(exportWithoutServerFilters("--events-only --name=Other").err())
                .doesNotContain("file~");
        assertThat(export("--contains=text --without-tilde-streams"))
                .singleElement()
                .asString()
                .contains("Other");
        assertThat(export("--contains=text --tilde-streams"))
                .hasSize(2)
                .noneMatch(line -> line.contains("Snapshot"));
    }

    @Test
    void contains_rejectedByTheServer_failsWithoutAFile() throws IOException {
        server.append("a", "other", 1);

        CommandLineResult run = exportWithoutServerFilters("--contains=text");

        assertThat(run.exitCode()).isOne();
        assertThat(run.err()).contains("the server rejected --contains: INVALIDARG");
        assertThat(output()).doesNotExist();
    }

    @Test
    void name_exportsOnlyTheDeadlinesThatNoOtherEventHasCancelled() throws IOException {
        for (String stream : List.of("paid", "unpaid")) {
            server.call("EAPPEND", stream, "Placed");
            server.call("ELATER", "+1h", stream, "Expired");
        }
        server.call("EAPPEND", "paid", "Paid");

        List<String> lines = export("--name=Placed");

        assertThat(lines).hasSize(3);
        assertThat(lines.getLast()).contains("unpaid", "Expired");
    }

    @Test
    void filtersThatTheServerRejects_giveTheSameLines() throws IOException {
        for (int i = 0; i < 9; i++) {
            server.append("order-" + i % 3, "payload", 9 - i);
        }
        server.call("ELATER", "+1h", "order-1", "Expired");
        server.erase("order-2", 0);

        for (String options :
                List.of(
                        "--name=Added",
                        "--name=$erased",
                        "--name=StreamErased",
                        "--name=Added --prefix=order-1",
                        "--events-only --from-time=1970-01-01T00:00:00.003Z"
                                + " --to-time=1970-01-01T00:00:00.008Z",
                        "--events-only --stream=order-1 --name=Added"
                                + " --to-time=1970-01-01T00:00:00.008Z")) {
            List<String> filteredByServer = export(options);

            assertThat(exportWithoutServerFilters(options).exitCode()).isZero();
            assertThat(Files.readAllLines(output()))
                    .as(options)
                    .isNotEmpty()
                    .isEqualTo(filteredByServer);
        }
    }

    @Test
    void recentEvents_areExportedWhileColdStorageIsUnmounted() throws IOException {
        server.append("a", "old", 1);
        server.snapshot("a", 2);
        for (int i = 0; i < 20; i++) {
            server.append("a", "x".repeat(9_000), 3);
        }
        server.call("EAPPEND", "a", "Recent", "TIMESTAMP", "1970-02-01");
        stop();
        Files.move(archiveFirstSegment(), directory.resolve("unmounted"));
        start();

        assertThat(
                        exportWithoutServerFilters(
                                        "--events-only --from-time=1970-01-01T00:00:00.100Z")
                                .err())
                .contains("READERR");
        for (String options :
                List.of(
                        "--events-only --from-time=1970-01-01T00:00:00.100Z",
                        "--events-only --from-time=1970-01-01T00:00:00.100Z --partition=0",
                        "--events-only --from-time=1970-01-01T00:00:00.100Z --stream=a",
                        "--events-only --from-time=1970-02-01 --to-time=1970-02-02",
                        "--contains=recent --from-time=1970-01-01T00:00:00.100Z")) {
            assertThat(export(options)).as(options).singleElement().asString().contains("Recent");
        }
    }

    @Test
    void name_isPassedWithEveryScan() throws IOException {
        server.append("a", "first", 1);
        server.append("a", "second", 2);
        server.erase("a", 0);

        try (RejectingProxy proxy =
                new RejectingProxy(
                        server.address(),
                        "ERR unfiltered scan",
                        words -> words.contains("EPSCAN") && !words.contains("NAMES"))) {
            for (String name : List.of("Added", "StreamErased")) {
                assertThat(exportThrough(proxy, "--name=" + name).exitCode()).isZero();
                assertThat(output()).content().contains(name);
            }
        }
    }

    private Path archiveFirstSegment() throws IOException {
        Path data = directory.resolve("store");
        Path archive = Files.createDirectory(directory.resolve("archive"));
        Files.createFile(archive.resolve(ColdStorageRoot.MARKER));
        StoreOptions options =
                StoreOptions.defaults()
                        .withPartitioning(1, 1)
                        .withSegmentSizeBytes(StoreOptions.MIN_SEGMENT_BYTES);
        try (EventStore store = EventStore.open(data, options)) {
            Archiver archiver =
                    new Archiver(
                            store.engine(),
                            FileDevice.open(data),
                            new ArchiveOptions(archive.toString(), Duration.ZERO),
                            InstantSource.system(),
                            new ArchiveGracePeriod(Duration.ZERO, System::nanoTime));
            while (!store.engine().bucket(0).archiver().isArchived(0)) {
                LockSupport.parkNanos(
                        Duration.ofMillis(10).toNanos()); // until the segment is listed
                archiver.archiveDueSegments();
            }
        }
        return archive;
    }

    private List<String> export(String options) throws IOException {
        return Files.readAllLines(server.exportTo(output(), options.split(" ", -1)));
    }

    private CommandLineResult exportWithoutServerFilters(String options) throws IOException {
        try (RejectingProxy proxy =
                new RejectingProxy(
                        server.address(),
                        "INVALIDARG unexpected option",
                        FilteredExportTest::hasFilter)) {
            return exportThrough(proxy, options);
        }
    }

    private static boolean hasFilter(List<String> words) {
        boolean isOnlyBounded = Collections.indexOfSubList(words, List.of("FROMTIME", "0")) >= 0;
        return !isOnlyBounded && !Collections.disjoint(words, FILTERS);
    }

    private CommandLineResult exportThrough(RejectingProxy proxy, String options) {
        List<String> arguments = new ArrayList<>(List.of("export", "--output=" + output()));
        arguments.addAll(List.of(options.split(" ", -1)));
        return proxy.run(directory, arguments.toArray(String[]::new));
    }

    private Path output() {
        return directory.resolve("export.jsonl");
    }
}
