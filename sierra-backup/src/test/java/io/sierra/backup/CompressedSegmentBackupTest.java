package io.sierra.backup;

import static io.sierra.storage.testing.CheckFindingRecorder.assertVerifies;
import static io.sierra.storage.testing.CompressionFixture.FIRST;
import static io.sierra.storage.testing.CompressionFixture.PERSON;
import static io.sierra.storage.testing.CompressionFixture.isCompressed;
import static io.sierra.storage.testing.CompressionFixture.overwrite;
import static io.sierra.storage.testing.CompressionFixture.storedBytes;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.sierra.backup.repair.RepairExecutor;
import io.sierra.backup.repair.RepairPlan;
import io.sierra.backup.repair.RepairPlanner;
import io.sierra.backup.repair.StoreMetadataPatcher;
import io.sierra.backup.restore.DirectRestore;
import io.sierra.backup.restore.RestoreSettings;
import io.sierra.storage.check.StoreFiles;
import io.sierra.storage.io.MemoryDevice;
import io.sierra.storage.meta.FormatFeatures;
import io.sierra.storage.meta.StoreMetadata;
import io.sierra.storage.testing.CheckFindingRecorder;
import io.sierra.storage.testing.CompressionFixture;
import io.sierra.storage.testing.DiskContentSearcher;
import io.sierra.storage.testing.SegmentCompressionTestBase;
import java.io.IOException;
import java.time.Instant;
import java.time.InstantSource;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests the backup, restore and repair of compressed segments. */
final class CompressedSegmentBackupTest extends SegmentCompressionTestBase {
    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void undecodableRecords_areCorruption_andAreRepairedFromAPlainBackup(boolean isTruncated)
            throws IOException {
        MemoryDevice target = new MemoryDevice();
        var _ = backUp(PLAIN, target);
        MemoryDevice disk = compressed.copy();
        if (isTruncated) {
            disk.open(FIRST).setSize(8_192);
        } else {
            overwrite(disk, 8_192, new byte[4_096]);
        }
        try (CompressionFixture fixture = new CompressionFixture(disk)) {
            assertThatThrownBy(fixture::payloads)
                    .isInstanceOf(IOException.class)
                    .hasMessageContaining("corrupt");
        }
        assertThat(CheckFindingRecorder.ofVerify(disk).findings).isNotEmpty();

        try (BackupTarget backups = BackupTarget.open(target);
                StoreFiles files = StoreFiles.open(disk)) {
            RepairPlan plan =
                    RepairPlanner.plan(files, Optional.of(backups), Optional.empty(), _ -> {});
            RepairExecutor.execute(
                    files, plan, Instant.EPOCH, RestoreSettings.DEFAULT, BackupListener.NONE);
        }
        try (CompressionFixture fixture = new CompressionFixture(disk)) {
            assertThat(fixture.compress().compressedSegments()).isOne();
            assertThat(fixture.payloads()).isEqualTo(PAYLOADS);
        }
    }

    @Test
    void backup_doesNotCopyASegmentAgainAfterItsCompression() throws IOException {
        MemoryDevice target = new MemoryDevice();
        BackupManifest first = backUp(PLAIN, target);
        BackupManifest second = backUp(compressed, target);
        assertThat(second.segments().getFirst()).isEqualTo(first.segments().getFirst());
    }

    @Test
    void backupAndRestore_keepTheCompressedBytes() throws IOException {
        MemoryDevice target = new MemoryDevice();
        BackupManifest backup = backUp(compressed, target);
        MemoryDevice restored = new MemoryDevice();
        try (BackupTarget backups = BackupTarget.open(target)) {
            assertThat(DirectRestore.restore(backups, backup, restored, BackupListener.NONE))
                    .isEmpty();
        }
        assertThat(storedBytes(restored)).isEqualTo(storedBytes(compressed));
        assertVerifies(restored);
    }

    @Test
    void repair_findsNothingInAnIntactStore_andRestoresRecordsFromACompressedBackup()
            throws IOException {
        MemoryDevice target = new MemoryDevice();
        var _ = backUp(compressed, target);
        MemoryDevice disk = compressed.copy();
        try (BackupTarget backups = BackupTarget.open(target);
                StoreFiles files = StoreFiles.open(disk)) {
            assertThat(
                            RepairPlanner.plan(
                                            files, Optional.of(backups), Optional.empty(), _ -> {})
                                    .isEmpty())
                    .isTrue();

            overwrite(disk, 8_192, new byte[4_096]);
            RepairPlan plan =
                    RepairPlanner.plan(files, Optional.of(backups), Optional.empty(), _ -> {});
            assertThat(plan.segments()).hasSize(1);
            assertThat(plan.lost()).isEmpty();
            RepairExecutor.execute(
                    files, plan, Instant.EPOCH, RestoreSettings.DEFAULT, BackupListener.NONE);
        }
        assertVerifies(disk.copy());
        try (CompressionFixture fixture = new CompressionFixture(disk)) {
            assertThat(fixture.payloads()).isEqualTo(PAYLOADS);
        }
    }

    @Test
    void metaFileFromAnOlderBackup_regainsTheFeature() throws IOException {
        MemoryDevice target = new MemoryDevice();
        var _ = backUp(PLAIN, target);
        MemoryDevice disk = compressed.copy();
        disk.delete(StoreMetadata.PATH);
        try (BackupTarget backups = BackupTarget.open(target);
                StoreFiles files = StoreMetadataPatcher.open(disk, backups)) {
            assertThat(files.metadata().features()).contains(FormatFeatures.COMPRESSED);
        }
    }

    @Test
    void restore_appliesALaterErasureToTheDictionary_andKeepsTheSegmentCompressed()
            throws IOException {
        MemoryDevice target = new MemoryDevice();
        MemoryDevice disk = compressed.copy();
        BackupManifest older = backUp(disk, target);
        try (CompressionFixture fixture = new CompressionFixture(disk)) {
            fixture.store.erase(PERSON, 0, Long.MAX_VALUE);
        }
        var _ = backUp(disk, target);
        MemoryDevice restored = new MemoryDevice();
        try (BackupTarget backups = BackupTarget.open(target)) {
            assertThat(DirectRestore.restore(backups, older, restored, BackupListener.NONE))
                    .isEmpty();
        }
        assertThat(DiskContentSearcher.in(restored, "Muster")).isEmpty();
        assertThat(isCompressed(restored, 0)).isTrue();
        assertVerifies(restored);
    }

    private static BackupManifest backUp(MemoryDevice disk, MemoryDevice target)
            throws IOException {
        try (StoreFiles files = StoreFiles.open(disk.copy());
                BackupTarget backups =
                        BackupTarget.openOrCreate(target, files.metadata().storeId())) {
            return UncheckedBackup.make(files, backups, BackupListener.NONE, InstantSource.system())
                    .manifest();
        }
    }
}
