package io.sierra.backup.restore;

import static io.sierra.backup.ExpiryBackupRestoreTest.stateOf;
import static io.sierra.backup.restore.RestoreFixture.COLD;
import static io.sierra.backup.restore.RestoreFixture.SECRET;
import static io.sierra.backup.restore.RestoreFixture.SHORT_BYTES;
import static io.sierra.backup.restore.RestoreFixture.coldFiles;
import static io.sierra.backup.restore.RestoreFixture.linkedFiles;
import static io.sierra.backup.restore.RestoreFixture.withColdStorage;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.sierra.backup.restore.RestoreFixture.Layout;
import io.sierra.storage.EventStore;
import io.sierra.storage.SegmentCodec;
import io.sierra.storage.StoreOptions;
import io.sierra.storage.archive.ArchiveGracePeriod;
import io.sierra.storage.archive.ArchiveOptions;
import io.sierra.storage.archive.ColdStorageRoot;
import io.sierra.storage.engine.Archiver;
import io.sierra.storage.io.DeviceFile;
import io.sierra.storage.io.DiskFaultInjector.Operation;
import io.sierra.storage.io.FaultyDevice;
import io.sierra.storage.io.MemoryDevice;
import io.sierra.storage.meta.FormatFeatures;
import io.sierra.storage.meta.StoreMetadata;
import io.sierra.storage.resources.BulkWritePolicy;
import io.sierra.storage.testing.DeletionFixture;
import io.sierra.storage.testing.DiskContentSearcher;
import io.sierra.storage.testing.TestStore;
import io.sierra.testing.IntegrationTest;
import io.sierra.testing.SystemTest;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Instant;
import java.time.InstantSource;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Restores backups to disks that are too small for the plain segments. */
@IntegrationTest
final class RestoreSpaceTest {
    private static final Instant NEWEST = Instant.ofEpochMilli(Long.MAX_VALUE);
    private static final int SEGMENTS = 12;
    private static final RestoreSettings ARCHIVING =
            withColdStorage(SegmentCodec.NONE, /* isDrill= */ false);

    @TempDir private Path staging;
    private final MemoryDevice disk = new MemoryDevice();
    private MemoryDevice cold;

    @BeforeEach
    void mount() throws IOException {
        cold = RestoreFixture.coldStorage();
        disk.mount(COLD, cold);
    }

    @ParameterizedTest
    @EnumSource(names = {"SINGLE_BACKUP", "BASE", "DELTAS"})
    void shortSpace_archivesSegmentsOnlyAfterTheLaterErasures(Layout layout) throws IOException {
        RestoreFixture backup = new RestoreFixture(layout, SEGMENTS, staging);
        disk.setUsableBytes(SHORT_BYTES);
        FaultyDevice watched = new FaultyDevice(disk);
        AtomicLong leastFree = new AtomicLong(SHORT_BYTES);
        List<String> leaks = new CopyOnWriteArrayList<>();
        watched.faults()
                .runBefore(
                        Operation.RENAME,
                        10_000,
                        () -> {
                            leastFree.accumulateAndGet(disk.usableBytes(), Math::min);
                            leaks.addAll(DiskContentSearcher.in(cold.copy(), SECRET));
                        });

        RestoreResult result = backup.restore(watched, ARCHIVING);

        assertThat(leaks).isEmpty();
        assertThat(leastFree).hasValueGreaterThan(BulkWritePolicy.RESERVED_BYTES);
        assertThat(result.coldDirectory()).get().asString().startsWith(COLD + "/");
        assertThat(linkedFiles(disk)).hasSize(SEGMENTS - 1).isEqualTo(coldFiles(cold));
        assertThat(stateOf(disk)).isEqualTo(backup.expected);
    }

    @ParameterizedTest
    @EnumSource
    @SystemTest
    void ampleSpace_compressesButDoesNotArchive(Layout layout) throws IOException {
        RestoreFixture backup = new RestoreFixture(layout, SEGMENTS, staging);

        backup.restore(disk, withColdStorage(SegmentCodec.ZSTD, /* isDrill= */ false));

        for (int number = 0; number < SEGMENTS - 1; number++) {
            try (DeviceFile file = disk.openForReading(TestStore.dataFile(number))) {
                assertThat(file.compressedSegment()).isNotNull();
            }
        }
        assertThat(StoreMetadata.read(disk).features()).contains(FormatFeatures.COMPRESSED);
        assertThat(cold.list("")).containsExactly(ColdStorageRoot.MARKER);
        assertThat(stateOf(disk)).isEqualTo(backup.expected);
    }

    @Test
    @SystemTest
    void deltasThatTrimArchivedSegments_replaceTheColdFiles() throws IOException {
        RestoreFixture backup = new RestoreFixture(Layout.BASE, SEGMENTS, staging);
        DeletionFixture.State trimmed = backup.appendAndTrim(1);
        disk.setUsableBytes(SHORT_BYTES);

        backup.restore(disk, ARCHIVING, NEWEST, PostBackupDeletionPolicy.ALL);

        assertThat(DiskContentSearcher.in(cold, "y".repeat(100))).isEmpty();
        assertThat(linkedFiles(disk)).isNotEmpty().isEqualTo(coldFiles(cold));
        assertThat(stateOf(disk)).isEqualTo(trimmed);
    }

    @Test
    @SystemTest
    void deltasLargerThanTheDisk_fitIfTheyTrimTheirEvents() throws IOException {
        RestoreFixture backup = new RestoreFixture(Layout.BASE, 1, staging);
        DeletionFixture.State trimmed = backup.appendAndTrim(30);
        disk.setUsableBytes(2 << 20);

        backup.restore(disk, RestoreSettings.DEFAULT, NEWEST, PostBackupDeletionPolicy.ALL);

        assertThat(stateOf(disk.copy())).isEqualTo(trimmed);
    }

    @Test
    void movedDirectory_ownsItsColdFilesOnlyBeforeTheFirstStart() throws IOException {
        disk.setUsableBytes(SHORT_BYTES);
        new RestoreFixture(Layout.BASE, 3, staging).restore(disk, ARCHIVING);
        MemoryDevice moved = disk.copyOfFiles();
        MemoryDevice snapshot = moved.copyOfFiles();

        assertThat(archiveProblemOf(moved)).isEmpty();
        assertThat(archiveProblemOf(snapshot)).contains("belong to another data directory");
    }

    private String archiveProblemOf(MemoryDevice directory) throws IOException {
        directory.mount(COLD, cold);
        try (EventStore store = EventStore.open(directory, DeletionFixture.OPTIONS);
                Archiver archiver =
                        new Archiver(
                                store.engine(),
                                directory,
                                ArchiveOptions.OFF,
                                InstantSource.system(),
                                ArchiveGracePeriod.DEFAULT)) {
            archiver.archiveDueSegments();
            return archiver.status().problem();
        }
    }

    @Test
    void secondStore_leavesTheColdFilesOfTheFirst() throws IOException {
        RestoreFixture backup = new RestoreFixture(Layout.BASE, 3, staging);
        MemoryDevice second = disk.copyOfFiles();
        second.mount(COLD, cold);
        second.setUsableBytes(SHORT_BYTES);
        disk.setUsableBytes(SHORT_BYTES);
        Optional<String> first = backup.restore(disk, ARCHIVING).coldDirectory();

        assertThat(backup.restore(second, ARCHIVING).coldDirectory())
                .isPresent()
                .isNotEqualTo(first);
        assertThat(stateOf(disk)).isEqualTo(backup.expected);
    }

    @Test
    void erasureAfterATakeover_keepsItsSegmentsLocalUntilItIsApplied() throws IOException {
        RestoreFixture backup = new RestoreFixture(Layout.BEFORE_TAKEOVER, 3, staging);
        disk.setUsableBytes(SHORT_BYTES + StoreOptions.MIN_SEGMENT_BYTES);
        FaultyDevice watched = new FaultyDevice(disk);
        watched.faults()
                .runBefore(
                        Operation.RENAME,
                        10_000,
                        () -> assertThat(DiskContentSearcher.in(cold.copy(), SECRET)).isEmpty());

        backup.restore(watched, ARCHIVING);

        assertThat(linkedFiles(disk)).isNotEmpty();
        assertThat(stateOf(disk)).isEqualTo(backup.expected);
    }

    @Test
    @SystemTest
    void erasureAfterATakeover_reachesTheSegmentsThatAFullDiskHasMoved() throws IOException {
        RestoreFixture backup = new RestoreFixture(Layout.BEFORE_TAKEOVER, SEGMENTS, staging);
        disk.setUsableBytes(SHORT_BYTES);

        backup.restore(disk, ARCHIVING);

        assertThat(DiskContentSearcher.in(cold, SECRET)).isEmpty();
        assertThat(stateOf(disk)).isEqualTo(backup.expected);
    }

    @Test
    void rerunAfterTheLossOfTheColdDirectory_succeeds() throws IOException {
        RestoreFixture backup = new RestoreFixture(Layout.BASE, 3, staging);
        disk.setUsableBytes(SHORT_BYTES);
        FaultyDevice faulty = new FaultyDevice(disk);
        faulty.faults().failAt(Operation.CREATE, "history-id");
        assertThatThrownBy(() -> backup.restore(faulty, ARCHIVING)).isInstanceOf(IOException.class);
        assertThat(linkedFiles(disk)).isNotEmpty();
        mount();

        backup.restore(disk, ARCHIVING);

        assertThat(stateOf(disk)).isEqualTo(backup.expected);
    }

    @Test
    void drill_neverWritesToColdStorage() throws IOException {
        disk.setUsableBytes(SHORT_BYTES);

        new RestoreFixture(Layout.BASE, SEGMENTS, staging)
                .restore(disk, withColdStorage(SegmentCodec.NONE, /* isDrill= */ true));

        assertThat(cold.list("")).containsExactly(ColdStorageRoot.MARKER);
        assertThat(disk.list("")).contains("drill", StoreMetadata.PATH);
    }

    @ParameterizedTest
    @EnumSource
    @SystemTest
    void dataThatCannotFit_namesTheSizesAndTheSettings(Layout layout) throws IOException {
        RestoreFixture backup = new RestoreFixture(layout, SEGMENTS, staging);
        disk.setUsableBytes(512 << 10);

        assertThatThrownBy(() -> backup.restore(disk, RestoreSettings.DEFAULT))
                .hasMessageContainingAll(
                        "not enough disk space",
                        "only 524,288 are free",
                        "segment.codec",
                        "archive.directory");
        assertThat(disk.exists(StoreMetadata.PATH)).isFalse();
    }
}
