package io.sierra.storage.resources;

import static org.assertj.core.api.Assertions.assertThat;

import io.sierra.protocol.id.StreamId;
import io.sierra.storage.EventStore;
import io.sierra.storage.archive.ColdStorageRoot;
import io.sierra.storage.bucket.EraseStatus;
import io.sierra.storage.io.AtomicFile;
import io.sierra.storage.io.MemoryDevice;
import io.sierra.storage.resources.BulkWritePolicy.Decision;
import io.sierra.storage.testing.ArchiveFixture;
import io.sierra.storage.testing.CompressionFixture;
import io.sierra.storage.testing.DiskContentSearcher;
import io.sierra.storage.testing.TestStore;
import java.io.IOException;
import java.time.Duration;
import org.junit.jupiter.api.Test;

/** Whatever writes history in bulk waits for the compressor and the archiver. */
final class BulkWriteTest {
    private static final Duration GRACE = Duration.ofSeconds(60);
    private static final Duration AFTER = Duration.ofDays(90);
    private static final long BLOCK = 4_096;

    private static void leaveAboveFloor(MemoryDevice disk, EventStore store, long bytes) {
        disk.setUsableBytes(store.engine().diskSpaceGate().policy().minFreeBytes() + bytes);
    }

    @Test
    void largeVolume_isNotShortAtEightyPercent_andKeepsOneSegmentForAppends() {
        BulkWritePolicy rule = new BulkWritePolicy(100L << 30, 256L << 20);

        assertThat(rule.bytesToArchive(20L << 30)).isZero();
        assertThat(rule.bytesToArchive(9L << 30)).isPositive();
        assertThat(rule.decide(1L << 30, 0, /* canFreeSpace= */ true)).isEqualTo(Decision.WAIT);
        assertThat(rule.decideUrgent(1L << 30, /* canFreeSpace= */ true)).isEqualTo(Decision.WRITE);
        assertThat(rule.decide(289L << 20, 0, /* canFreeSpace= */ false)).isEqualTo(Decision.WRITE);
        assertThat(rule.decide(289L << 20, 1, /* canFreeSpace= */ false)).isEqualTo(Decision.FULL);
    }

    @Test
    void shortDisk_movesOnlyTheOldestSegments_afterTheGracePeriod() throws IOException {
        try (ArchiveFixture node = new ArchiveFixture(GRACE, AFTER)) {
            DiskSpaceGate gate = node.store.engine().diskSpaceGate();
            assertThat(node.runArchiver().dueSegments()).isZero();

            leaveAboveFloor(node.disk, node.store, 3 * gate.policy().segmentSizeBytes() - BLOCK);
            assertThat(gate.decide(0)).isEqualTo(Decision.WAIT);
            node.runArchiver();
            node.runArchiver();
            assertThat(node.isLinked(0)).isFalse();
            assertThat(gate.decide(0)).isEqualTo(Decision.WAIT);

            node.advance(GRACE);
            node.runArchiver();
            assertThat(node.isLinked(0)).isTrue();
            assertThat(node.isLinked(1)).isFalse();
            assertThat(TestStore.payloads(node.store, 0)).isEqualTo(node.payloads);
        }
    }

    @Test
    void failingColdStorage_isNotWaitedFor() throws IOException {
        try (ArchiveFixture node = new ArchiveFixture(GRACE, AFTER)) {
            DiskSpaceGate gate = node.store.engine().diskSpaceGate();
            node.archive.delete(ColdStorageRoot.MARKER);
            node.runArchiver();

            leaveAboveFloor(node.disk, node.store, BLOCK);
            assertThat(gate.tryAdmitReplicaCopy(100, 5_000, /* isUrgent= */ false)).isTrue();
            node.now = node.now.plusSeconds(10);
            leaveAboveFloor(node.disk, node.store, -BLOCK);
            assertThat(gate.tryAdmitReplicaCopy(100, 5_000, /* isUrgent= */ false)).isFalse();
            assertThat(gate.replicaCopyProgress().read())
                    .isEqualTo(new ReplicaCopyProgress.Reading(10, 500, Decision.FULL));

            node.now = node.now.plusSeconds(600);
            assertThat(gate.replicaCopyProgress().read())
                    .isEqualTo(ReplicaCopyProgress.Reading.IDLE);
            assertThat(gate.tryAdmitReplicaCopy(100, 5_000, /* isUrgent= */ true)).isTrue();
            assertThat(gate.replicaCopyProgress().read().decision()).isEqualTo(Decision.FULL);
        }
    }

    @Test
    void copy_waitsUntilEverySealedSegmentIsCompressed() throws IOException {
        MemoryDevice disk = new MemoryDevice();
        try (CompressionFixture node = new CompressionFixture(disk)) {
            node.fill();
            leaveAboveFloor(disk, node.store, BLOCK);
            assertThat(node.store.engine().diskSpaceGate().decide(0)).isEqualTo(Decision.WAIT);

            assertThat(node.compress().compressedSegments()).isPositive();
            assertThat(node.store.engine().bucket(0).compressor().isDue(1)).isFalse();
            assertThat(node.store.engine().diskSpaceGate().decide(0)).isEqualTo(Decision.WRITE);
        }
    }

    @Test
    void compactionOfColdSegments_waitsForTheArchiver_unlikeThatOfLocalSegments()
            throws IOException {
        try (ArchiveFixture node = new ArchiveFixture(GRACE)) {
            archiveAll(node);
            node.store.erase(StreamId.of("order"), 0, Long.MAX_VALUE);
            node.store.engine().bucket(0).requestSegmentRoll(2);
            leaveAboveFloor(
                    node.disk,
                    node.store,
                    2 * node.store.engine().diskSpaceGate().policy().segmentSizeBytes());

            node.compact();
            assertThat(DiskContentSearcher.in(node.archive, "x".repeat(100))).hasSize(2);
            assertThat(DiskContentSearcher.in(node.disk, "x".repeat(100)))
                    .doesNotContain(TestStore.dataFile(2));

            for (int i = 0; i < 3; i++) {
                archiveAll(node);
                node.compact();
            }
            assertThat(node.store.eraseStatus(null)).isEqualTo(EraseStatus.NOTHING);
            assertThat(DiskContentSearcher.in(node.archive, "x".repeat(100))).isEmpty();
        }
    }

    @Test
    void compactionOfAColdSegment_borrowsTheSpaceOfAppends_onlyIfItCanMoveBack()
            throws IOException {
        try (ArchiveFixture node = new ArchiveFixture(GRACE)) {
            archiveAll(node);
            node.erase();
            node.archive.delete(ColdStorageRoot.MARKER);
            leaveAboveFloor(node.disk, node.store, BLOCK);
            node.runArchiver();

            node.compact();
            assertThat(node.isLinked(0)).isTrue();
            assertThat(node.store.eraseStatus(null).toString()).contains("disk full: free");

            AtomicFile.write(node.archive, ColdStorageRoot.MARKER, new byte[0]);
            node.runArchiver();
            node.compact();
            assertThat(node.store.eraseStatus(null)).isEqualTo(EraseStatus.NOTHING);
        }
    }

    @Test
    void pendingTombstoneThatKeepsSegmentsLocal_pausesACopy_butNotCompaction() throws IOException {
        try (ArchiveFixture node = new ArchiveFixture(GRACE, AFTER)) {
            node.now = node.now.minusSeconds(10); // older than the segments, as if it were copied
            node.erase();
            leaveAboveFloor(node.disk, node.store, BLOCK);

            assertThat(node.runArchiver().dueSegments()).isZero();
            assertThat(
                            node.store
                                    .engine()
                                    .diskSpaceGate()
                                    .tryAdmitReplicaCopy(1, 1, /* isUrgent= */ false))
                    .isFalse();

            node.compact();
            assertThat(node.runArchiver().dueSegments()).isPositive();
        }
    }

    private static void archiveAll(ArchiveFixture node) {
        node.runArchiver();
        node.advance(GRACE);
        node.runArchiver();
    }
}
