package io.sierra.backup.repair;

import static org.assertj.core.api.Assertions.assertThat;

import io.sierra.backup.BackupListener;
import io.sierra.backup.BackupManifest;
import io.sierra.backup.BackupTarget;
import io.sierra.backup.UncheckedBackup;
import io.sierra.backup.restore.RestoreSettings;
import io.sierra.protocol.id.SystemStreams;
import io.sierra.storage.bucket.BucketDirectorySwap;
import io.sierra.storage.check.StoreFiles;
import io.sierra.storage.io.MemoryDevice;
import io.sierra.storage.meta.StoreMetadata;
import io.sierra.storage.segment.SegmentId;
import io.sierra.storage.testing.CheckFindingRecorder;
import io.sierra.storage.testing.MissingBucketTestBase;
import io.sierra.storage.testing.TestStore;
import io.sierra.testing.SystemTest;
import java.io.IOException;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Repairs a store that has lost the bucket of partition 1. */
final class MissingBucketRepairTest extends MissingBucketTestBase {
    private static final Instant NOON = Instant.parse("2027-01-04T12:00:00Z");
    private final MemoryDevice target = new MemoryDevice();
    private List<String> backedUp = List.of();

    /** The backup has three segments, and the store has six. */
    @BeforeEach
    void fill() throws IOException {
        fillUpTo(3);
        backUp(NOON);
        backedUp = payloads;
        fillUpTo(6);
    }

    private BackupManifest backUp(Instant time) throws IOException {
        try (BackupTarget backups =
                BackupTarget.openOrCreate(target, StoreMetadata.read(disk).storeId())) {
            return UncheckedBackup.make(
                            StoreFiles.open(disk), backups, BackupListener.NONE, () -> time)
                    .manifest();
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {BUCKET, BUCKET + "/segments"})
    void repair_restoresTheBackupAndReportsTheUnknownEnd(String directory) throws IOException {
        BucketDirectorySwap.deleteTree(disk, directory);

        RepairPlan plan = repair(disk, /* acceptsLoss= */ false);

        assertThat(plan.problems()).singleElement().asString().contains("any later data");
        assertThat(plan.lost()).hasSize(1);
        assertOnlyBucketIsOffline(disk, "end of the log should be known");

        repair(disk, /* acceptsLoss= */ true);
        assertContinuesAfterLoss(disk, backedUp);
    }

    @Test
    void repair_takesACorruptLastSegmentFromAnOlderBackup() throws IOException {
        backUp(NOON.plusSeconds(1));
        try (TestStore store = new TestStore(OPTIONS, disk)) {
            store.append(1, "only in the corrupt copy");
        }
        String corrupt = backUp(NOON.plusSeconds(2)).segmentsOf(1).getLast().file();
        target.flipBits(corrupt, 1_000, 1);
        BucketDirectorySwap.deleteTree(disk, BUCKET);

        repair(disk, /* acceptsLoss= */ true);

        assertContinuesAfterLoss(disk, payloads);
    }

    @Test
    void acceptedLossWithoutBackup_reusesNoSequence() throws IOException {
        BucketDirectorySwap.deleteTree(disk, BUCKET);

        StoreFiles store = StoreFiles.open(disk);
        RepairPlan plan = RepairPlanner.plan(store, Optional.empty(), Optional.of(NOON), _ -> {});
        RepairExecutor.execute(store, plan, NOON, RestoreSettings.DEFAULT, BackupListener.NONE);

        assertContinuesAfterLoss(disk, List.of());
    }

    @ParameterizedTest
    @ValueSource(ints = {0, 1})
    void acceptedLoss_warnsOfLostErasuresAndUsers(int bucketId) throws IOException {
        BucketDirectorySwap.deleteTree(disk, SegmentId.bucketDirectory(bucketId));

        StoreFiles store = StoreFiles.open(disk);
        RepairPlan plan = RepairPlanner.plan(store, Optional.empty(), Optional.of(NOON), _ -> {});

        String report = String.join("\n", new RepairReport(store, plan).lines());
        int ofUsers = store.partitioning().partitionOf(SystemStreams.USERS.defaultPartitionKey());
        assertThat(report).contains("repeat recent erasures");
        assertThat(report.contains("user accounts")).isEqualTo(bucketId == ofUsers);
    }

    @Test
    @SystemTest
    void interruptedRepair_neverLeavesAShorterLogOnline() throws IOException {
        BucketDirectorySwap.deleteTree(disk, BUCKET + "/segments");
        disk.syncDirectory(BUCKET);

        RepairCrashRunner.carryOut(
                disk,
                StoreMetadata.read(disk),
                plan(disk, /* acceptsLoss= */ false),
                NOON,
                /* fullStride= */ 5,
                (interrupted, operations) -> {
                    MemoryDevice found = interrupted.crash(new Random(operations));
                    assertOnlyBucketIsOffline(found.copy(), "");
                    repair(found, /* acceptsLoss= */ false);
                    assertOnlyBucketIsOffline(found, "");
                    repair(found, /* acceptsLoss= */ true);
                    assertContinuesAfterLoss(found, backedUp);
                });
    }

    private RepairPlan plan(MemoryDevice device, boolean acceptsLoss) throws IOException {
        return RepairPlanner.plan(
                StoreFiles.open(device),
                Optional.of(BackupTarget.open(target)),
                acceptsLoss ? Optional.of(NOON) : Optional.empty(),
                _ -> {});
    }

    private RepairPlan repair(MemoryDevice device, boolean acceptsLoss) throws IOException {
        RepairPlan plan = plan(device, acceptsLoss);
        RepairExecutor.execute(
                StoreFiles.open(device), plan, NOON, RestoreSettings.DEFAULT, BackupListener.NONE);
        return plan;
    }

    private static void assertContinuesAfterLoss(MemoryDevice device, List<String> kept)
            throws IOException {
        assertThat(CheckFindingRecorder.ofVerify(device).findings).isEmpty();
        try (TestStore store = new TestStore(OPTIONS, device)) {
            assertThat(store.payloads(1)).isEqualTo(kept);
            assertThat(store.store().engine().reader().watermark(1))
                    .as("any number of segments may have followed")
                    .isGreaterThan(1_000_000_000_000L);
            store.append(1, "next");
            store.restart();
            assertThat(store.payloads(1)).hasSize(kept.size() + 1).endsWith("next");
        }
        assertThat(CheckFindingRecorder.ofVerify(device).findings).isEmpty();
    }
}
