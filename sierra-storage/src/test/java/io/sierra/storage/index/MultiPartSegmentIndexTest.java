package io.sierra.storage.index;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.sierra.protocol.event.NewEvent;
import io.sierra.protocol.reply.AppendResult;
import io.sierra.storage.bucket.CorruptionListener;
import io.sierra.storage.check.StoreCheck;
import io.sierra.storage.check.StoreFiles;
import io.sierra.storage.io.AtomicFile;
import io.sierra.storage.io.DiskFaultInjector;
import io.sierra.storage.io.MemoryDevice;
import io.sierra.storage.stats.StatsReader;
import io.sierra.storage.testing.CheckFindingRecorder;
import io.sierra.storage.testing.IndexCorrupter;
import io.sierra.storage.testing.MultiPartSegmentIndexTestBase;
import io.sierra.storage.testing.TestEventFactory;
import io.sierra.storage.testing.TestStore;
import io.sierra.storage.write.SegmentSizeThresholds;
import io.sierra.testing.SystemTest;
import io.sierra.testing.TestScale;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/** Tests segments that are indexed in several parts, under kills, corruption and a full disk. */
@SystemTest
final class MultiPartSegmentIndexTest extends MultiPartSegmentIndexTestBase {
    @Test
    void indexParts_areJoinedIntoOneSegmentIndex() throws IOException {
        appendAndSettle(SEGMENT_EVENTS - 1);
        assertThat(status().parts()).isEqualTo(PARTS - 1);
        check();

        appendAndSettle(2);
        assertThat(disk.list(FIRST_SEGMENT))
                .containsExactlyInAnyOrder(
                        "data.evts", "index.eidx", "partition.pidx", "stream.sidx");
        check();
        assertThat(CheckFindingRecorder.ofVerify(disk).findings)
                .isEmpty(); // byte-identical to a rebuilt index
    }

    @Test
    void segmentsCoveredByAMergedIndex_keepOnlyTheirDataFile() throws IOException {
        appendAndSettle(4 * SEGMENT_EVENTS + 1);

        assertThat(disk.list(FIRST_SEGMENT)).containsExactly("data.evts");
        CheckFindingRecorder recorder = CheckFindingRecorder.ofVerify(disk);
        assertThat(recorder.findings).isEmpty();
        assertThat(recorder.notes).isEmpty();
        assertThat(CheckFindingRecorder.ofVerifyWithoutHeap(disk).findings).isEmpty();
        assertThat(
                        StatsReader.read(StoreFiles.open(disk), 1, _ -> {})
                                .buckets()
                                .getFirst()
                                .streams())
                .isEqualTo(versions.size());
    }

    @Test
    void verify_withMinimalHeap_reportsTheSameFindings() throws IOException {
        appendAndSettle(SEGMENT_EVENTS + PART_EVENTS);
        assertThat(CheckFindingRecorder.ofVerifyWithoutHeap(disk).findings).isEmpty();

        disk.flipBits(FIRST_SEGMENT + "/stream.sidx", 400, 1);
        disk.flipBits(TestStore.dataFile(0), offsetOf("event 12"), 1);

        assertThat(CheckFindingRecorder.ofVerifyWithoutHeap(disk).findings)
                .hasSize(2)
                .containsExactlyElementsOf(CheckFindingRecorder.ofVerify(disk).findings);
    }

    @Test
    void stats_countStreamsOfASegmentIndexedInParts() throws IOException {
        device.faults().failAt(DiskFaultInjector.Operation.CREATE, "/index.eidx");
        for (int i = 0; i < SEGMENT_EVENTS + 1; i++) {
            append(1);
            var _ = background.stepSealing();
        }
        var _ = background.settle(20);
        assertThat(disk.list(FIRST_SEGMENT)).doesNotContain("index.eidx");

        var bucket = StatsReader.read(StoreFiles.open(disk), 1, _ -> {}).buckets().getFirst();

        assertThat(bucket.segmentsWithoutIndex()).isEmpty();
        assertThat(bucket.streams()).isEqualTo(versions.size());
    }

    @Test
    void missingLastSegment_isDetectedFromThePrecedingMergedIndex() throws IOException {
        appendAndSettle(4 * SEGMENT_EVENTS + 1);
        kill();
        disk.delete(TestStore.dataFile(4));

        assertThat(CheckFindingRecorder.ofVerify(disk).findings).isNotEmpty();
        start();
        assertThat(store.engine().bucket(0).corruptionOf(0))
                .contains("shows that this segment existed");
    }

    @Test
    void corruptionBeforeTheLastBookmark_isFoundByScrubNotStartup() throws IOException {
        appendAndSettle(3 * PART_EVENTS + 5);
        kill();
        disk.flipBits(TestStore.dataFile(0), offsetOf("event 12"), 1);

        start();
        assertThat(store.engine().recoveryFindings(0)).isEmpty();
        assertThat(store.engine().reader().watermark(0) + store.engine().reader().watermark(1))
                .isEqualTo(appended);
        assertThat(CheckFindingRecorder.ofScrub(disk).findings)
                .singleElement()
                .matches(found -> !found.losses().isEmpty());
        CheckFindingRecorder recorder = new CheckFindingRecorder();
        new StoreCheck(StoreFiles.open(disk), recorder).scrub(0, 0);
        assertThat(recorder.findings).hasSize(1);
    }

    @Test
    void corruptionFoundBeforeABookmark_isRememberedAfterARestart() throws IOException {
        appendAndSettle(3 * PART_EVENTS + 5);
        kill();
        disk.flipBits(TestStore.dataFile(0), offsetOf("event 13"), 1);
        start(faults -> faults.failAt(DiskFaultInjector.Operation.OPEN, "part-1.stream"));
        assertThat(store.engine().recoveryFindings(0))
                .anyMatch(finding -> finding.contains("corruption detected"));
        kill();

        start();
        assertThat(store.engine().recoveryFindings(0)).anyMatch(found -> found.contains("offline"));
    }

    @Test
    void reindex_makesTheNextStartupScanTheWholeOpenSegment() throws IOException {
        appendAndSettle(3 * PART_EVENTS + 5);
        kill();
        disk.flipBits(TestStore.dataFile(0), offsetOf("event 13"), 1);

        TestStore.reindex(disk); // drops records of corruption that it did not find
        start();
        assertThat(store.engine().recoveryFindings(0))
                .anyMatch(finding -> finding.contains("corruption detected"));
    }

    @Test
    void corruptionBeforeTheLastBookmark_isReportedByARead() throws IOException {
        appendAndSettle(3 * PART_EVENTS + 5);
        List<Long> reported = new ArrayList<>();
        store.engine()
                .setCorruptionListener(
                        new CorruptionListener() {
                            @Override
                            public void onPartitionFailed(int partitionId) {}

                            @Override
                            public void onCorruptFrame(int bucketId, long frameLocation) {
                                reported.add(frameLocation);
                            }
                        });
        disk.flipBits(TestStore.dataFile(0), offsetOf("event 13"), 1);

        assertThatThrownBy(this::check).isInstanceOf(IOException.class);
        assertThat(reported).hasSize(1);
    }

    @Test
    void killBeforeASealedIndexIsWritten_rebuildsOnlyTheLastPart() throws IOException {
        appendAndSettle(SEGMENT_EVENTS - 1);
        append(2);
        kill();
        disk.flipBits(
                TestStore.dataFile(0), offsetOf("event 12"), 1); // would reveal a needless read

        start();
        assertThat(store.engine().recoveryFindings(0)).isEmpty();
        assertThat(status().rebuilds()).isEqualTo(1);
        assertThat(status().parts()).isEqualTo(PARTS);
        disk.flipBits(TestStore.dataFile(0), offsetOf("dvent 12"), 1);
        check();
        appendAndSettle(1);
        assertThat(status().parts()).isZero();
        assertThat(CheckFindingRecorder.ofVerify(disk).findings).isEmpty();
    }

    @Test
    void powerLossAtAnyOperation_losesNoEvents() throws IOException {
        appendAndSettle(4 * SEGMENT_EVENTS - 1);
        append(2);
        kill();
        MemoryDevice before = disk;
        boolean isDone = false;
        for (int operations = 0; !isDone; operations += TestScale.sampled(21, 3)) {
            disk = before.copy();
            start();
            device.faults().crashAfter(operations);
            isDone = background.settle(100);
            disk = disk.crash(new Random(operations));
            kill();

            start();
            assertThat(status().rebuilds()).isZero();
            check();
            assertThat(background.settle(MAX_STEPS)).isTrue();
            assertThat(status().runs()).isEqualTo(1);
            assertThat(CheckFindingRecorder.ofVerify(disk).findings).isEmpty();
            kill();
        }
        start();
    }

    @Test
    void failedIndexJoins_areReportedAsLateAndDoNotBlockAppends() throws IOException {
        device.faults().failAt(DiskFaultInjector.Operation.CREATE, "/index.eidx");
        for (int i = 0; i < 3 * SEGMENT_EVENTS; i++) {
            append(1);
            var _ = background.stepSealing();
        }
        var _ = background.settle(20);
        assertThat(status().areMergesLate()).isTrue();
        assertThat(status().lastError()).contains("joining");
        check();

        kill();
        start();
        assertThat(status().rebuilds()).isZero();
        check();
        assertThat(background.settle(MAX_STEPS)).isTrue();
        assertThat(status().areMergesLate()).isFalse();
    }

    @Test
    void unwritableIndexAtStartup_keepsItAndLaterPartsInMemory() throws IOException {
        appendAndSettle(SEGMENT_EVENTS + 3 * PART_EVENTS + 5);
        kill();
        disk.delete(FIRST_SEGMENT + "/stream.sidx");

        start(faults -> faults.failAt(DiskFaultInjector.Operation.CREATE, "idx"));
        assertThat(status().pendingSeals()).isEqualTo(1 + 3);
        check();
        device.faults().heal();
        assertThat(background.settle(MAX_STEPS)).isTrue();
        appendAndSettle(SEGMENT_EVENTS);
        check();
        assertThat(CheckFindingRecorder.ofVerify(disk).findings).isEmpty();
    }

    @Test
    void corruptIndexPart_isRebuiltFromOnlyItsOwnFrames() throws IOException {
        lengths = new SegmentSizeThresholds(Long.MAX_VALUE, Long.MAX_VALUE, 3_000, PARTS);
        kill();
        start();
        appendAndSettle(9_001);
        kill();
        disk.flipBits(FIRST_SEGMENT + "/part-1.stream.sidx", 70_000, 1);

        start();
        check();
        assertThat(status().rebuilds()).isEqualTo(1);
        assertThat(status().parts()).isEqualTo(3);
    }

    /** Such a segment comes from a backup, or from a release without index parts. */
    @Test
    void startup_buildsMissingIndexPartsOfALongOpenSegment() throws IOException {
        appendAndSettle(SEGMENT_EVENTS - 1);
        kill();
        IndexCorrupter.deleteAll(disk);

        start();
        assertThat(status().parts()).isEqualTo(1);
        check();
        kill();
        disk.flipBits(TestStore.dataFile(0), offsetOf("event 12"), 1);
        start();
        assertThat(store.engine().recoveryFindings(0)).isEmpty();
    }

    @Test
    void rebuildingALongSegmentInParts_producesIdenticalFiles() throws IOException {
        lengths = new SegmentSizeThresholds(Long.MAX_VALUE, 0, 40_000, PARTS);
        kill();
        start();
        for (int transaction = 0; transaction < 110; transaction++) {
            List<NewEvent> events =
                    IntStream.range(0, 1_000)
                            .mapToObj(n -> TestEventFactory.event("客户-" + n, ""))
                            .toList();
            assertThat(store.append(TestStore.key(0), events))
                    .isInstanceOf(AppendResult.Appended.class);
        }
        store.close();
        byte[] joined = AtomicFile.read(disk, FIRST_SEGMENT + "/stream.sidx");
        IndexCorrupter.deleteAll(disk);

        start();
        assertThat(AtomicFile.read(disk, FIRST_SEGMENT + "/stream.sidx")).isEqualTo(joined);
        assertThat(disk.list(FIRST_SEGMENT)).hasSize(4);
        assertThat(CheckFindingRecorder.ofVerify(disk).findings).isEmpty();
    }
}
