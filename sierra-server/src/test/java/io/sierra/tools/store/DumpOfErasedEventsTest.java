package io.sierra.tools.store;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.sierra.protocol.event.NewEvent;
import io.sierra.protocol.id.PartitionKey;
import io.sierra.protocol.id.StreamId;
import io.sierra.protocol.reply.AppendResult;
import io.sierra.protocol.version.ExpectedVersion;
import io.sierra.server.cli.CommandLineResult;
import io.sierra.storage.EventStore;
import io.sierra.storage.StoreOptions;
import io.sierra.storage.TestStores;
import io.sierra.storage.archive.ArchiveGracePeriod;
import io.sierra.storage.archive.ArchiveOptions;
import io.sierra.storage.archive.ColdStorageRoot;
import io.sierra.storage.bucket.BucketStore;
import io.sierra.storage.engine.Archiver;
import io.sierra.storage.erase.Tombstone;
import io.sierra.storage.io.Device;
import io.sierra.storage.io.FileDevice;
import io.sierra.storage.segment.EncodedEntry;
import io.sierra.storage.testing.ErasurePayloads;
import io.sierra.testing.IntegrationTest;
import io.sierra.testing.PollingSupport;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests that {@code dump} hides erased events that compaction has not removed yet. */
@IntegrationTest
final class DumpOfErasedEventsTest {
    private static final StoreOptions OPTIONS =
            StoreOptions.defaults()
                    .withPartitioning(1, 1)
                    .withSegmentSizeBytes(StoreOptions.MIN_SEGMENT_BYTES);
    private static final StreamId USER = StreamId.of("user-1");
    private static final StreamId OTHER = StreamId.of("other");
    private static final PartitionKey KEY = USER.defaultPartitionKey();
    private static final String FILE = "data/buckets/00000/segments/0000000000/data.evts";

    @TempDir private Path home;

    private static List<NewEvent> event(StreamId stream, byte[] payload) {
        return List.of(
                new NewEvent(
                        stream,
                        Tombstone.EVENT_NAME.getBytes(UTF_8),
                        null,
                        ExpectedVersion.any(),
                        NewEvent.NOW,
                        payload,
                        new byte[0]));
    }

    private static void stage(
            BucketStore bucket, PartitionKey key, List<NewEvent> events, long term) {
        assertThat(bucket.stageAppend(key, events, term, 0))
                .isInstanceOf(AppendResult.Appended.class);
    }

    private static void sync(BucketStore bucket) throws IOException {
        bucket.write();
        bucket.sync();
        bucket.drainStagedLogEnds((_, _) -> {});
    }

    private EventStore openReplica(String name) throws IOException {
        return TestStores.openReplica(FileDevice.open(home.resolve(name)), OPTIONS);
    }

    @ParameterizedTest(name = "replaced in the next segment: {0}")
    @ValueSource(booleans = {false, true})
    void forImport_omitsReplacedEntriesAndKeepsTheTail(boolean isSealed) throws IOException {
        failOver(isSealed, /* erases= */ false);

        assertThat(
                        CommandLineResult.onStore(
                                        home, "data", "dump", "--partition=0", "--for-import")
                                .out()
                                .lines())
                .satisfiesExactly(
                        line -> assertThat(line).contains("public"),
                        line -> assertThat(line).contains("secret"));
    }

    /** An append is retried with a new leader, gets another sequence there, and is erased. */
    @ParameterizedTest(name = "replaced in the next segment: {0}")
    @ValueSource(booleans = {false, true})
    void omitsTheReplacedCopyOfAnErasedEvent(boolean isSealed) throws IOException {
        failOver(isSealed, /* erases= */ true);

        for (String what : List.of(FILE, "--bucket=0", "--partition=0", "--stream=user-1")) {
            CommandLineResult run =
                    CommandLineResult.of(home, "dump", what, "--events", "--dir=data");
            assertThat(run.exitCode()).as(run.err()).isZero();
            assertThat(run.out()).as(what).doesNotContain("secret");
            if (!isSealed || !what.equals(FILE)) {
                assertThat(run.out()).as(what).containsOnlyOnce("user-1 version 0");
            }
        }
    }

    @Test
    void fileInColdStorage_isFilteredByItsStoresTombstones() throws IOException {
        Path archive = Files.createDirectory(home.resolve("archive"));
        Files.createFile(archive.resolve(ColdStorageRoot.MARKER));
        Device device = FileDevice.open(home.resolve("data"));
        try (EventStore store = EventStore.open(device, OPTIONS);
                Archiver archiver =
                        new Archiver(
                                store.engine(),
                                device,
                                new ArchiveOptions(archive.toString(), Duration.ZERO),
                                () -> Instant.now().plusSeconds(60),
                                new ArchiveGracePeriod(Duration.ZERO, System::nanoTime))) {
            store.append(KEY, event(USER, "secret".getBytes(UTF_8)));
            while (store.engine().bucket(0).status().segments() < 2) {
                store.append(KEY, event(OTHER, new byte[10_000]));
            }
            while (store.engine().bucket(0).fullyIndexedSegmentCount() == 0) {
                PollingSupport.pause();
            }
            archiver.archiveDueSegments();
            store.erase(USER, 0, 0);
        }
        Path archived = Files.readSymbolicLink(home.resolve(FILE));

        CommandLineResult run = CommandLineResult.of(home, "dump", archived.toString(), "--events");

        assertThat(run.out()).contains("user-1 version 0").doesNotContain("secret");
        assertThat(run.err()).isEmpty();
    }

    @Test
    void fileOfSibling_isFilteredByTombstonesInEarlierSegments() throws IOException {
        Path data = home.resolve("data");
        Path sibling = home.resolve("sibling");
        EventStore.open(data, OPTIONS).close();
        try (Stream<Path> files = Files.walk(data)) {
            for (Path file : files.toList()) {
                Files.copy(file, sibling.resolve(data.relativize(file)));
            }
        }
        int fillers = 0;
        try (EventStore store = EventStore.open(sibling, OPTIONS)) {
            while (store.engine().bucket(0).status().segments() < 2) {
                store.append(KEY, event(OTHER, new byte[10_000]));
                fillers++;
            }
            store.append(KEY, event(USER, "secret".getBytes(UTF_8)));
        }
        try (EventStore store = EventStore.open(data, OPTIONS)) {
            for (int i = 0; i < fillers; i++) {
                store.append(KEY, event(OTHER, new byte[0]));
            }
            store.append(KEY, event(USER, "secret".getBytes(UTF_8)));
            store.erase(USER, 0, 0);
            while (store.engine().bucket(0).status().segments() < 2) {
                store.append(KEY, event(OTHER, new byte[10_000]));
            }
        }
        Files.copy(
                sibling.resolve("buckets/00000/segments/0000000001/data.evts"),
                home.resolve("copy.evts"));

        CommandLineResult run =
                CommandLineResult.of(home, "dump", "copy.evts", "--events", "--dir", "data");

        assertThat(run.out()).contains("user-1 version 0").doesNotContain("secret");
    }

    @ParameterizedTest
    @ValueSource(strings = {"mistyped", "other"})
    void fileNotFromTheGivenStore_isRejected(String directory) throws IOException {
        for (String name : List.of("data", "other")) {
            try (EventStore store = EventStore.open(home.resolve(name), OPTIONS)) {
                store.append(KEY, event(USER, "secret".getBytes(UTF_8)));
            }
        }
        Files.copy(home.resolve(FILE), home.resolve("copy.evts"));

        CommandLineResult run =
                CommandLineResult.of(home, "dump", "copy.evts", "--events", "--dir", directory);

        assertThat(run.exitCode()).isEqualTo(1);
        assertThat(run.out()).isEmpty();
        assertThat(run.err()).contains("does not belong to the store in");
    }

    private void failOver(boolean isSealed, boolean erases) throws IOException {
        try (EventStore newLeader = openReplica("leader");
                EventStore oldLeader = openReplica("data")) {
            BucketStore replica = oldLeader.engine().bucket(0);
            stage(replica, KEY, event(USER, "secret".getBytes(UTF_8)), 1);
            sync(replica);
            if (isSealed) {
                replica.requestSegmentRoll(0);
                replica.runMaintenance();
                sync(replica);
                assertThat(replica.status().segments()).isEqualTo(2);
            }
            BucketStore leader = newLeader.engine().bucket(0);
            List<EncodedEntry> entries = new ArrayList<>();
            leader.setAppendListener(entries::add);
            stage(leader, KEY, event(OTHER, "public".getBytes(UTF_8)), 2);
            stage(leader, KEY, event(USER, "secret".getBytes(UTF_8)), 2);
            byte[] tombstone = ErasurePayloads.of(USER, KEY, 0, 0, 1, 1);
            if (erases) {
                stage(leader, Tombstone.partitionKeyOf(0), event(Tombstone.STREAM, tombstone), 2);
            }
            assertThat(entries).allMatch(replica.replicatedLogs()::append);
            sync(replica);
        }
    }
}
