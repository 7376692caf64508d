package io.sierra.backup;

import static io.sierra.storage.testing.CheckFindingRecorder.assertVerifies;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.sierra.backup.BackupManifest.SegmentCopy;
import io.sierra.backup.repair.StoreMetadataPatcher;
import io.sierra.backup.restore.DirectRestore;
import io.sierra.storage.check.StoreFiles;
import io.sierra.storage.io.AtomicFile;
import io.sierra.storage.io.Device;
import io.sierra.storage.io.DiskFaultInjector.Operation;
import io.sierra.storage.io.FaultyDevice;
import io.sierra.storage.io.MemoryDevice;
import io.sierra.storage.meta.FormatFeatures;
import io.sierra.storage.meta.StoreMetadata;
import io.sierra.storage.testing.ArchiveFixture;
import io.sierra.storage.testing.CompressionFixture;
import io.sierra.storage.testing.DeletionFixture;
import io.sierra.storage.testing.DiskContentSearcher;
import io.sierra.storage.testing.StoredEvent;
import io.sierra.testing.SystemTest;
import io.sierra.testing.TestScale;
import java.io.IOException;
import java.lang.reflect.Proxy;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.UUID;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;

/** Tests what a file backup takes over from the earlier backups in its target. */
final class IncrementalBackupTest {
    private final MemoryDevice disk = new MemoryDevice();
    private final MemoryDevice target = new MemoryDevice();

    private BackupManifest backUp(MemoryDevice store) throws IOException {
        StoreFiles files = StoreFiles.of(store, StoreMetadata.read(store));
        try (BackupTarget open = BackupTarget.openOrCreate(target, files.metadata().storeId())) {
            return Backup.create(files, open, BackupListener.NONE, () -> Instant.EPOCH).manifest();
        }
    }

    private MemoryDevice restore(BackupManifest backup) throws IOException {
        MemoryDevice restored = new MemoryDevice();
        DirectRestore.restore(BackupTarget.open(target), backup, restored, BackupListener.NONE);
        assertVerifies(restored);
        return restored;
    }

    private static List<StoredEvent> append(MemoryDevice device, int rounds) throws IOException {
        try (DeletionFixture store = new DeletionFixture(device)) {
            store.fill(rounds);
            return store.events();
        }
    }

    private void assertRejected(MemoryDevice store) throws IOException {
        List<String> before = target.list("manifests");
        assertThatThrownBy(() -> backUp(store)).isInstanceOf(DivergedStoreException.class);
        assertThat(target.list("manifests")).isEqualTo(before);
    }

    @ParameterizedTest
    @EnumSource
    void faultyFiles_areCopiedAgain(BackupTargetFault fault) throws IOException {
        List<StoredEvent> events = append(disk, 20);
        BackupManifest first = backUp(disk);
        assertThat(first.segments()).hasSizeGreaterThan(1);
        for (SegmentCopy copy : first.segments()) {
            fault.applyTo(target, copy);
        }

        assertThat(append(restore(backUp(disk)), 0)).isEqualTo(events);
    }

    @ParameterizedTest
    @CsvSource({"0, 1", "1, 1", "20, 1", "1, 20", "20, 20"})
    @SystemTest
    void abandonedStore_isRejectedOnceTheRestoredStoreHasABackup(int oldRounds, int liveRounds)
            throws IOException {
        append(disk, 1);
        MemoryDevice live = restore(backUp(disk));
        append(disk, oldRounds);
        append(live, liveRounds);
        BackupManifest newest = backUp(live);

        assertRejected(disk);
        target.delete(newest.segments().getLast().file());
        assertRejected(disk);
        assertThat(backUp(live).segments()).isEqualTo(newest.segments());
    }

    @ParameterizedTest
    @EnumSource
    @SystemTest
    void faultyCopyOfASegmentThatIsNowCompressed_isReplacedOnce(BackupTargetFault fault)
            throws IOException {
        try (CompressionFixture store = new CompressionFixture(disk)) {
            store.fill();
            BackupManifest plain = backUp(disk);
            store.fill();
            store.compress();
            for (SegmentCopy copy : plain.segments()) {
                fault.applyTo(target, copy);
            }

            BackupManifest compressed = backUp(disk);
            assertThat(CompressionFixture.isCompressed(restore(compressed), 0)).isTrue();
            try (BackupTarget open = BackupTarget.open(target)) {
                assertThat(
                                Backup.create(
                                                StoreFiles.of(
                                                        disk, store.store.engine().metadata()),
                                                open,
                                                BackupListener.NONE,
                                                () -> Instant.EPOCH)
                                        .copiedFiles())
                        .isZero();
            }
            fault.applyTo(target, compressed.segments().getFirst());
            restore(backUp(disk));
        }
    }

    @ParameterizedTest
    @EnumSource
    void fullTarget_keepsTheLastBackupThatCanBeRestored(
            BackupTargetFault fault, @TempDir Path staging) throws IOException {
        List<BackupManifest> backups = new ArrayList<>();
        for (int i = 0; i < 3; i++) {
            append(disk, 1);
            backups.add(backUp(disk));
        }
        fault.applyTo(target, backups.getLast().segments().getLast());
        FaultyObjectStore bucket = new FaultyObjectStore(() -> Instant.EPOCH);
        for (String folder : List.of("manifests", "segments/00000")) {
            for (String name : target.list(folder)) {
                bucket.create(folder + "/" + name, AtomicFile.read(target, folder + "/" + name));
            }
        }

        try (BackupTarget full = BackupTargetLocation.ofBucket(bucket, staging).open()) {
            assertThat(new BackupPruner(full).pruneWhenDiskFull(backups.getFirst().storeId(), 1))
                    .containsExactly(backups.getFirst().id());
        }
    }

    @ParameterizedTest
    @CsvSource({
        "/mnt/quota is in use by another backup, false",
        "s3://quotations/log/1 is missing, false",
        "/mnt/backup/LOCK: Disk quota exceeded, true",
        "s3://shop/log/1: QuotaExceeded, true"
    })
    void nameOfATarget_doesNotMakeItFull(String error, boolean isFull) {
        assertThat(BackupTarget.isDiskFullMessage(error)).isEqualTo(isFull);
    }

    @Test
    void compaction_isNoDivergence() throws IOException {
        try (DeletionFixture store = new DeletionFixture(disk)) {
            store.fill(2);
            backUp(disk);
            store.erase(DeletionFixture.KEPT, 0);
            store.trimAll(DeletionFixture.ENDED);
            store.expire("telemetry-");
            store.compactAll();

            assertThat(append(restore(backUp(disk)), 0)).isEqualTo(store.events());
        }
    }

    @ParameterizedTest
    @EnumSource
    void faultyLaterBackup_doesNotPreventARestore(BackupTargetFault fault) throws IOException {
        List<StoredEvent> events = append(disk, 1);
        BackupManifest first = backUp(disk);
        append(disk, 1);
        fault.applyTo(target, backUp(disk).segments().getLast());

        assertThat(append(restore(first), 0)).isEqualTo(events);
    }

    @Test
    void targetThatLostItsStoreId_stillRejectsOtherStores() throws IOException {
        append(disk, 1);
        backUp(disk);
        target.delete("store-id");

        assertThatThrownBy(() -> BackupTarget.openOrCreate(target, new UUID(1, 2)))
                .hasMessageContaining("contains backups of store");
        restore(backUp(disk));
    }

    @Test
    void targetThatCannotRewriteFiles_namesTheAlternative() {
        Device mount =
                (Device)
                        Proxy.newProxyInstance(
                                getClass().getClassLoader(),
                                new Class<?>[] {Device.class},
                                (_, method, arguments) -> {
                                    if (method.getName().equals("lock")) {
                                        throw new IOException("Operation not permitted");
                                    }
                                    return method.invoke(target, arguments);
                                });

        assertThatThrownBy(() -> BackupTarget.openOrCreate(mount, new UUID(1, 2)))
                .hasMessageContainingAll("LOCK", "Operation not permitted", "s3://");
    }

    @Test
    void coldSegments_areReadAgainOnlyAfterAChange() throws IOException {
        try (ArchiveFixture cold = new ArchiveFixture(Duration.ZERO)) {
            assertThat(cold.runArchiver().archivedSegments()).isEqualTo(2);
            BackupManifest first = backUp(cold.disk);
            long opened = cold.archiveFaults.count(Operation.OPEN);

            assertThat(backUp(cold.disk).segments()).isEqualTo(first.segments());
            assertThat(cold.archiveFaults.count(Operation.OPEN)).isEqualTo(opened);

            BackupTargetFault.CORRUPT.applyTo(target, first.segments().get(1));
            cold.erase();
            cold.compact();
            assertThat(cold.isLinked(0)).isTrue();
            assertThat(DiskContentSearcher.in(restore(backUp(cold.disk)), ArchiveFixture.SECRET))
                    .isEmpty();
        }
    }

    @Test
    void metaFileFromAnOlderBackup_regainsTheFeaturesOfDeletions() throws IOException {
        try (DeletionFixture store = new DeletionFixture(disk)) {
            store.fill(2);
            backUp(disk);
            store.erase(DeletionFixture.KEPT, 0);
            store.trimAll(DeletionFixture.ENDED);
            store.compactAll();
        }
        StoreMetadata lost = StoreMetadata.read(disk);
        disk.delete(StoreMetadata.PATH);

        assertThat(StoreMetadataPatcher.open(disk, BackupTarget.open(target)).metadata().features())
                .isEqualTo(lost.features());
    }

    @Test
    void partialBackups_evictNoCompleteBackup() throws IOException {
        append(disk, 0);
        MemoryDevice emptied = disk.copy();
        BackupManifest older = backUp(disk);
        List<StoredEvent> events = append(disk, 1);
        BackupManifest complete = backUp(disk);
        try (BackupTarget open = BackupTarget.open(target)) {
            for (int i = 0; i < 2; i++) {
                open.markPartial(
                        UncheckedBackup.make(
                                        StoreFiles.open(emptied),
                                        open,
                                        BackupListener.NONE,
                                        () -> Instant.EPOCH)
                                .manifest()
                                .id());
            }
            assertThat(new BackupPruner(open).prune(OptionalInt.of(1)))
                    .hasSize(2)
                    .contains(older.id())
                    .doesNotContain(complete.id());
        }
        assertThat(append(restore(complete), 0)).isEqualTo(events);
    }

    @Test
    @SystemTest
    void compressionBeforeAnyOpen_leavesARestorableBackupInABucket(@TempDir Path staging)
            throws IOException {
        try (CompressionFixture store = new CompressionFixture(disk)) {
            store.fill();
        }
        boolean isCompressed = true;
        for (int opens = 0; isCompressed; opens += TestScale.sampled(3, 1)) {
            MemoryDevice live = disk.copy();
            MemoryDevice restored = new MemoryDevice();
            FaultyDevice seen = new FaultyDevice(live);
            var bucket =
                    BackupTargetLocation.ofBucket(
                            new FaultyObjectStore(() -> Instant.EPOCH), staging);
            try (CompressionFixture store = new CompressionFixture(live);
                    BackupTarget open =
                            bucket.openOrCreate(store.store.engine().metadata().storeId())) {
                seen.faults().runBefore(Operation.OPEN, opens, () -> {});
                seen.faults().runBefore(Operation.OPEN, 1, store::compress);
                Backup.create(
                        StoreFiles.of(seen, store.store.engine().metadata()),
                        open,
                        BackupListener.NONE,
                        () -> Instant.EPOCH);
                DirectRestore.restore(
                        open, open.manifest(Optional.empty()), restored, BackupListener.NONE);

                try (CompressionFixture copy = new CompressionFixture(restored)) {
                    assertThat(copy.payloads()).isEqualTo(store.payloads());
                    if (opens == 0 || CompressionFixture.isCompressed(restored, 0)) {
                        assertThat(copy.store.engine().features())
                                .contains(FormatFeatures.COMPRESSED);
                    }
                }
                isCompressed = CompressionFixture.isCompressed(live, 0);
            }
        }
    }
}
