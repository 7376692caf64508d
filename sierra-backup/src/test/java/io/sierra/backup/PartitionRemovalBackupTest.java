package io.sierra.backup;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.sierra.backup.restore.DirectRestore;
import io.sierra.storage.bucket.PartitionRemoval;
import io.sierra.storage.check.StoreFiles;
import io.sierra.storage.io.MemoryDevice;
import io.sierra.storage.testing.CheckFindingRecorder;
import io.sierra.storage.testing.DiskContentSearcher;
import io.sierra.storage.testing.PartitionRemovalTestBase;
import java.io.IOException;
import org.junit.jupiter.api.Test;

/** Tests backups before, during and after the removal of a partition. */
final class PartitionRemovalBackupTest extends PartitionRemovalTestBase {
    private BackupManifest backUp(MemoryDevice target, BackupListener listener) throws IOException {
        now = now.plusSeconds(1);
        try (BackupTarget backups =
                BackupTarget.openOrCreate(target, store.engine().metadata().storeId())) {
            return Backup.create(StoreFiles.open(disk), backups, listener, () -> now).manifest();
        }
    }

    private static MemoryDevice restore(MemoryDevice target, BackupManifest backup)
            throws IOException {
        MemoryDevice restored = new MemoryDevice();
        DirectRestore.restore(BackupTarget.open(target), backup, restored, BackupListener.NONE);
        assertThat(CheckFindingRecorder.ofVerify(restored).findings).isEmpty();
        return restored;
    }

    @Test
    void restoreFromBeforeTheRemoval_appliesLaterErasures() throws IOException {
        MemoryDevice target = new MemoryDevice();
        BackupManifest before = backUp(target, BackupListener.NONE);
        finish(start());
        eraseKept();
        var _ = append(KEPT, "later");
        close();
        open();
        var _ = backUp(target, BackupListener.NONE);

        MemoryDevice restored = restore(target, before);
        assertThat(DiskContentSearcher.in(restored, "kept-")).isEmpty();
        assertThat(DiskContentSearcher.in(restored, "moved-")).isNotEmpty();
    }

    @Test
    void backupDuringTheSwap_fails_andDoesNotAffectTheNextBackup() throws IOException {
        MemoryDevice target = new MemoryDevice();
        PartitionRemoval removal = start();
        BackupListener swapping =
                new BackupListener() {
                    @Override
                    public void onBytesRead(long lengthBytes) {
                        step(removal);
                    }
                };
        assertThatThrownBy(() -> backUp(target, swapping))
                .hasMessageContaining("run the backup again");

        MemoryDevice restored = restore(target, backUp(target, BackupListener.NONE));
        assertThat(DiskContentSearcher.in(restored, "kept-")).isNotEmpty();
        assertThat(DiskContentSearcher.in(restored, "moved-")).isEmpty();
    }
}
