package io.sierra.backup.repair;

import static org.assertj.core.api.Assertions.assertThat;

import io.sierra.backup.BackupListener;
import io.sierra.backup.BackupTarget;
import io.sierra.backup.UncheckedBackup;
import io.sierra.storage.check.StoreFiles;
import io.sierra.storage.io.AtomicFile;
import io.sierra.storage.io.MemoryDevice;
import io.sierra.storage.meta.StoreMetadata;
import io.sierra.storage.testing.TestStore;
import io.sierra.testing.ScaledTest;
import java.io.IOException;
import java.time.Instant;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Cuts the power at each step of a repair, and checks the saved copies of the replaced files. */
@ScaledTest
final class RepairSavedFilesTest {
    private static final Instant NOON = Instant.parse("2026-11-21T12:00:00Z");
    private static final String NOTES = "buckets/00000/damage.json";
    private static final String META = "meta.json";
    private static final int LUCKY_DISKS = 8;

    private final MemoryDevice target = new MemoryDevice();
    private TestStore disk;
    private StoreMetadata meta;

    @BeforeEach
    void backUp() throws IOException {
        disk = new TestStore(2);
        while (disk.bucket().status().segments() < 2) {
            disk.append(0, "x".repeat(9_000));
        }
        disk.append(1, "y");
        disk.awaitIndexes();
        meta = StoreMetadata.read(disk.disk());
        try (BackupTarget backups = BackupTarget.openOrCreate(target, meta.storeId())) {
            UncheckedBackup.make(
                    StoreFiles.open(disk.disk()), backups, BackupListener.NONE, () -> NOON);
        }
    }

    @AfterEach
    void close() throws IOException {
        disk.close();
    }

    /** Checks the disk after an interrupted repair. */
    private interface DiskCheck {
        void of(MemoryDevice found, int operations) throws IOException;
    }

    /** Runs the check on disks that keep none or some of the unsynced data. */
    private void repair(DiskCheck check) throws IOException {
        BackupTarget backups = BackupTarget.open(target);
        RepairPlan plan =
                RepairPlanner.plan(
                        StoreMetadataPatcher.open(disk.disk(), backups),
                        Optional.of(backups),
                        Optional.empty(),
                        _ -> {});
        Random random = new Random(1);
        RepairCrashRunner.carryOut(
                disk.disk(),
                meta,
                plan,
                NOON,
                /* fullStride= */ 1,
                (killed, operations) -> {
                    check.of(killed.crashLosingAllUnsynced(), operations);
                    for (int i = 0; i < LUCKY_DISKS; i++) {
                        check.of(killed.crash(random), operations);
                    }
                });
    }

    @Test
    void repair_savesReplacedFilesFirst_andClearsTheCorruptionRecordLast() throws IOException {
        disk.store().engine().reportCorruption(0, "lost");
        disk.shutDown();
        byte[] whole = disk.bytesOf(0);
        disk.flip(0, disk.entry(0, 1).end() - 20);
        byte[] corrupted = disk.bytesOf(0);
        byte[] notes = AtomicFile.read(disk.disk(), NOTES);

        repair((found, operations) -> {
            byte[] segment = AtomicFile.read(found, TestStore.dataFile(0));
            assertThat(segment).as("segment 0 after %d", operations).isIn(whole, corrupted);
            boolean isRepaired = Arrays.equals(segment, whole);
            if (isRepaired) {
                assertKept(found, TestStore.dataFile(0), corrupted, operations);
            }
            if (!found.exists(NOTES)) {
                assertThat(isRepaired).as("forgotten after %d", operations).isTrue();
                assertKept(found, NOTES, notes, operations);
            }
        });
    }

    @Test
    void repair_savesMetaJsonBeforeReplacingIt() throws IOException {
        disk.shutDown();
        byte[] whole = AtomicFile.read(disk.disk(), META);
        disk.disk().flipBits(META, 0, 1);
        byte[] corrupted = AtomicFile.read(disk.disk(), META);

        repair((found, operations) -> {
            byte[] bytes = AtomicFile.read(found, META);
            assertThat(bytes).as("meta.json after %d", operations).isIn(whole, corrupted);
            if (Arrays.equals(bytes, whole)) {
                assertKept(found, META, corrupted, operations);
            }
        });
    }

    private static void assertKept(MemoryDevice found, String path, byte[] bytes, int operations)
            throws IOException {
        List<String> side =
                found.list("").stream().filter(name -> name.startsWith("repair-")).toList();
        assertThat(side).as("side directory after %d", operations).hasSize(1);
        String kept = side.getFirst() + "/" + path;
        assertThat(found.exists(kept)).as("%s after %d", kept, operations).isTrue();
        assertThat(AtomicFile.read(found, kept)).isEqualTo(bytes);
    }
}
