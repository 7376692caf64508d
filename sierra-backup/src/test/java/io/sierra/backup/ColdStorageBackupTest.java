package io.sierra.backup;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.sierra.backup.repair.RepairExecutor;
import io.sierra.backup.repair.RepairPlan;
import io.sierra.backup.repair.RepairPlanner;
import io.sierra.backup.restore.DirectRestore;
import io.sierra.backup.restore.RestoreSettings;
import io.sierra.storage.check.StoreFiles;
import io.sierra.storage.io.MemoryDevice;
import io.sierra.storage.io.StorageUnavailableException;
import io.sierra.storage.testing.ArchiveTestBase;
import io.sierra.storage.testing.TestStore;
import io.sierra.testing.IntegrationTest;
import java.io.IOException;
import java.util.Optional;
import org.junit.jupiter.api.Test;

/** Tests the backup and repair of segments in cold storage. */
@IntegrationTest
final class ColdStorageBackupTest extends ArchiveTestBase {
    private BackupManifest backUp(MemoryDevice target) throws IOException {
        try (BackupTarget backups =
                BackupTarget.openOrCreate(target, store.engine().metadata().storeId())) {
            return UncheckedBackup.make(
                            StoreFiles.of(disk, store.engine().metadata()),
                            backups,
                            BackupListener.NONE,
                            () -> now)
                    .manifest();
        }
    }

    @Test
    void backup_includesArchivedSegments_orFailsIfUnmounted() throws IOException {
        move();
        MemoryDevice target = new MemoryDevice();
        disk.mount(MOUNT, null);
        assertThatThrownBy(() -> backUp(target)).isInstanceOf(StorageUnavailableException.class);
        disk.mount(MOUNT, archive);

        BackupManifest manifest = backUp(target);

        store.close();
        disk = new MemoryDevice();
        DirectRestore.restore(BackupTarget.open(target), manifest, disk, BackupListener.NONE);
        start();
        assertThat(TestStore.payloads(store, 0)).isEqualTo(payloads);
    }

    @Test
    void repair_ofAnArchivedSegment_deletesTheCorruptCopy() throws IOException {
        move();
        MemoryDevice target = new MemoryDevice();
        backUp(target);
        store.close();
        String corrupted = copies().getFirst();
        archive.flipBits(corrupted, 50_000, 1);

        StoreFiles files = StoreFiles.open(disk);
        RepairPlan plan =
                RepairPlanner.plan(
                        files, Optional.of(BackupTarget.open(target)), Optional.empty(), _ -> {});
        RepairExecutor.execute(files, plan, now, RestoreSettings.DEFAULT, BackupListener.NONE);
        start();

        assertThat(move().archivedSegments()).isEqualTo(2);
        assertThat(copies()).hasSize(2).doesNotContain(corrupted);
        assertThat(TestStore.payloads(store, 0)).isEqualTo(payloads);
    }
}
