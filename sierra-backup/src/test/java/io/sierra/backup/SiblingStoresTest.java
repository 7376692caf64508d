package io.sierra.backup;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.sierra.backup.repair.RepairPlan;
import io.sierra.backup.repair.RepairPlanner;
import io.sierra.backup.repair.StoreMetadataPatcher;
import io.sierra.backup.restore.DirectRestore;
import io.sierra.storage.archive.ArchiveGracePeriod;
import io.sierra.storage.archive.ArchiveOptions;
import io.sierra.storage.check.StoreFiles;
import io.sierra.storage.engine.Archiver;
import io.sierra.storage.io.MemoryDevice;
import io.sierra.storage.meta.HistoryIdFile;
import io.sierra.storage.meta.StoreMetadata;
import io.sierra.storage.testing.ArchiveFixture;
import io.sierra.storage.testing.DeletionFixture;
import io.sierra.storage.testing.DiskContentSearcher;
import io.sierra.storage.testing.StoredEvent;
import io.sierra.storage.testing.TestStore;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Data directories that share a store id after a clone never use each other's files. */
final class SiblingStoresTest {
    private final MemoryDevice donor = new MemoryDevice();
    private BackupTargetLocation target;

    @BeforeEach
    void fill(@TempDir Path staging) throws IOException {
        target = BackupTargetLocation.ofBucket(new FaultyObjectStore(() -> Instant.EPOCH), staging);
        append(donor, 5);
    }

    private static MemoryDevice cloneOf(MemoryDevice disk) throws IOException {
        MemoryDevice clone = disk.copyOfFiles();
        HistoryIdFile.CLONE.create(clone);
        return clone;
    }

    private static List<StoredEvent> append(MemoryDevice disk, int rounds) throws IOException {
        try (DeletionFixture store = new DeletionFixture(disk)) {
            store.fill(rounds);
            return store.events();
        }
    }

    private Backup.Result backUp(MemoryDevice disk) throws IOException {
        StoreFiles files = StoreFiles.open(disk);
        try (BackupTarget open = target.openOrCreate(files.metadata().storeId())) {
            return Backup.create(files, open, BackupListener.NONE, () -> Instant.EPOCH);
        }
    }

    private RepairPlan planRepair(MemoryDevice disk) throws IOException {
        try (BackupTarget open = target.open()) {
            return RepairPlanner.plan(
                    StoreMetadataPatcher.open(disk, open),
                    Optional.of(open),
                    Optional.empty(),
                    _ -> {});
        }
    }

    @ParameterizedTest
    @CsvSource({"false, true", "true, false", "true, true"})
    void backup_toTheTargetOfASibling_isRejected(boolean isOwnerAClone, boolean isOtherAClone)
            throws IOException {
        MemoryDevice owner = isOwnerAClone ? cloneOf(donor) : donor;
        MemoryDevice other = isOtherAClone ? cloneOf(donor) : donor;
        backUp(owner);
        append(owner, 2);
        append(other, 1);

        assertThatThrownBy(() -> backUp(other)).hasMessageContaining("use a new target");
        assertThat(backUp(owner).manifest().sequenceCount()).isEqualTo(append(owner, 0).size());
    }

    @Test
    void backup_afterAnInterruptedBackupOfASibling_reusesNothing() throws IOException {
        Backup.Result first = backUp(cloneOf(donor));
        try (BackupTarget open = target.openOrCreate(first.manifest().storeId())) {
            new BackupPruner(open).remove(first.manifest().id());
        }

        assertThat(backUp(donor).copiedFiles()).isEqualTo(first.copiedFiles());
        assertThat(backUp(donor).copiedFiles()).isZero();
    }

    @Test
    void restoredClone_continuesItsTarget_andIsRepairedFromIt() throws IOException {
        MemoryDevice clone = cloneOf(donor);
        List<StoredEvent> events = append(clone, 5);
        Backup.Result backup = backUp(clone);
        MemoryDevice restored = new MemoryDevice();
        try (BackupTarget open = target.open()) {
            DirectRestore.restore(open, backup.manifest(), restored, BackupListener.NONE);
        }

        assertThat(append(restored, 1)).containsAll(events);
        backUp(restored);
        restored.delete(TestStore.dataFile(1));
        RepairPlan plan = planRepair(restored);
        assertThat(plan.segments()).isNotEmpty();
        assertThat(plan.lost()).isEmpty();
    }

    @Test
    void repair_takesNoSegmentFromASibling() throws IOException {
        MemoryDevice clone = cloneOf(donor);
        append(donor, 1);
        append(clone, 1);
        backUp(donor);
        clone.delete(TestStore.dataFile(1)); // the open segment, whose end no other file records

        RepairPlan plan = planRepair(clone);

        assertThat(plan.segments()).isEmpty();
        assertThat(plan.problems()).anyMatch(problem -> problem.contains("of another store"));
    }

    @Test
    void repair_takesNoSettingsFromASibling() throws IOException {
        MemoryDevice clone = cloneOf(donor);
        backUp(donor);
        clone.delete(StoreMetadata.PATH);

        assertThatThrownBy(() -> planRepair(clone)).hasMessageContaining(StoreMetadata.PATH);
    }

    @Test
    void erasure_inSharedColdStorage_keepsTheFilesOfASibling() throws IOException {
        try (ArchiveFixture cold = new ArchiveFixture(Duration.ZERO)) {
            MemoryDevice disk = cloneOf(cold.disk);
            disk.mount("/mnt/archive", cold.archive);
            try (DeletionFixture clone = new DeletionFixture(disk)) {
                Archiver archiver =
                        new Archiver(
                                clone.store.engine(),
                                disk,
                                new ArchiveOptions("/mnt/archive", Duration.ZERO),
                                () -> cold.now,
                                new ArchiveGracePeriod(Duration.ZERO, System::nanoTime));
                clone.runDueCompaction();
                archiver.archiveDueSegments();
                List<String> ofClone = cold.copies();
                assertThat(ofClone).hasSize(2);
                assertThat(cold.runArchiver().archivedSegments()).isEqualTo(2);
                assertThat(DiskContentSearcher.in(cold.archive, ArchiveFixture.SECRET)).hasSize(2);

                cold.erase();
                cold.compact();

                assertThat(DiskContentSearcher.in(cold.archive, ArchiveFixture.SECRET))
                        .containsExactly(ofClone.getFirst());
                assertThat(TestStore.payloads(clone.store, 0)).isEqualTo(cold.payloads);
            }
        }
    }
}
