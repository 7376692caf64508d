package io.sierra.backup.repair;

import static io.sierra.backup.ExpiryBackupRestoreTest.stateOf;
import static io.sierra.backup.restore.RestoreFixture.COLD;
import static io.sierra.backup.restore.RestoreFixture.SECRET;
import static io.sierra.backup.restore.RestoreFixture.SHORT_BYTES;
import static io.sierra.backup.restore.RestoreFixture.coldFiles;
import static io.sierra.backup.restore.RestoreFixture.linkedFiles;
import static io.sierra.backup.restore.RestoreFixture.withColdStorage;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchIOException;

import io.sierra.backup.BackupListener;
import io.sierra.backup.BackupTarget;
import io.sierra.backup.UncheckedBackup;
import io.sierra.backup.restore.RestoreFixture;
import io.sierra.backup.restore.RestoreSettings;
import io.sierra.storage.SegmentCodec;
import io.sierra.storage.archive.ColdStorageRoot;
import io.sierra.storage.check.StoreFiles;
import io.sierra.storage.io.AtomicFile;
import io.sierra.storage.io.Device;
import io.sierra.storage.io.DeviceFile;
import io.sierra.storage.io.DiskFaultInjector.Operation;
import io.sierra.storage.io.FaultyDevice;
import io.sierra.storage.io.MemoryDevice;
import io.sierra.storage.meta.FormatFeatures;
import io.sierra.storage.meta.StoreMetadata;
import io.sierra.storage.resources.BulkWritePolicy;
import io.sierra.storage.testing.DeletionFixture;
import io.sierra.storage.testing.DiskContentSearcher;
import io.sierra.storage.testing.TestEventFactory;
import io.sierra.storage.testing.TestStore;
import io.sierra.testing.IntegrationTest;
import io.sierra.testing.SystemTest;
import java.io.IOException;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Repairs a store that has lost all sealed segments, on a disk with little space. */
@IntegrationTest
final class RepairSpaceTest {
    private static final int LOST_SEGMENTS = 15;
    private static final RestoreSettings ARCHIVING =
            withColdStorage(SegmentCodec.NONE, /* isDrill= */ false);

    private final MemoryDevice disk = new MemoryDevice();
    private final MemoryDevice target = new MemoryDevice();
    private MemoryDevice cold;
    private DeletionFixture.State expected;

    @BeforeEach
    void loseSegments() throws IOException {
        try (DeletionFixture store = new DeletionFixture(disk)) {
            while (!disk.exists(TestStore.dataFile(LOST_SEGMENTS))) {
                store.append("person");
                var _ =
                        store.store.append(
                                DeletionFixture.KEY,
                                List.of(
                                        TestEventFactory.event("person", SECRET),
                                        TestEventFactory.event(
                                                DeletionFixture.KEPT, "x".repeat(50_000))));
            }
            try (BackupTarget backups =
                    BackupTarget.openOrCreate(target, store.store.engine().metadata().storeId())) {
                UncheckedBackup.make(
                        StoreFiles.open(disk), backups, BackupListener.NONE, Instant::now);
            }
            store.erase("person", 0, store.head("person"));
            store.compactAll();
            expected = store.state();
        }
        for (int number = 0; number < LOST_SEGMENTS; number++) {
            disk.delete(TestStore.dataFile(number));
        }
        cold = RestoreFixture.coldStorage();
        disk.mount(COLD, cold);
        disk.setUsableBytes(SHORT_BYTES);
    }

    private void repair(Device device, RestoreSettings settings) throws IOException {
        try (BackupTarget backups = BackupTarget.open(target)) {
            StoreFiles files = StoreFiles.open(device);
            RepairPlan plan =
                    RepairPlanner.plan(files, Optional.of(backups), Optional.empty(), _ -> {});
            RepairExecutor.execute(files, plan, Instant.EPOCH, settings, BackupListener.NONE);
        }
    }

    @Test
    void shortSpace_archivesSegmentsWithoutTheErasedContents() throws IOException {
        FaultyDevice watched = new FaultyDevice(disk);
        AtomicLong leastFree = new AtomicLong(SHORT_BYTES);
        watched.faults()
                .runBefore(
                        Operation.RENAME,
                        10_000,
                        () -> leastFree.accumulateAndGet(disk.usableBytes(), Math::min));

        repair(watched, ARCHIVING);

        assertThat(leastFree).hasValueGreaterThan(BulkWritePolicy.RESERVED_BYTES);
        assertThat(linkedFiles(disk))
                .hasSizeGreaterThan(LOST_SEGMENTS / 2)
                .isEqualTo(coldFiles(cold));
        assertThat(DiskContentSearcher.in(cold, SECRET)).isEmpty();
        assertThat(stateOf(disk)).isEqualTo(expected);
    }

    @ParameterizedTest
    @ValueSource(strings = {"0000000007/data.evts.repaired", "archiving/5-", "5-link"})
    @SystemTest
    void interruptedRepair_isCompletedByTheNextRun(String failingPath) throws IOException {
        FaultyDevice faulty = new FaultyDevice(disk);
        faulty.faults().failAt(Operation.RENAME, failingPath);
        var _ = catchIOException(() -> repair(faulty, ARCHIVING));

        repair(disk, ARCHIVING);

        assertThat(linkedFiles(disk))
                .hasSizeGreaterThan(LOST_SEGMENTS / 2)
                .isEqualTo(coldFiles(cold));
        assertThat(DiskContentSearcher.in(cold, SECRET)).isEmpty();
        assertThat(DiskContentSearcher.in(disk, SECRET))
                .noneMatch(file -> file.startsWith("repair-"));
        assertThat(stateOf(disk)).isEqualTo(expected);
    }

    @Test
    void compressedStore_isCompressedAgain() throws IOException {
        StoreMetadata.read(disk).withAddedFeature(FormatFeatures.COMPRESSED).write(disk);

        repair(disk, withColdStorage(SegmentCodec.ZSTD, /* isDrill= */ false));

        for (int number = 0; number < LOST_SEGMENTS; number++) {
            try (DeviceFile file = disk.openForReading(TestStore.dataFile(number))) {
                assertThat(file.compressedSegment()).isNotNull();
            }
        }
        assertThat(stateOf(disk)).isEqualTo(expected);
    }

    @Test
    void ampleSpace_leavesTheSegmentsLocal() throws IOException {
        disk.setUsableBytes(1L << 30);

        repair(disk, ARCHIVING);

        assertThat(cold.list("")).containsExactly(ColdStorageRoot.MARKER);
    }

    @Test
    void drill_neverWritesToColdStorage() throws IOException {
        AtomicFile.write(disk, "drill", new byte[0]);

        repair(disk, ARCHIVING);

        assertThat(cold.list("")).containsExactly(ColdStorageRoot.MARKER);
    }

    @Test
    void historyThatCannotFit_namesTheSettingThatMakesItFit() throws IOException {
        disk.setUsableBytes(1 << 20);

        assertThatThrownBy(() -> repair(disk, RestoreSettings.DEFAULT))
                .hasMessageContainingAll("not enough disk space", "--config", "archive.directory");
        repair(disk, ARCHIVING);

        disk.setUsableBytes(SHORT_BYTES);
        assertThat(stateOf(disk)).isEqualTo(expected);
    }
}
