package io.sierra.backup;

import static io.sierra.storage.testing.CheckFindingRecorder.assertVerifies;
import static org.assertj.core.api.Assertions.assertThat;

import io.sierra.backup.repair.RepairExecutor;
import io.sierra.backup.repair.RepairPlan;
import io.sierra.backup.repair.RepairPlanner;
import io.sierra.backup.restore.DirectRestore;
import io.sierra.backup.restore.RestoreSettings;
import io.sierra.storage.EventStore;
import io.sierra.storage.bucket.EraseStatus;
import io.sierra.storage.check.StoreFiles;
import io.sierra.storage.io.Device;
import io.sierra.storage.io.DeviceFile;
import io.sierra.storage.io.MemoryDevice;
import io.sierra.storage.meta.FormatFeatures;
import io.sierra.storage.testing.DiskContentSearcher;
import io.sierra.storage.testing.EventErasureTestBase;
import io.sierra.storage.testing.StoredEvent;
import io.sierra.storage.testing.TestStore;
import io.sierra.testing.IntegrationTest;
import io.sierra.testing.SystemTest;
import java.io.IOException;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests that no backup, restore or repair brings erased contents back. */
@IntegrationTest
final class ErasureBackupTest extends EventErasureTestBase {
    private static Backup.Result backUp(Device store, MemoryDevice target) throws IOException {
        try (StoreFiles files = StoreFiles.open(store);
                BackupTarget backups =
                        BackupTarget.openOrCreate(target, files.metadata().storeId())) {
            return UncheckedBackup.make(files, backups, BackupListener.NONE, Instant::now);
        }
    }

    private MemoryDevice restore(MemoryDevice target, String id, boolean isAsItWas)
            throws IOException {
        MemoryDevice restored = new MemoryDevice();
        try (BackupTarget backups = BackupTarget.open(target)) {
            assertThat(
                            DirectRestore.restore(
                                    backups,
                                    backups.manifest(Optional.of(id)),
                                    restored,
                                    BackupListener.NONE,
                                    isAsItWas))
                    .isEmpty();
        }
        return restored;
    }

    @Test
    void backupOfCompactedSegments_isAsSmallAsTheStore() throws IOException {
        MemoryDevice target = new MemoryDevice();
        List<StoredEvent> left;
        try (EventStore store = open(disk)) {
            append(store, 0, 100);
            store.erase(OTHER, 0, Long.MAX_VALUE);
            compactAll(store);
            left = read(store, PERSON);
        }

        Backup.Result first = backUp(disk, target);

        assertThat(first.copiedBytes()).isLessThan(first.manifest().lengthBytes() / 4);
        assertThat(first.manifest().formatVersion()).as("older releases refuse it").isEqualTo(4);
        assertThat(backUp(disk, target).copiedFiles()).isZero();
        MemoryDevice restored = restore(target, first.manifest().id(), /* isAsItWas= */ false);
        try (DeviceFile file = restored.openForReading(TestStore.dataFile(0))) {
            assertThat(file.isPacked()).isTrue();
        }
        assertVerifies(restored);
        try (EventStore store = open(restored)) {
            assertThat(read(store, PERSON)).isEqualTo(left);
            append(store, 100, 101);
        }
    }

    @Test
    void backupAndRestoreAfterErasure_containNoErasedContents() throws IOException {
        MemoryDevice target = new MemoryDevice();
        List<StoredEvent> others;
        String before;
        try (EventStore store = open(disk)) {
            append(store, 0, 40);
            others = read(store, OTHER);
            before = backUp(disk, target).manifest().id();
            store.erase(PERSON, 0, 38);
            compactAll(store);
        }
        BackupManifest after = backUp(disk, target).manifest();
        for (BackupManifest.SegmentCopy copy : after.segments()) {
            assertThat(DiskContentSearcher.count(target, copy.file(), SECRET + 7)).isZero();
        }
        for (String id : List.of(before, after.id())) {
            MemoryDevice restored = restore(target, id, /* isAsItWas= */ false);
            assertThat(DiskContentSearcher.in(restored, SECRET + 7)).as(id).isEmpty();
            assertVerifies(restored);
            try (EventStore store = open(restored)) {
                assertThat(store.engine().features()).contains(FormatFeatures.ERASURES);
                assertThat(read(store, OTHER)).isEqualTo(others);
                assertThat(read(store, PERSON))
                        .hasSize(40)
                        .filteredOn(e -> e.name().equals("$erased"))
                        .hasSize(39);
            }
        }
        try (EventStore store = open(restore(target, before, /* isAsItWas= */ true))) {
            assertThat(read(store, PERSON)).allMatch(e -> e.payload().startsWith(SECRET));
        }
    }

    /** The store was restored, then got different events at the same versions, and erased them. */
    @ParameterizedTest
    @ValueSource(ints = {2, 5, 9})
    void restore_ignoresTombstonesOfADivergedHistory(int otherEvents) throws IOException {
        MemoryDevice target = new MemoryDevice();
        String common;
        String first;
        List<StoredEvent> events;
        try (EventStore store = open(disk)) {
            append(store, 0, 3);
            common = backUp(disk, target).manifest().id();
            append(store, 3, 8);
            events = read(store, PERSON);
            first = backUp(disk, target).manifest().id();
        }
        MemoryDevice second = restore(target, common, /* isAsItWas= */ false);
        try (EventStore store = open(second)) {
            append(store, 100, 100 + otherEvents);
            store.erase(PERSON, 0, Long.MAX_VALUE);
        }
        backUp(second, target);

        try (EventStore store = open(restore(target, first, /* isAsItWas= */ false))) {
            assertThat(read(store, PERSON)).isEqualTo(events);
        }
        assertThat(DiskContentSearcher.in(restore(target, common, /* isAsItWas= */ false), SECRET))
                .isEmpty();
    }

    @Test
    void restore_appliesOwnTombstones_evenIfTheNewestBackupDiverged() throws IOException {
        MemoryDevice target = new MemoryDevice();
        String common;
        String middle;
        try (EventStore store = open(disk)) {
            append(store, 0, 3);
            common = backUp(disk, target).manifest().id();
            append(store, 3, 6);
            middle = backUp(disk, target).manifest().id();
            store.erase(PERSON, 0, 0);
            backUp(disk, target);
        }
        MemoryDevice second = restore(target, common, /* isAsItWas= */ true);
        try (EventStore store = open(second)) {
            store.erase(PERSON, 0, 1);
        }
        backUp(second, target);

        assertThat(erasedIn(restore(target, middle, /* isAsItWas= */ false))).isEqualTo(1);
        assertThat(erasedIn(restore(target, common, /* isAsItWas= */ false))).isEqualTo(2);
    }

    private long erasedIn(Device device) throws IOException {
        try (EventStore store = open(device)) {
            return read(store, PERSON).stream().filter(e -> e.name().equals("$erased")).count();
        }
    }

    @ParameterizedTest
    @CsvSource({"true, true", "true, false", "false, true", "false, false"})
    @SystemTest
    void corruptFrame_blocksOnlyItsOwnErasureUntilRepaired(boolean isInHeader, boolean isFromBackup)
            throws IOException {
        MemoryDevice target = new MemoryDevice();
        try (EventStore store = open(disk)) {
            append(store, 0, 30);
            backUp(disk, target);
            corruptFrameWith(SECRET + 3, isInHeader);
            store.erase(PERSON, 0, Long.MAX_VALUE);
            store.erase(OTHER, 0, 20);
            runDueCompaction(store);

            assertThat(store.eraseStatus(OTHER)).isEqualTo(EraseStatus.NOTHING);
            assertThat(DiskContentSearcher.in(disk, "kept 4y")).as("in the same file").isEmpty();
            assertThat(DiskContentSearcher.in(disk, SECRET + 4)).isEmpty();
            EraseStatus status = store.eraseStatus(null);
            assertThat(status.waiting()).isEqualTo(1);
            assertThat(status.problem())
                    .contains("version 3 of stream '" + PERSON + "'")
                    .contains("0000000000/data.evts at offset ")
                    .contains("sierradb repair");
            assertThat(status.withoutStreamNames().problem()).doesNotContain(PERSON.toString());

            store.erase(OTHER, 21, 21);
            runDueCompaction(store);
            assertThat(store.eraseStatus(OTHER)).isEqualTo(EraseStatus.NOTHING);
        }
        try (EventStore store = open(disk)) {
            runDueCompaction(store);
            assertThat(store.eraseStatus(null).waiting()).as("after a restart").isEqualTo(1);
        }
        try (BackupTarget backups = BackupTarget.open(target);
                StoreFiles files = StoreFiles.open(disk)) {
            RepairPlan plan =
                    RepairPlanner.plan(
                            files,
                            Optional.of(backups).filter(_ -> isFromBackup),
                            Optional.of(Instant.now()).filter(_ -> !isFromBackup),
                            _ -> {});
            RepairExecutor.execute(
                    files, plan, Instant.now(), RestoreSettings.DEFAULT, BackupListener.NONE);
        }
        try (EventStore store = open(disk)) {
            compactAll(store);
            assertThat(read(store, PERSON))
                    .hasSize(isFromBackup ? 30 : 29)
                    .allMatch(e -> e.payload().isEmpty());
            assertThat(read(store, OTHER)).filteredOn(e -> !e.payload().isEmpty()).hasSize(8);
        }
        assertThat(DiskContentSearcher.in(disk, SECRET)).isEmpty();
        assertVerifies(disk);
    }

    @Test
    void repairFromAnOldBackup_doesNotRestoreErasedContents() throws IOException {
        MemoryDevice target = new MemoryDevice();
        List<StoredEvent> others;
        try (EventStore store = open(disk)) {
            append(store, 0, 40);
            others = read(store, OTHER);
            backUp(disk, target);
            store.erase(PERSON, 0, Long.MAX_VALUE);
            compactAll(store);
        }
        disk.flipBits("buckets/00000/segments/0000000001/data.evts", 5_000, 40);
        try (BackupTarget backups = BackupTarget.open(target);
                StoreFiles files = StoreFiles.open(disk)) {
            RepairPlan plan =
                    RepairPlanner.plan(files, Optional.of(backups), Optional.empty(), _ -> {});
            assertThat(plan.segments()).hasSize(1);
            RepairExecutor.execute(
                    files, plan, Instant.now(), RestoreSettings.DEFAULT, BackupListener.NONE);
        }
        try (EventStore store = open(disk)) {
            assertThat(read(store, OTHER)).isEqualTo(others);
            assertThat(read(store, PERSON)).hasSize(40).allMatch(e -> e.payload().isEmpty());
            compactAll(store);
        }
        assertThat(DiskContentSearcher.in(disk, SECRET)).isEmpty();
    }
}
