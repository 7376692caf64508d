package io.sierra.storage.check;

import static java.util.stream.Collectors.toMap;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.withinPercentage;

import io.sierra.protocol.event.NewEvent;
import io.sierra.protocol.id.EventId;
import io.sierra.storage.check.StoreCheckFinding.Kind;
import io.sierra.storage.check.StoreCheckFinding.Loss;
import io.sierra.storage.check.StoreCheckFinding.LostVersions;
import io.sierra.storage.io.AtomicFile;
import io.sierra.storage.io.Device;
import io.sierra.storage.io.DeviceFile;
import io.sierra.storage.io.FaultyDevice;
import io.sierra.storage.segment.FrameEncoder;
import io.sierra.storage.segment.FrameKind;
import io.sierra.storage.segment.FrameStamp;
import io.sierra.storage.segment.FrameWalk;
import io.sierra.storage.segment.LogEntry;
import io.sierra.storage.segment.SegmentHeader;
import io.sierra.storage.testing.CheckFindingRecorder;
import io.sierra.storage.testing.FrameScanner.Frame;
import io.sierra.storage.testing.TestEventFactory;
import io.sierra.storage.testing.TestStore;
import io.sierra.storage.write.SyncedLogPosition;
import io.sierra.testing.IntegrationTest;
import io.sierra.testing.SystemTest;
import io.sierra.testing.TestScale;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.IntFunction;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests {@code verify} on a store of ten segments, intact and with every kind of corruption. */
@IntegrationTest
final class StoreVerificationTest {
    private static final int SEGMENTS = 10;

    private TestStore disk;
    private int appended;

    @BeforeEach
    void fillSegments() throws IOException {
        disk = new TestStore(3);
        while (disk.bucket().status().segments() < SEGMENTS) {
            append(appended % 3, "x".repeat(9_000));
        }
        append(0, "a");
        append(1, "b");
        append(2, "c");
        disk.shutDown();
    }

    @AfterEach
    void close() throws IOException {
        disk.close();
    }

    /** Appends and waits for merges, so that the index runs do not depend on timing. */
    private void append(int partitionId, String payload) {
        disk.append(partitionId, payload);
        disk.awaitMerges();
        appended++;
    }

    private CheckFindingRecorder verify() throws IOException {
        return CheckFindingRecorder.ofVerify(disk.disk());
    }

    private CheckFindingRecorder scrub() throws IOException {
        return CheckFindingRecorder.ofScrub(disk.disk());
    }

    private static StoreCheckFinding theLoss(CheckFindingRecorder recorder) {
        StoreCheckFinding finding = theOnly(recorder, Kind.DATA);
        assertThat(finding.losses()).isNotEmpty();
        return finding;
    }

    private static StoreCheckFinding theOnly(CheckFindingRecorder recorder, Kind kind) {
        assertThat(recorder.findings).hasSize(1);
        StoreCheckFinding finding = recorder.findings.element();
        assertThat(finding.kind()).isEqualTo(kind);
        return finding;
    }

    @Test
    void intactStore_hasNoFindings() throws IOException {
        CheckFindingRecorder recorder = new CheckFindingRecorder();
        StoreCheckTotals counts = new StoreCheck(StoreFiles.open(disk.disk()), recorder).verify(2);

        assertThat(recorder.findings).isEmpty();
        assertThat(recorder.notes).isEmpty();
        assertThat(counts.segments()).isEqualTo(SEGMENTS);
        assertThat(counts.events()).isEqualTo(appended);
        assertThat(counts.streams()).isEqualTo(3);
        assertThat(counts.frames()).isGreaterThan(counts.events());
        assertThat(scrub().findings).isEmpty();
    }

    /** A crash during a segment roll leaves the next segment's directory. */
    @Test
    void scrub_ofASegmentThatGrowsAndRollsMeanwhile_findsNothing() throws IOException {
        try (TestStore store = new TestStore(1)) {
            store.append(0, "first");
            StoreFiles files = StoreFiles.open(store.disk());
            store.disk().createDirectories(files.segmentId(0, 1).directory());
            CheckFindingRecorder recorder = new CheckFindingRecorder();
            SyncedLogPosition before = new SyncedLogPosition(0, store.entry(0, 0).end());
            IntFunction<SyncedLogPosition> rollsAfterFirstCall =
                    _ -> {
                        if (store.bucket().segmentCount() > 1) {
                            return new SyncedLogPosition(1, SegmentHeader.LENGTH_BYTES + 1);
                        }
                        while (store.bucket().segmentCount() == 1) {
                            store.append(0, "x".repeat(20_000));
                        }
                        return before;
                    };

            new StoreCheck(files, rollsAfterFirstCall, recorder).scrub(0);

            assertThat(recorder.findings).isEmpty();
        }
    }

    /** Direct reads must be block-aligned, and an alignment error is not corruption. */
    @Test
    void scrubOnADiskWithLargeBlocks_reportsOnlyRealCorruption() throws IOException {
        FaultyDevice large = new FaultyDevice(disk.disk());
        large.faults().setBlockBytes(Device.MAX_BLOCK_BYTES);
        assertThat(CheckFindingRecorder.ofScrub(large).findings).isEmpty();

        Frame lost = disk.entry(4, 3);
        disk.flip(4, lost.start() + 12);
        assertThat(theLoss(CheckFindingRecorder.ofScrub(large)).fileOffset())
                .isEqualTo(lost.start());
    }

    /** Indexes are a third of the bytes, so a progress bar would stall if they were not counted. */
    @Test
    void plannedBytes_equalTheBytesRead() throws IOException {
        List<NewEvent> transaction = Collections.nCopies(100, TestStore.event(0, "small"));
        try (TestStore small = new TestStore(1)) {
            while (small.bucket().status().segments() < SEGMENTS) {
                small.append(TestStore.key(0), transaction);
                small.awaitMerges();
            }
            small.shutDown();
            StoreFiles files = StoreFiles.open(small.disk());

            assertThat(CheckFindingRecorder.ofScrub(small.disk()).readBytes.get())
                    .isCloseTo(StoreCheck.bytesToScrub(files), withinPercentage(5));
            assertThat(CheckFindingRecorder.ofVerify(small.disk()).readBytes.get())
                    .isCloseTo(StoreCheck.bytesToVerify(files), withinPercentage(5));
        }
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void corruptFrame_isReportedWithItsLostEvents(boolean header) throws IOException {
        Frame lost = disk.entry(4, 2);
        long sequence = sequenceOf(4, lost.start());
        disk.flip(4, header ? lost.start() + 12 : lost.end() - 20);

        for (CheckFindingRecorder recorder : List.of(verify(), scrub())) {
            StoreCheckFinding finding = theLoss(recorder);
            assertThat(finding.kind()).isEqualTo(Kind.DATA);
            assertThat(finding.file()).endsWith("0000000004/data.evts");
            assertThat(finding.fileOffset()).isEqualTo(lost.start());
            assertThat(finding.problem()).contains("offset " + lost.start(), "should be");
            assertThat(finding.losses())
                    .containsExactly(new Loss(lost.partitionId(), sequence, sequence + 1));
        }
    }

    /** No frame follows the entry in its segment, so only the next checkpoint reveals the loss. */
    @Test
    void lostLastEntryOfASegment_isDetectedFromTheNextCheckpoint() throws IOException {
        Frame lost = disk.entry(4, disk.entries(4) - 1);
        long sequence = sequenceOf(4, lost.start());
        disk.flip(4, lost.start() + 12);

        for (CheckFindingRecorder recorder : List.of(verify(), scrub())) {
            assertThat(theLoss(recorder).losses())
                    .containsExactly(new Loss(lost.partitionId(), sequence, sequence + 1));
        }
    }

    @Test
    void corruptAcknowledgedFrameInTheOpenSegment_isFound() throws IOException {
        Frame lost = disk.entry(SEGMENTS - 1, 0);
        disk.flip(SEGMENTS - 1, lost.end() - 12);

        assertThat(theLoss(verify()).losses())
                .extracting(Loss::partitionId)
                .containsExactly(lost.partitionId());
    }

    @Test
    void tornWrite_isNotReportedAsCorruption() throws IOException {
        disk.start();
        disk.writeUnsynced(1, "nobody", "knows");
        disk.kill();
        List<Frame> frames = disk.frames(SEGMENTS - 1);
        Frame last = frames.get(frames.size() - 2); // the next frame did reach the disk
        disk.flip(SEGMENTS - 1, last.end() - 12);
        CheckFindingRecorder recorder = verify();

        assertThat(recorder.findings).isEmpty();
        assertThat(recorder.notes)
                .singleElement()
                .asString()
                .contains("offset " + last.start(), "never synced");
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "segments/0000000008/index.eidx",
                "segments/0000000008/partition.pidx",
                "segments/0000000008/stream.sidx",
                "runs/0000000000-0000000003/index.eidx",
                "runs/0000000000-0000000003/stream.sidx"
            })
    @SystemTest
    void flippedBitInAnIndex_isFound(String name) throws IOException {
        String path = "buckets/00000/" + name;
        long offset = 64 + 5;
        disk.disk().flipBits(path, offset, 0x10);

        StoreCheckFinding finding = theOnly(verify(), Kind.INDEX);
        assertThat(finding.file()).endsWith(name);
        assertThat(finding.fileOffset())
                .isEqualTo(
                        name.startsWith("runs") ? 0 : offset & -8); // a run reports only the block
        StoreCheckFinding scrubbed = theOnly(scrub(), Kind.INDEX);
        assertThat(scrubbed.file()).endsWith(name);
    }

    /** Covers the header, the filter, the entries and the postings. */
    @ParameterizedTest
    @ValueSource(strings = {"segments/0000000008", "runs/0000000004-0000000007"})
    @SystemTest
    void everyByteOfAnIndex_isVerified(String directory) throws IOException {
        String path = "buckets/00000/" + directory + "/stream.sidx";
        long length = StoreFiles.open(disk.disk()).lengthOf(path);
        for (long offset = 0; offset < length; offset += 31) {
            disk.disk().flipBits(path, offset, 1);
            assertThat(verify().findings)
                    .as("byte %d of %d", offset, length)
                    .anyMatch(finding -> finding.file().endsWith(directory + "/stream.sidx"));
            disk.disk().flipBits(path, offset, 1);
        }
        assertThat(verify().findings).isEmpty();
    }

    /** The index run has valid checksums, but was built from the frames of a diverged log. */
    @Test
    void mergedIndexFromADivergedLog_isReported() throws IOException {
        try (TestStore other = new TestStore(3)) {
            while (other.bucket().status().segments() < 5) {
                other.append(0, "x".repeat(9_000));
                other.awaitMerges();
            }
            other.shutDown();
            for (String name : List.of("index.eidx", "partition.pidx", "stream.sidx")) {
                String path = "buckets/00000/runs/0000000000-0000000003/" + name;
                write(path, AtomicFile.read(other.disk(), path));
            }
        }

        assertThat(theOnly(verify(), Kind.INDEX).problem())
                .contains("0000000000-0000000003", "do not match the frames in segment 0");
    }

    @Test
    void missingIndex_isFound() throws IOException {
        TestStore.reindex(disk.disk()); // deletes all index runs
        disk.disk().delete("buckets/00000/segments/0000000003/index.eidx");

        StoreCheckFinding finding = theOnly(verify(), Kind.INDEX);
        assertThat(finding.problem()).endsWith("0000000003/index.eidx is missing");
    }

    /** A killed server may leave its newest segments without an index, which is harmless. */
    @Test
    void missingIndexOfTheNewestSegments_isNotReported() throws IOException {
        for (String name : List.of("index.eidx", "partition.pidx", "stream.sidx")) {
            disk.disk().delete("buckets/00000/segments/0000000008/" + name);
        }
        CheckFindingRecorder recorder = verify();

        assertThat(recorder.findings).isEmpty();
        assertThat(recorder.notes)
                .singleElement()
                .asString()
                .contains("0000000008 has not been written yet");
    }

    /** A server that is stopped during an index merge leaves an incomplete merged index. */
    @Test
    void incompleteMergedIndex_isNotReported() throws IOException {
        String run = "buckets/00000/runs/0000000000-0000000003/";
        disk.disk().delete(run + "partition.pidx");
        disk.disk().delete(run + "stream.sidx");
        CheckFindingRecorder recorder = verify();

        assertThat(recorder.findings).isEmpty();
        assertThat(recorder.notes)
                .hasSize(2)
                .allMatch(note -> note.contains("0000000000-0000000003/"))
                .allMatch(note -> note.contains("has not been written yet"));
        disk.start();
        assertThat(disk.payloads(0)).isNotEmpty();
        disk.awaitMerges();
        disk.shutDown();
        assertThat(verify().notes).isEmpty();
    }

    @Test
    void indexOfAnotherSegment_isFound() throws IOException {
        TestStore.reindex(disk.disk()); // deletes all index runs
        copy(
                "buckets/00000/segments/0000000002/index.eidx",
                "buckets/00000/segments/0000000003/index.eidx");

        assertThat(theOnly(verify(), Kind.INDEX).problem())
                .contains("0000000003/index.eidx", "segment is 2, expected 3");
    }

    @Test
    void missingSegment_isReportedWithItsLostEvents() throws IOException {
        disk.disk().delete(TestStore.dataFile(5));
        StoreCheckFinding finding = theLoss(verify());

        assertThat(finding.problem()).endsWith("0000000005/data.evts is missing");
        assertThat(finding.losses()).extracting(Loss::partitionId).contains(0, 1, 2);
        assertThat(versionsOf(finding)).isEqualTo(sequencesOf(finding));
    }

    /** Each partition has one stream here, so its versions equal its sequences. */
    private static Map<Integer, Range> versionsOf(StoreCheckFinding finding) {
        return finding.versions().stream()
                .collect(
                        toMap(
                                LostVersions::partitionId,
                                lost -> new Range(lost.firstVersion(), lost.endVersion())));
    }

    private static Map<Integer, Range> sequencesOf(StoreCheckFinding finding) {
        return finding.losses().stream()
                .collect(
                        toMap(
                                Loss::partitionId,
                                loss -> new Range(loss.firstSequence(), loss.endSequence())));
    }

    private record Range(long first, long end) {}

    @ParameterizedTest
    @ValueSource(ints = {0, 40, 64, 20_000})
    void truncatedSegment_isReportedOnce(int length) throws IOException {
        write(TestStore.dataFile(5), Arrays.copyOf(disk.bytesOf(5), length));
        StoreCheckFinding finding = theLoss(verify());

        assertThat(finding.file()).endsWith("0000000005/data.evts");
        assertThat(finding.losses()).hasSize(3);
        assertThat(versionsOf(finding)).isEqualTo(sequencesOf(finding));
    }

    @Test
    @SystemTest
    void flippedByteOfASegment_isReportedOnce() throws IOException {
        long end = disk.frames(4).getLast().end();
        for (long offset = 0; offset < end; offset += 197 * TestScale.sampled(13, 1)) {
            disk.flip(4, offset);
            assertThat(verify().findings).as("byte %d of %d", offset, end).hasSizeLessThan(2);
            disk.flip(4, offset);
        }
        assertThat(verify().findings).isEmpty();
    }

    @Test
    void streamsWithLostVersions_areListedUpToALimit() throws IOException {
        try (TestStore many = new TestStore(1)) {
            while (many.bucket().status().segments() < 4) {
                for (int stream = 0; stream < 30; stream++) {
                    many.append(
                            TestStore.key(0),
                            List.of(TestEventFactory.event("user-" + stream, "x".repeat(500))));
                }
            }
            many.shutDown();
            many.disk().delete(TestStore.dataFile(1));
            StoreCheckFinding finding = theLoss(CheckFindingRecorder.ofVerify(many.disk()));

            assertThat(finding.versions()).hasSize(20);
            assertThat(finding.moreStreams()).isEqualTo(10);
            assertThat(finding.describeLosses())
                    .hasSize(22)
                    .anyMatch(line -> line.matches("stream 'user-\\d+' versions? \\d+.*"))
                    .endsWith("versions of 10 more streams");
        }
    }

    /** Corruption before the gap, or in another partition, does not explain the gap. */
    @Test
    void versionGapUnrelatedToCorruption_isReportedSeparately() throws IOException {
        appendFrame(1, TestEventFactory.id(1), "stream-7", 0);
        appendFrame(2, TestEventFactory.id(2), "stream-8", 0);
        Frame lost = disk.entry(SEGMENTS - 1, disk.entries(SEGMENTS - 1) - 1);
        appendFrame(2, TestEventFactory.id(3), "stream-8", 1);
        appendFrame(1, TestEventFactory.id(4), "stream-7", 2);
        disk.flip(SEGMENTS - 1, lost.end() - 12);
        disk.flip(4, disk.entry(4, 1).start() + 12);

        assertThat(verify().findings)
                .hasSize(3)
                .filteredOn(f -> f.losses().isEmpty())
                .singleElement()
                .satisfies(gap ->
                        assertThat(gap.problem())
                                .contains("stream 'stream-7' in partition 1 should be 1 but is 2")
                                .endsWith("version 1 is missing"));
    }

    /** A corrupt range explains at most as many missing versions as it held events. */
    @Test
    void moreMissingVersionsThanLostEvents_isReportedSeparately() throws IOException {
        appendFrame(1, TestEventFactory.id(1), "stream-7", 0);
        appendFrame(1, TestEventFactory.id(2), "stream-7", 1);
        Frame lost = disk.entry(SEGMENTS - 1, disk.entries(SEGMENTS - 1) - 1);
        appendFrame(1, TestEventFactory.id(3), "stream-7", 4);
        disk.flip(SEGMENTS - 1, lost.end() - 12);

        assertThat(verify().findings)
                .hasSize(2)
                .anyMatch(f -> f.losses().size() == 1)
                .anyMatch(f -> f.problem().endsWith("versions 1 to 3 are missing"));
    }

    /** A larger loss elsewhere in the partition does not explain the gap. */
    @Test
    void versionGap_isNotExplainedByLossesOutsideTheGap() throws IOException {
        int first = disk.entries(SEGMENTS - 1);
        appendFrame(1, TestEventFactory.id(1), "stream-8", 0);
        appendFrame(1, TestEventFactory.id(2), "stream-8", 1);
        appendFrame(1, TestEventFactory.id(3), "stream-7", 0);
        appendFrame(1, TestEventFactory.id(4), "stream-7", 1);
        appendFrame(1, TestEventFactory.id(5), "stream-7", 4);
        corruptBodies(first, first + 1, first + 3);

        assertThat(verify().findings)
                .filteredOn(f -> f.losses().isEmpty())
                .singleElement()
                .satisfies(f -> assertThat(f.problem()).endsWith("versions 1 to 3 are missing"));
    }

    /** Two lost events cannot explain two missing versions in each of two streams. */
    @Test
    void versionGapsInTwoStreams_cannotShareTheSameLostEvents() throws IOException {
        appendFrame(1, TestEventFactory.id(1), "stream-7", 0);
        appendFrame(1, TestEventFactory.id(2), "stream-8", 0);
        int first = disk.entries(SEGMENTS - 1);
        appendFrame(1, TestEventFactory.id(3), "stream-7", 1);
        appendFrame(1, TestEventFactory.id(4), "stream-7", 2);
        appendFrame(1, TestEventFactory.id(5), "stream-7", 3);
        appendFrame(1, TestEventFactory.id(6), "stream-8", 3);
        corruptBodies(first, first + 1);

        assertThat(verify().findings)
                .filteredOn(f -> f.losses().isEmpty())
                .singleElement()
                .satisfies(f -> assertThat(f.problem()).endsWith("versions 1 to 2 are missing"));
    }

    /** Corrupts frame bodies in the last segment. Locates all first: corruption shifts entries. */
    private void corruptBodies(int... entries) throws IOException {
        List<Frame> corrupted = new ArrayList<>();
        for (int entry : entries) {
            corrupted.add(disk.entry(SEGMENTS - 1, entry));
        }
        for (Frame frame : corrupted) {
            disk.flip(SEGMENTS - 1, frame.end() - 12);
        }
    }

    /** The server's records of the corruption in later checkpoints are not separate findings. */
    @Test
    void corruptionRecordedByAServer_isReportedOnce() throws IOException {
        Frame lost = disk.entry(SEGMENTS - 1, 0);
        disk.flip(SEGMENTS - 1, lost.end() - 12);
        disk.start();
        int healthy = (lost.partitionId() + 1) % 3;
        while (disk.bucket().status().segments() < SEGMENTS + 2) {
            append(healthy, "x".repeat(9_000));
        }
        disk.shutDown();

        assertThat(theLoss(verify()).fileOffset()).isEqualTo(lost.start());
    }

    @Test
    void alreadyRecordedLoss_isNotReportedTwice() throws IOException {
        Frame lost = disk.entry(4, 2);
        disk.flip(4, lost.start() + 12);
        write(
                "buckets/00000/damage.json",
                TestEventFactory.utf8(
                        "{\"format_version\": 1, \"partitions\": {\"%d\": \"it rotted\"}}"
                                .formatted(lost.partitionId())));
        CheckFindingRecorder recorder = verify();

        assertThat(theLoss(recorder).fileOffset()).isEqualTo(lost.start());
        assertThat(recorder.notes).singleElement().asString().endsWith("it rotted");
    }

    /** An operator may have copied files by hand. */
    @Test
    void segmentOfAnotherStore_isFound() throws IOException {
        TestStore own = disk;
        fillSegments();
        try (TestStore other = disk) {
            disk = own;
            byte[] foreign = other.bytesOf(4);
            write(TestStore.dataFile(4), foreign);
        }
        StoreCheckFinding finding = theLoss(verify());

        assertThat(finding.problem()).contains("store id should be");
        assertThat(finding.losses()).hasSize(3);
    }

    @Test
    void segmentInTheWrongDirectory_isFound() throws IOException {
        copy(TestStore.dataFile(3), TestStore.dataFile(4));

        StoreCheckFinding finding = theLoss(verify());

        assertThat(finding.file()).contains("0000000004");
        assertThat(finding.losses()).hasSize(3);
    }

    /** The segment was copied before it was full. */
    @Test
    void outdatedCopyOfASegment_isFound() throws IOException {
        List<Frame> frames = disk.frames(4);
        Frame from = frames.get(frames.size() / 2);
        byte[] older = disk.bytesOf(4);
        Arrays.fill(older, (int) from.start(), older.length, (byte) 0);
        write(TestStore.dataFile(4), older);

        StoreCheckFinding finding = theLoss(verify());

        assertThat(finding.fileOffset()).isEqualTo(from.start());
        assertThat(finding.losses()).hasSize(3);
    }

    @Test
    void corruptionRecord_isReported() throws IOException {
        write(
                "buckets/00000/damage.json",
                TestEventFactory.utf8(
                        "{\"format_version\": 1, \"partitions\": {\"2\": \"it rotted\"}}"));

        assertThat(theOnly(verify(), Kind.NOTE).problem())
                .contains("partition 2 is offline: it rotted");
    }

    @Test
    void duplicateEventIdInAPartition_isFound() throws IOException {
        EventId id = TestEventFactory.id(77);
        appendFrame(1, id, "stream-7", 0);
        appendFrame(1, id, "stream-8", 0);

        assertThat(theOnly(verify(), Kind.DATA).problem())
                .contains("duplicate event id 0000000000007000800000000000004d");
    }

    @Test
    void gapInAStreamWithinASegment_isFound() throws IOException {
        appendFrame(1, TestEventFactory.id(1), "stream-7", 0);
        appendFrame(1, TestEventFactory.id(2), "stream-7", 3);

        assertThat(theOnly(verify(), Kind.DATA).problem())
                .contains("stream 'stream-7' in partition 1 should be 1 but is 3")
                .endsWith("versions 1 to 2 are missing");
    }

    @Test
    void gapInAStreamAcrossSegments_isFound() throws IOException {
        long next = disk.frames(SEGMENTS - 1).size();
        appendFrame(1, TestEventFactory.id(2), "stream-0", 1_000 + next);
        appendFrame(1, TestEventFactory.id(3), "stream-9", 5);

        assertThat(verify().findings)
                .hasSize(2)
                .anyMatch(f -> f.problem().contains("stream 'stream-9' in partition 1 should be 0"))
                .anyMatch(
                        f -> f.problem().contains("stream 'stream-0' in partition 1 should be 0"));
    }

    @Test
    void storeWithConcurrentAppends_hasNoFindings() throws Exception {
        disk.start();
        CheckFindingRecorder recorder = new CheckFindingRecorder();
        Thread writer =
                new Thread(() -> {
                    for (int i = 0; i < 300; i++) {
                        disk.append(i % 3, "y".repeat(4_000));
                    }
                });
        writer.start();
        do {
            new StoreCheck(StoreFiles.open(disk.disk()), recorder).verify(1);
        } while (writer.isAlive() && recorder.findings.isEmpty());
        writer.join();

        assertThat(recorder.findings).isEmpty();
    }

    private long sequenceOf(int segmentNumber, long frameOffset) throws IOException {
        StoreFiles files = StoreFiles.open(disk.disk());
        SegmentFile segment = files.segments(0).get(segmentNumber);
        try (FrameWalk scan = files.walkFrames(segment, _ -> {})) {
            while (scan.next() && scan.corruptRange() == null) {
                if (scan.frame().fileOffset() == frameOffset) {
                    return scan.frame().firstSequence();
                }
            }
        }
        throw new AssertionError("no frame at " + frameOffset);
    }

    /** Appends an event that the store itself would reject. */
    private void appendFrame(int partitionId, EventId id, String stream, long version)
            throws IOException {
        StoreFiles files = StoreFiles.open(disk.disk());
        SegmentFile open = files.segments(0).getLast();
        LogEntry entry = null;
        long end;
        try (FrameWalk scan = files.walkFrames(open, _ -> {})) {
            while (scan.next() && scan.corruptRange() == null) {
                var frame = scan.frame();
                if (frame.kind() == FrameKind.EVENTS && frame.partitionId() == partitionId) {
                    entry =
                            new LogEntry(
                                    FrameKind.EVENTS,
                                    partitionId,
                                    1,
                                    frame.logIndex() + 1,
                                    1,
                                    frame.firstSequence() + frame.eventCount(),
                                    frame.digest(),
                                    1,
                                    2,
                                    TestStore.key(partitionId),
                                    /* salt= */ 0);
                }
            }
            end = scan.fileOffset();
        }
        NewEvent event = TestEventFactory.event(stream, "p");
        ByteBuffer buffer = ByteBuffer.allocate(4_096).order(ByteOrder.LITTLE_ENDIAN);
        new FrameEncoder()
                .encodeEvents(
                        buffer,
                        new FrameStamp(open.id(), end, end, 0),
                        Objects.requireNonNull(entry),
                        List.of(event),
                        new EventId[] {id},
                        new long[] {version},
                        new long[] {0});
        try (DeviceFile file = disk.disk().open(open.id().dataFile())) {
            file.write(buffer.clear(), end); // followed by zeros, like every entry
            file.sync();
        }
    }

    private void copy(String from, String to) throws IOException {
        try (DeviceFile file = disk.disk().openForReading(from)) {
            ByteBuffer bytes = ByteBuffer.allocate((int) file.size());
            file.read(bytes, 0);
            write(to, bytes.array());
        }
    }

    private void write(String path, byte[] bytes) throws IOException {
        disk.disk().delete(path);
        try (DeviceFile file = disk.disk().create(path)) {
            file.write(ByteBuffer.wrap(bytes), 0);
            file.sync();
        }
    }

    @Test
    void scrubOfASegmentWithACorruptHeader_reportsNoLostEvents() throws IOException {
        try (TestStore store = new TestStore(2)) {
            for (int i = 0; store.bucket().status().segments() < 4; i++) {
                store.append(i % 2, "x".repeat(20_000));
                store.awaitIndexes();
            }
            store.shutDown();
            store.flip(2, 20);
            CheckFindingRecorder recorder = new CheckFindingRecorder();

            new StoreCheck(StoreFiles.open(store.disk()), recorder).scrub(0, 2);

            assertThat(recorder.findings)
                    .singleElement()
                    .satisfies(finding -> assertThat(finding.losses()).isEmpty());
        }
    }
}
