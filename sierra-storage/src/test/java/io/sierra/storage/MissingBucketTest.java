package io.sierra.storage;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.sierra.protocol.id.OwnStreams;
import io.sierra.protocol.reply.AppendResult;
import io.sierra.protocol.reply.Failure;
import io.sierra.storage.backup.Backup;
import io.sierra.storage.backup.BackupListener;
import io.sierra.storage.backup.BackupManifest;
import io.sierra.storage.backup.BackupTarget;
import io.sierra.storage.bucket.internal.BucketSwap;
import io.sierra.storage.bucket.internal.CreatedBuckets;
import io.sierra.storage.check.Finding;
import io.sierra.storage.check.StoreFiles;
import io.sierra.storage.io.DeviceFile;
import io.sierra.storage.io.FaultyDevice;
import io.sierra.storage.io.MemoryDevice;
import io.sierra.storage.repair.RepairPlan;
import io.sierra.storage.repair.RepairPlanner;
import io.sierra.storage.repair.RepairReport;
import io.sierra.storage.repair.RepairRun;
import io.sierra.storage.segment.SegmentId;
import io.sierra.testing.ScaledTest;
import java.io.IOException;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Loses the bucket of partition 1, which has several segments. Partition 0 has one event. */
final class MissingBucketTest {
    private static final StoreOptions OPTIONS = TestOptions.smallSegments(2, 2);
    private static final String BUCKET = "buckets/00001";
    private static final Instant NOON = Instant.parse("2027-01-04T12:00:00Z");
    private static final String LOSS = BUCKET + " is missing or empty";

    private final MemoryDevice disk = new MemoryDevice();
    private final MemoryDevice target = new MemoryDevice();
    private List<String> payloads = List.of();
    private List<String> backedUp = List.of();

    /** The backup has three segments, and the store has six. */
    @BeforeEach
    void fill() throws IOException {
        try (TestStore store = new TestStore(OPTIONS, disk)) {
            store.append(0, "intact");
            fillUpTo(store, 3);
        }
        backUp(NOON);
        backedUp = payloads;
        try (TestStore store = new TestStore(OPTIONS, disk)) {
            fillUpTo(store, 6);
        }
    }

    private BackupManifest backUp(Instant time) throws IOException {
        try (BackupTarget backups =
                BackupTarget.openOrCreate(target, MetaFile.read(disk).storeId())) {
            return Backup.make(StoreFiles.open(disk), backups, BackupListener.NONE, () -> time)
                    .manifest();
        }
    }

    private void fillUpTo(TestStore store, int segments) throws IOException {
        while (store.store().bucket(1).status().segments() < segments) {
            store.append(1, store.store().reader().watermark(1) + "x".repeat(30_000));
        }
        payloads = store.payloads(1);
    }

    @ParameterizedTest
    @ValueSource(strings = {BUCKET, BUCKET + "/segments"})
    void lostDirectory_staysOfflineUntilItReturns(String directory) throws IOException {
        disk.rename(directory, "found");

        for (int start = 0; start < 2; start++) {
            assertOnlyBucketIsOffline(disk, LOSS);
            assertThat(disk.exists(directory)).as("the path stays free").isFalse();
            assertThat(RepairTest.verify(disk))
                    .singleElement()
                    .extracting(Finding::problem)
                    .asString()
                    .contains(LOSS);
        }

        disk.rename("found", directory);
        assertThat(payloadsOf(disk, 1)).isEqualTo(payloads);
        assertThat(RepairTest.verify(disk)).isEmpty();
        assertThat(disk.list("")).noneMatch(name -> name.endsWith(".tmp"));
    }

    @Test
    void lostSegmentsDuringARemovalOfPartitions_areNotReplacedByTheUnfinishedCopy()
            throws IOException {
        disk.rename(BUCKET + "/segments", BUCKET + "/segments.staged");

        assertOnlyBucketIsOffline(disk, LOSS);
        assertThat(disk.list(BUCKET + "/segments.staged")).hasSize(6);
    }

    @Test
    void lostDirectoryOfAllBuckets_takesAllPartitionsOffline() throws IOException {
        BucketSwap.deleteTree(disk, "buckets");

        assertThat(RepairTest.verify(disk)).hasSize(2);
        try (TestStore store = new TestStore(OPTIONS, disk)) {
            store.assertOffline(0);
        }
    }

    @Test
    void lostBucketsAndSettings_areNotTakenForANewStore() throws IOException {
        BucketSwap.deleteTree(disk, "buckets");
        disk.delete(MetaFile.PATH);

        assertThatThrownBy(() -> new TestStore(OPTIONS, disk))
                .hasMessageContaining("the directory held a store");

        disk.delete(CreatedBuckets.PATH);
        assertThat(payloadsOf(disk, 0)).isEmpty();
    }

    /** Releases before 0.10.0 write no record. */
    @ParameterizedTest
    @ValueSource(ints = {0, 1})
    void lostBucketWithoutRecord_isProvenByTheOtherBucket(int bucketId) throws IOException {
        disk.delete(CreatedBuckets.PATH);
        BucketSwap.deleteTree(disk, SegmentId.bucketDirectory(bucketId));

        assertThat(RepairTest.verify(disk)).hasSize(1);
        try (TestStore store = new TestStore(OPTIONS, disk)) {
            assertThat(store.store().bucket(bucketId).damageOf(bucketId)).contains("is missing");
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"deleted", "emptied", "zeroed"})
    void lostOnlySegment_takesItsBucketOffline(String fault) throws IOException {
        String path = TestStore.dataFile(0);
        try (DeviceFile file = disk.open(path)) {
            long length = file.size();
            file.setSize(0);
            file.setSize(fault.equals("zeroed") ? length : 0);
        }
        if (fault.equals("deleted")) {
            disk.delete(path);
        }

        assertThat(RepairTest.verify(disk)).hasSize(1);
        try (TestStore store = new TestStore(OPTIONS, disk)) {
            store.assertOffline(0);
            assertThat(store.payloads(1)).isEqualTo(payloads);
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {BUCKET, BUCKET + "/segments"})
    void repair_restoresTheBackupAndReportsTheUnknownEnd(String directory) throws IOException {
        BucketSwap.deleteTree(disk, directory);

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
        BucketSwap.deleteTree(disk, BUCKET);

        repair(disk, /* acceptsLoss= */ true);

        assertContinuesAfterLoss(disk, payloads);
    }

    @Test
    void acceptedLossWithoutBackup_reusesNoSequence() throws IOException {
        BucketSwap.deleteTree(disk, BUCKET);

        StoreFiles store = StoreFiles.open(disk);
        RepairPlan plan = RepairPlanner.plan(store, Optional.empty(), Optional.of(NOON), _ -> {});
        RepairRun.carryOut(store, plan, NOON, _ -> {});

        assertContinuesAfterLoss(disk, List.of());
    }

    @ParameterizedTest
    @ValueSource(ints = {0, 1})
    void acceptedLoss_warnsOfLostErasuresAndUsers(int bucketId) throws IOException {
        BucketSwap.deleteTree(disk, SegmentId.bucketDirectory(bucketId));

        StoreFiles store = StoreFiles.open(disk);
        RepairPlan plan = RepairPlanner.plan(store, Optional.empty(), Optional.of(NOON), _ -> {});

        String report = String.join("\n", new RepairReport(store, plan).lines());
        int ofUsers = store.partitioning().partitionOf(OwnStreams.USERS.defaultPartitionKey());
        assertThat(report).contains("repeat recent erasures");
        assertThat(report.contains("user accounts")).isEqualTo(bucketId == ofUsers);
    }

    @Test
    @ScaledTest
    void interruptedRepair_neverLeavesAShorterLogOnline() throws IOException {
        BucketSwap.deleteTree(disk, BUCKET + "/segments");
        disk.syncDirectory(BUCKET);

        RepairCrashRunner.carryOut(
                disk,
                MetaFile.read(disk),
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

    @Test
    void interruptedCreationOrChangeOfLayout_continues() throws IOException {
        for (int operations = 0; ; operations++) {
            MemoryDevice blank = new MemoryDevice();
            FaultyDevice faulty = new FaultyDevice(blank);
            faulty.faults().crashAfter(operations);
            try {
                InlineWriteExecutors.open(faulty, OPTIONS)
                        .closeWithLayout(2, OPTIONS.segmentSizeBytes());
                return;
            } catch (IOException _) {
                for (MemoryDevice found :
                        List.of(blank.copy(), blank.crash(new Random(operations)))) {
                    assertThat(payloadsOf(found, 0)).isEmpty();
                    assertThat(payloadsOf(found, 1)).isEmpty();
                    assertThat(found.exists(CreatedBuckets.PATH)).isTrue();
                }
            }
        }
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
        RepairRun.carryOut(StoreFiles.open(device), plan, NOON, _ -> {});
        return plan;
    }

    private static List<String> payloadsOf(MemoryDevice device, int partitionId)
            throws IOException {
        try (TestStore store = new TestStore(OPTIONS, device)) {
            return store.payloads(partitionId);
        }
    }

    private static void assertOnlyBucketIsOffline(MemoryDevice device, String reason)
            throws IOException {
        try (TestStore store = new TestStore(OPTIONS, device)) {
            assertThat(store.payloads(0)).containsExactly("intact");
            assertThatThrownBy(() -> store.payloads(1)).hasMessageContaining(reason);
            assertThat(store.tryAppend(1, "rejected"))
                    .isInstanceOfSatisfying(
                            AppendResult.Refused.class,
                            refused ->
                                    assertThat(refused.failure())
                                            .isInstanceOf(Failure.PartitionFailed.class));
        }
    }

    private static void assertContinuesAfterLoss(MemoryDevice device, List<String> kept)
            throws IOException {
        assertThat(RepairTest.verify(device)).isEmpty();
        try (TestStore store = new TestStore(OPTIONS, device)) {
            assertThat(store.payloads(1)).isEqualTo(kept);
            assertThat(store.store().reader().watermark(1))
                    .as("any number of segments may have followed")
                    .isGreaterThan(1_000_000_000_000L);
            store.append(1, "next");
            store.restart();
            assertThat(store.payloads(1)).hasSize(kept.size() + 1).endsWith("next");
        }
        assertThat(RepairTest.verify(device)).isEmpty();
    }
}
