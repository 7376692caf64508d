package io.sierra.storage.bucket;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.sierra.storage.check.StoreCheckFinding;
import io.sierra.storage.io.DeviceFile;
import io.sierra.storage.io.FaultyDevice;
import io.sierra.storage.io.MemoryDevice;
import io.sierra.storage.meta.BucketsCreatedMarker;
import io.sierra.storage.meta.StoreMetadata;
import io.sierra.storage.segment.SegmentId;
import io.sierra.storage.testing.CheckFindingRecorder;
import io.sierra.storage.testing.InlineWriteExecutors;
import io.sierra.storage.testing.MissingBucketTestBase;
import io.sierra.storage.testing.TestStore;
import io.sierra.testing.SystemTest;
import java.io.IOException;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Loses the bucket of partition 1, which has several segments. Partition 0 has one event. */
final class MissingBucketTest extends MissingBucketTestBase {
    private static final String LOSS = BUCKET + " is missing or empty";

    @BeforeEach
    void fill() throws IOException {
        fillUpTo(6);
    }

    @ParameterizedTest
    @ValueSource(strings = {BUCKET, BUCKET + "/segments"})
    void lostDirectory_staysOfflineUntilItReturns(String directory) throws IOException {
        disk.rename(directory, "found");

        for (int start = 0; start < 2; start++) {
            assertOnlyBucketIsOffline(disk, LOSS);
            assertThat(disk.exists(directory)).as("the path stays free").isFalse();
            assertThat(CheckFindingRecorder.ofVerify(disk).findings)
                    .singleElement()
                    .extracting(StoreCheckFinding::problem)
                    .asString()
                    .contains(LOSS);
        }

        disk.rename("found", directory);
        assertThat(payloadsOf(disk, 1)).isEqualTo(payloads);
        assertThat(CheckFindingRecorder.ofVerify(disk).findings).isEmpty();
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
        BucketDirectorySwap.deleteTree(disk, "buckets");

        assertThat(CheckFindingRecorder.ofVerify(disk).findings).hasSize(2);
        try (TestStore store = new TestStore(OPTIONS, disk)) {
            store.assertOffline(0);
        }
    }

    @Test
    void lostBucketsAndSettings_areNotTakenForANewStore() throws IOException {
        BucketDirectorySwap.deleteTree(disk, "buckets");
        disk.delete(StoreMetadata.PATH);

        assertThatThrownBy(() -> new TestStore(OPTIONS, disk))
                .hasMessageContaining("the directory held a store");

        disk.delete(BucketsCreatedMarker.PATH);
        assertThat(payloadsOf(disk, 0)).isEmpty();
    }

    /** Releases before 0.10.0 write no record. */
    @ParameterizedTest
    @ValueSource(ints = {0, 1})
    void lostBucketWithoutRecord_isProvenByTheOtherBucket(int bucketId) throws IOException {
        disk.delete(BucketsCreatedMarker.PATH);
        BucketDirectorySwap.deleteTree(disk, SegmentId.bucketDirectory(bucketId));

        assertThat(CheckFindingRecorder.ofVerify(disk).findings).hasSize(1);
        try (TestStore store = new TestStore(OPTIONS, disk)) {
            assertThat(store.store().engine().bucket(bucketId).corruptionOf(bucketId))
                    .contains("is missing");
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

        assertThat(CheckFindingRecorder.ofVerify(disk).findings).hasSize(1);
        try (TestStore store = new TestStore(OPTIONS, disk)) {
            store.assertOffline(0);
            assertThat(store.payloads(1)).isEqualTo(payloads);
        }
    }

    @Test
    @SystemTest
    void interruptedCreationOrChangeOfLayout_continues() throws IOException {
        for (int operations = 0; ; operations++) {
            MemoryDevice blank = new MemoryDevice();
            FaultyDevice faulty = new FaultyDevice(blank);
            faulty.faults().crashAfter(operations);
            try {
                InlineWriteExecutors.open(faulty, OPTIONS)
                        .engine()
                        .closeAndRecreateWithLayout(2, OPTIONS.segmentSizeBytes());
                return;
            } catch (IOException _) {
                for (MemoryDevice found :
                        List.of(blank.copy(), blank.crash(new Random(operations)))) {
                    assertThat(payloadsOf(found, 0)).isEmpty();
                    assertThat(payloadsOf(found, 1)).isEmpty();
                    assertThat(found.exists(BucketsCreatedMarker.PATH)).isTrue();
                }
            }
        }
    }

    private static List<String> payloadsOf(MemoryDevice device, int partitionId)
            throws IOException {
        try (TestStore store = new TestStore(OPTIONS, device)) {
            return store.payloads(partitionId);
        }
    }
}
