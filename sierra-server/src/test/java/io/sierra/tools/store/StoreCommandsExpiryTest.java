package io.sierra.tools.store;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.ObjectMapper;
import io.sierra.protocol.event.Deadline;
import io.sierra.protocol.id.StreamId;
import io.sierra.server.cli.CommandLineResult;
import io.sierra.storage.EventStore;
import io.sierra.testing.SystemTest;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests {@code dump}, {@code restore} and {@code stats} on a store with expired events. */
@SystemTest
final class StoreCommandsExpiryTest {
    @TempDir private Path home;
    private SmallStoreFixture small;

    @BeforeEach
    void fill() throws IOException {
        small = SmallStoreFixture.in(home.resolve("data"));
    }

    private String run(String... arguments) {
        CommandLineResult run = CommandLineResult.of(home, arguments);
        assertThat(run.exitCode()).as(run.out() + run.err()).isZero();
        return run.out();
    }

    private void expire() throws IOException {
        small.expire();
        small.awaitCompaction();
    }

    @Test
    void restore_countsPendingAndOverdueDeadlines() throws IOException {
        run("backup", "target", "--dir", "data");
        assertThat(run("restore", "target", "--dir", "without")).doesNotContain("deadlines");
        try (EventStore store = small.open()) {
            for (int i = 0; i < 4; i++) {
                StreamId stream = StreamId.of("stream-" + i);
                long delayMillis = i == 0 ? 3_600_000 : 0;
                byte[] none = {};
                Deadline deadline =
                        new Deadline(
                                /* isRelative= */ true, delayMillis, new byte[] {'E'}, none, none);
                var _ =
                        store.append(
                                store.partitionKeyOf(stream),
                                List.of(deadline.toRecord(stream, /* eventId= */ null)));
            }
            store.trimAll(StreamId.of("stream-3"));
        }
        run("backup", "target", "--dir", "data");

        assertThat(run("restore", "target", "--dir", "with"))
                .contains("Pending deadlines: 3; overdue: 2.", "ERESTORE DEADLINES");
    }

    @Test
    void dump_showsPlaceholderFrames_butNoExpiredEvents() throws IOException {
        expire();

        String frames =
                run("dump", "--dir", "data", "--bucket", "0")
                        + run("dump", "--dir", "data", "--bucket", "1");
        assertThat(frames).contains(" GONE, ", " ERASED, ");
        for (int partition = 0; partition < 4; partition++) {
            assertThat(run("dump", "--dir", "data", "--partition", "" + partition))
                    .doesNotContain("stream-9 version", "stream-0 version");
        }
        assertThat(run("dump", "--dir", "data", "--stream", "stream-1", "--for-import").lines())
                .hasSize(4)
                .first()
                .asString()
                .contains("\"stream_version\":5");
    }

    private List<String> dumpedEvents() {
        List<String> lines = new ArrayList<>();
        for (String what :
                List.of(
                        "--bucket=0",
                        "--bucket=1",
                        "--stream=stream-1",
                        "--stream=stream-3",
                        "--partition=0",
                        "--partition=1",
                        "--partition=2",
                        "--partition=3")) {
            lines.addAll(eventsIn(run("dump", "--dir", "data", what, "--events", "--json")));
            if (!what.startsWith("--bucket")) {
                lines.addAll(run("dump", "--dir", "data", what, "--for-import").lines().toList());
            }
        }
        return lines;
    }

    private static List<String> eventsIn(String json) {
        return json.lines().filter(line -> line.contains("\"event_id\"")).toList();
    }

    /** Writes tombstones of all kinds and seals their segments, without compacting. */
    private void deleteWithoutCompaction() throws IOException {
        small.expire();
        try (EventStore store = small.open()) {
            store.erase(StreamId.of("stream-3"), 0, 4);
            for (int i = 0; i < 2 * SmallStoreFixture.EVENTS; i++) {
                SmallStoreFixture.append(store, i);
            }
        }
    }

    @Test
    void dump_printsTheSameEventsBeforeAndAfterCompaction() throws IOException {
        deleteWithoutCompaction();
        List<String> before = dumpedEvents();

        small.awaitCompaction();

        assertThat(before).isNotEmpty().isEqualTo(dumpedEvents());
    }

    @Test
    void dumpOfAFile_appliesTheTombstonesOfItsStoreOrBackupTarget() throws IOException {
        deleteWithoutCompaction();
        run("backup", "target", "--dir", "data");
        Path inTarget;
        try (Stream<Path> files = Files.list(home.resolve("target/segments/00000"))) {
            inTarget = files.sorted().findFirst().orElseThrow();
        }
        Path elsewhere = Files.copy(small.firstSegment(), home.resolve("copy.evts"));
        List<String> inStore = eventsInFile(small.firstSegment());
        assertThat(eventsInFile(elsewhere)).isNotEqualTo(inStore);
        assertThat(CommandLineResult.of(home, "dump", "copy.evts", "--events").err())
                .contains("--dir");

        small.awaitCompaction();

        assertThat(eventsInFile(small.firstSegment())).isEqualTo(inStore);
        assertThat(eventsInFile(inTarget)).isEqualTo(inStore);
        assertThat(eventsInFile(elsewhere, "--dir=data")).isEqualTo(inStore);
    }

    private List<String> eventsInFile(Path file, String... options) {
        Stream<String> arguments = Stream.of("dump", file.toString(), "--events", "--json");
        String json = run(Stream.concat(arguments, Stream.of(options)).toArray(String[]::new));
        return eventsIn(json.replace(file.toString(), "FILE"));
    }

    @Test
    void restore_printsAppliedAndSkippedDeletions() throws IOException {
        String first = run("backup", "target", "--dir", "data").split("[ :]", -1)[1];
        expire();
        try (EventStore store = small.open()) {
            SmallStoreFixture.append(store, 3);
            store.trim(StreamId.of("stream-3"), 9);
        }
        run("backup", "target", "--dir", "data");

        assertThat(run("restore", "target", "--backup", first, "--dir", "new"))
                .containsSubsequence(
                        "applied deletions",
                        "stream-*: expiry by age",
                        "stream-2: deletion of the whole stream",
                        "stream-1: trim before version 5",
                        "skipped deletions from later backups (1):",
                        "stream-3: trim before version 9: the backup ends at version 8");
        assertThat(run("restore", "target", "--backup", first, "--dir", "old", "--as-it-was"))
                .doesNotContain("applied deletions")
                .contains("stream-2: the deleted stream is restored");
        assertThat(run("restore", "target", "--backup", first, "--dir", "undone", "--undo-trims"))
                .contains(
                        "stream-1: trimmed events are restored",
                        "stream-*: expired events are restored");

        assertThat(home.resolve("new")).isDirectoryNotContaining("glob:**unfinished*");
        run("verify", "--dir", "new");
        try (EventStore store = new SmallStoreFixture(home.resolve("new")).open()) {
            assertThat(store.scanStream(StreamId.of("stream-0"), 0, Long.MAX_VALUE, 0, _ -> true))
                    .isFalse();
            assertThat(store.streamVersion(StreamId.of("stream-0"))).isEqualTo(8);
        }
    }

    @Test
    void stats_showsReclaimedSpace_andOmitsExpiredStreams() throws IOException {
        long before = fileBytesOfFirstBucket();
        expire();

        assertThat(fileBytesOfFirstBucket()).isLessThan(before);
        assertThat(run("stats", "--dir", "data", "--top", "20"))
                .contains("include expired events", "stream-3")
                .doesNotContain("stream-0", "stream-9", "?");
    }

    private long fileBytesOfFirstBucket() throws IOException {
        return new ObjectMapper()
                .readTree(run("stats", "--dir", "data", "--json"))
                .at("/buckets/0/file_bytes")
                .asLong();
    }
}
