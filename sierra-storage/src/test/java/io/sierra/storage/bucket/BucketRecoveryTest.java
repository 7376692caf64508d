package io.sierra.storage.bucket;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.sierra.storage.StoreOptions;
import io.sierra.storage.check.LogEnd;
import io.sierra.storage.check.StoreFiles;
import io.sierra.storage.io.DeviceFile;
import io.sierra.storage.io.DiskFaultInjector.Operation;
import io.sierra.storage.meta.BucketsCreatedMarker;
import io.sierra.storage.segment.CorruptRange;
import io.sierra.storage.segment.SegmentHeader;
import io.sierra.storage.testing.FrameScanner.Frame;
import io.sierra.storage.testing.StoredEvent;
import io.sierra.storage.testing.TestStore;
import io.sierra.testing.SystemTest;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests each recovery case that docs/reference/recovery.md lists, and its consequences. */
final class BucketRecoveryTest {
    /** Offsets within a frame: in the length, in the body's checksum, and in the kind. */
    private static final int LENGTH = 12;

    private static final int HEADER_LENGTH = 104;

    /** Unit in which unreadable data is skipped, in bytes. */
    private static final int BLOCK = 4_096;

    private static final String LONG_PAYLOAD = "x".repeat(3 * BLOCK);

    /** The digest by which {@link StoredEvent} represents the long payload. */
    private static final String LONG_PAYLOAD_DIGEST =
            StoredEvent.digest(LONG_PAYLOAD.getBytes(UTF_8));

    @Test
    void onlyZerosAfterLastFrame_isTheEndOfTheLog() throws IOException {
        try (TestStore disk = new TestStore(2)) {
            disk.append(0, "a");
            disk.restart();
            assertThat(disk.findings()).isEmpty();
            assertThat(disk.payloads(0)).containsExactly("a");
            assertThat(disk.append(0, "b").firstPartitionSequence()).isEqualTo(1);
        }
    }

    @ParameterizedTest(name = "byte {0} of the frame")
    @ValueSource(ints = {0, 4, 8, LENGTH, 16, 18, 24, 56, 100, HEADER_LENGTH, HEADER_LENGTH + 50})
    void invalidLastFrame_isTruncatedAsTornTail(int place) throws IOException {
        try (TestStore disk = new TestStore(2)) {
            disk.append(0, "told");
            disk.writeUnsynced(0, "not told");
            long torn = disk.entry(0, 1).start();
            disk.kill();
            disk.flip(0, torn + place);
            disk.start();

            assertThat(disk.findings())
                    .singleElement()
                    .asString()
                    .contains("truncated an incomplete write")
                    .contains("" + torn);
            assertThat(disk.payloads(0)).containsExactly("told");
            assertZeroFrom(disk, torn);
            assertThat(disk.append(0, "next").firstPartitionSequence()).isEqualTo(1);
            disk.restart();
            assertThat(disk.findings()).isEmpty();
            assertThat(disk.payloads(0)).containsExactly("told", "next");
        }
    }

    @Test
    void unacknowledgedFramesAfterTornFrame_areTruncatedToo() throws IOException {
        try (TestStore disk = new TestStore(2)) {
            disk.append(0, "told");
            disk.writeUnsynced(0, "lost", "whole1", "whole2");
            Frame lost = disk.entry(0, 1);
            disk.kill();
            disk.overwrite(0, lost.start(), (int) (lost.end() - lost.start()), 0);
            disk.start();

            assertThat(disk.findings()).hasSize(1);
            assertThat(disk.payloads(0)).containsExactly("told");
            assertZeroFrom(disk, lost.start());
            disk.append(1, "other");
        }
    }

    /** The second frame's header is corrupt, so the first frame's header must not cover both. */
    @Test
    void twoAdjacentCorruptFrames_areNotAttributedToOnePartition() throws IOException {
        try (TestStore disk = new TestStore(3)) {
            for (int i = 0; i < 3; i++) {
                disk.append(i, "first");
            }
            disk.append(2, "second");
            disk.bucket().writeDurableEndMarker();
            disk.kill();
            Frame body = disk.entry(0, 0);
            Frame header = disk.entry(0, 1);
            disk.flip(0, body.start() + HEADER_LENGTH + 3);
            disk.flip(0, header.start() + LENGTH);
            disk.start();

            disk.assertOffline(body.partitionId());
            disk.assertOffline(header.partitionId());
            assertThat(disk.payloads(2)).containsExactly("first", "second");
        }
    }

    @Test
    void corruptBodyWithReadableHeader_takesOnlyItsPartitionOffline() throws IOException {
        try (TestStore disk = new TestStore(3)) {
            disk.append(0, "a0");
            disk.append(1, "b0");
            disk.append(0, "a1");
            Frame rotten = disk.entry(0, 0);
            disk.kill();
            disk.flip(0, rotten.start() + HEADER_LENGTH + 3);
            for (int start = 0; start < 2; start++) { // the second startup must agree
                disk.start();
                assertThat(disk.findings())
                        .anyMatch(text -> text.contains("offset " + rotten.start()));
                disk.assertOffline(0);
                assertThat(disk.payloads(1)).hasSize(start + 1);
                disk.append(1, "more");
                disk.append(2, "first");
                disk.kill();
            }
            disk.start();
            assertThat(disk.payloads(1)).containsExactly("b0", "more", "more");
            assertThat(disk.payloads(2)).containsExactly("first", "first");
        }
    }

    @ParameterizedTest(name = "byte {0} of the frame")
    @ValueSource(ints = {0, 4, 8, LENGTH, LENGTH + 2, 16, 18, 56})
    void corruptHeader_takesPartitionsWithoutAValidLaterEntryOffline(int place) throws IOException {
        try (TestStore disk = new TestStore(3)) {
            disk.append(0, "a0");
            disk.append(1, "b0");
            disk.append(2, "c0");
            disk.append(0, "a1");
            disk.append(2, "c1");
            Frame rotten = disk.entry(0, 2); // payload c0
            byte[] before = disk.bytesOf(0);
            disk.kill();
            disk.flip(0, rotten.start() + place);
            disk.start();

            disk.assertOffline(2); // c1's predecessor is lost
            disk.assertOffline(1); // the corrupt frame may have been b1
            assertThat(disk.payloads(0)).containsExactly("a0", "a1");
            disk.append(0, "a2");
            byte[] after = disk.bytesOf(0);
            before[(int) rotten.start() + place] ^= 0x10;
            assertThat(java.util.Arrays.mismatch(before, after))
                    .as("no byte is changed before the end of the log")
                    .isGreaterThan((int) rotten.end());
            disk.restart();
            disk.assertOffline(2);
            disk.assertOffline(1);
            assertThat(disk.payloads(0)).containsExactly("a0", "a1", "a2");
        }
    }

    @Test
    void corruptDurableEndMarker_keepsPartitionsWithLaterEntriesOnline() throws IOException {
        try (TestStore disk = new TestStore(2)) {
            disk.append(0, "a0");
            disk.bucket().writeDurableEndMarker();
            long note = disk.frames(0).getLast().start();
            disk.append(0, "a1");
            disk.append(1, "b0");
            disk.append(1, "b1");
            disk.kill();
            disk.flip(0, note + LENGTH);
            disk.start();
            assertThat(disk.findings()).hasSize(1);
            assertThat(disk.payloads(0)).containsExactly("a0", "a1");
            assertThat(disk.payloads(1)).containsExactly("b0", "b1");
            disk.append(0, "a2");
        }
    }

    @Test
    void severalCorruptRanges_areAllReported() throws IOException {
        try (TestStore disk = new TestStore(3)) {
            for (int i = 0; i < 10; i++) {
                disk.append(0, "a" + i);
                disk.append(1, "b" + i);
            }
            disk.kill();
            Frame first = disk.entry(0, 2); // payload a1
            Frame second = disk.entry(0, 8); // payload a4
            disk.overwrite(0, first.start(), (int) (first.end() - first.start()), 0);
            disk.overwrite(0, second.start(), (int) (second.end() - second.start()), 0x5A);
            disk.start();
            assertThat(disk.findings())
                    .filteredOn(text -> text.startsWith("corruption detected"))
                    .hasSize(2);
            disk.assertOffline(0);
            disk.assertOffline(2);
            assertThat(disk.payloads(1)).hasSize(10);
        }
    }

    /** Returns the start of a block that lies within the frame's body. */
    private static long blockWithin(Frame frame) {
        long block = (frame.start() / BLOCK + 1) * BLOCK;
        assertThat(frame.end()).isGreaterThan(block + BLOCK);
        return block;
    }

    @Test
    void badSectorInAFrameBody_takesItsPartitionOfflineUntilReadable() throws IOException {
        try (TestStore disk = new TestStore(3)) {
            disk.append(1, "b0");
            disk.append(0, LONG_PAYLOAD);
            disk.append(1, "b1");
            long bad = blockWithin(disk.entry(0, 1));
            disk.kill();
            for (int start = 0; start < 2; start++) { // the second startup must agree
                disk.startWithBadSectors(0, bad, bad + 512);
                assertThat(disk.findings())
                        .anyMatch(text -> text.contains("data.evts: cannot read at " + bad));
                disk.assertOffline(0);
                assertThat(disk.payloads(1)).hasSize(2 + start);
                disk.append(1, "more");
                disk.append(2, "c");
                disk.kill();
            }
            disk.start();
            assertThat(disk.findings()).isEmpty();
            assertThat(disk.payloads(0)).containsExactly(LONG_PAYLOAD_DIGEST);
            assertThat(disk.payloads(1)).containsExactly("b0", "b1", "more", "more");
        }
    }

    /** A torn write causes no read error, so this frame may have been acknowledged. */
    @Test
    void badSectorInTheLastFrame_isNotATornTail() throws IOException {
        try (TestStore disk = new TestStore(2)) {
            disk.append(1, "b0");
            disk.append(0, LONG_PAYLOAD);
            long bad = blockWithin(disk.entry(0, 1));
            disk.kill();
            disk.startWithBadSectors(0, bad, bad + 512);
            disk.assertOffline(0);
            assertThat(disk.payloads(1)).containsExactly("b0");
            disk.append(1, "b1");
            disk.restart();
            assertThat(disk.payloads(0)).containsExactly(LONG_PAYLOAD_DIGEST);
            assertThat(disk.payloads(1)).containsExactly("b0", "b1");
        }
    }

    /** A rescue copy of a failing disk has zeros in place of unreadable sectors. */
    @ParameterizedTest(name = "block {0} of the last frame")
    @ValueSource(ints = {0, 1})
    void badSectorInTheLastFrame_isStillDetectedOnACopyOfTheDisk(int block) throws IOException {
        try (TestStore disk = new TestStore(1)) {
            disk.append(0, LONG_PAYLOAD);
            disk.append(0, LONG_PAYLOAD);
            long bad = (disk.entry(0, 1).start() / BLOCK + block) * BLOCK;
            disk.kill();
            disk.startWithBadSectors(0, bad, bad + BLOCK);
            disk.assertOffline(0);
            disk.kill();
            disk.overwrite(0, bad, BLOCK, 0);
            for (int start = 0; start < 2; start++) {
                assertThat(TestStore.reindex(disk.disk())).isEmpty();
                assertThat(corruptionsOfNewest(disk)).isNotEmpty();
                disk.start();
                disk.assertOffline(0);
                disk.kill();
            }
        }
    }

    /** The unparsable {@code damage.json} may have recorded a read error where zeros are now. */
    @Test
    void unparsableCorruptionRecord_makesTheEndOfTheLogUncertain() throws IOException {
        try (TestStore disk = new TestStore(1)) {
            disk.append(0, LONG_PAYLOAD);
            disk.append(0, LONG_PAYLOAD);
            long bad = (disk.entry(0, 1).start() / BLOCK + 1) * BLOCK;
            disk.kill();
            disk.startWithBadSectors(0, bad, bad + BLOCK);
            disk.kill();
            disk.overwrite(0, bad, BLOCK, 0);
            String notes = "buckets/00000/damage.json";
            disk.disk().delete(notes);
            disk.disk().create(notes).close();

            assertThat(TestStore.reindex(disk.disk())).isEmpty();
            assertThat(corruptionsOfNewest(disk)).isNotEmpty();
            disk.start();
            disk.assertOffline(0);
            disk.kill();
            assertThat(corruptionsOfNewest(disk)).isNotEmpty();
        }
    }

    private static List<CorruptRange> corruptionsOfNewest(TestStore disk) throws IOException {
        StoreFiles files = StoreFiles.open(disk.disk());
        return LogEnd.scan(files.walkFrames(files.segments(0).getLast(), _ -> {})).corruptions();
    }

    /** The bad block holds all events, and the only proof that the segment was fully created. */
    @Test
    void badSectorCoveringAWholeSegment_isNotAnInterruptedRoll() throws IOException {
        int partitions = 200; // makes the checkpoint longer than a block
        try (TestStore disk = new TestStore(partitions)) {
            disk.append(0, "a0");
            assertThat(disk.entry(0, 0).end()).isLessThan(BLOCK);
            disk.kill();
            disk.startWithBadSectors(0, 0, BLOCK);
            disk.assertOffline(0);
            disk.restart();
            assertThat(disk.payloads(0)).containsExactly("a0");
            disk.kill();
            disk.startWithBadSectors(0, 0, BLOCK);
            disk.kill();
            disk.overwrite(0, 0, BLOCK, 0); // on a copy of the disk
            disk.start();
            disk.assertOffline(0);
        }
    }

    /** The unreadable frame might have proved that the corrupt frame was acknowledged. */
    @Test
    void badSectorAfterACorruptFrame_isNotATornTail() throws IOException {
        try (TestStore disk = new TestStore(2)) {
            disk.append(0, "a0");
            disk.append(0, LONG_PAYLOAD);
            disk.append(1, LONG_PAYLOAD);
            long bad = blockWithin(disk.entry(0, 2));
            disk.kill();
            disk.flip(0, disk.entry(0, 1).start() + HEADER_LENGTH + 50);
            byte[] before = disk.bytesOf(0);
            disk.startWithBadSectors(0, bad, bad + BLOCK);
            disk.assertOffline(0);
            disk.kill();
            assertThat(disk.bytesOf(0)).isEqualTo(before);
            disk.overwrite(0, bad, BLOCK, 0); // on a copy of the disk
            disk.start();
            disk.assertOffline(0);
            disk.assertOffline(1);
        }
    }

    @Test
    void badSectorInTheLastFrameHeader_takesAllPartitionsOffline() throws IOException {
        try (TestStore disk = new TestStore(2)) {
            disk.append(0, LONG_PAYLOAD);
            disk.append(1, "b0");
            disk.append(0, "a1");
            long bad = disk.entry(0, 1).start() / BLOCK * BLOCK;
            byte[] before = disk.bytesOf(0);
            disk.kill();
            disk.startWithBadSectors(0, bad, bad + BLOCK);
            disk.assertOffline(0);
            disk.assertOffline(1);
            disk.kill();
            assertThat(disk.bytesOf(0)).isEqualTo(before);
            disk.restart();
            assertThat(disk.payloads(0)).containsExactly(LONG_PAYLOAD_DIGEST, "a1");
            assertThat(disk.payloads(1)).containsExactly("b0");
        }
    }

    @Test
    void badSectorAtSegmentStart_takesAllPartitionsOffline() throws IOException {
        try (TestStore disk = new TestStore(2)) {
            disk.append(0, LONG_PAYLOAD);
            disk.append(0, "a1");
            disk.kill();
            disk.startWithBadSectors(0, 0, 512);
            assertThat(disk.findings()).isNotEmpty();
            disk.assertOffline(0);
            disk.assertOffline(1);
            disk.restart();
            assertThat(disk.payloads(0)).containsExactly(LONG_PAYLOAD_DIGEST, "a1");
            disk.append(1, "b0");
        }
    }

    @Test
    void badSectorInUnusedSpace_affectsNoPartition() throws IOException {
        try (TestStore disk = new TestStore(2)) {
            disk.append(0, "a0");
            disk.kill();
            disk.startWithBadSectors(0, 10 * BLOCK, 11 * BLOCK);
            assertThat(disk.findings())
                    .singleElement()
                    .asString()
                    .endsWith("; no events were stored at that offset");
            assertThat(disk.payloads(0)).containsExactly("a0");
            disk.append(0, "a1");
            disk.append(1, "b0");
            disk.restart();
            assertThat(disk.payloads(0)).containsExactly("a0", "a1");
        }
    }

    /** Startup rewrites the end of the log, but must skip what it could not read. */
    @Test
    @SystemTest
    void transientReadErrorsAtStartup_loseNoEvents() throws IOException {
        StoreOptions options =
                StoreOptions.defaults().withPartitioning(1, 1).withSegmentSizeBytes(8 << 20);
        String payload = "x".repeat(900_000);
        try (TestStore disk = new TestStore(options)) {
            disk.writeUnsynced(0, payload, payload, payload, payload);
            boolean isHit = true;
            for (int nth = 1; isHit; nth++) {
                try (TestStore copy = new TestStore(disk)) {
                    copy.kill();
                    isHit = startWithReadErrors(copy, nth);
                    copy.restart();
                    assertThat(copy.payloads(0)).as("errors from read %d on", nth).hasSize(4);
                }
            }
        }
    }

    /** Fails two reads, because a read is retried once. Returns false if no read failed. */
    private static boolean startWithReadErrors(TestStore disk, int nth) {
        try {
            disk.startWithFailures(Operation.READ, nth, 2);
        } catch (IOException e) {
            assertThat(e).hasMessageContaining("fails as told");
        }
        return disk.faults().hits() > 0;
    }

    @Test
    void corruptionBeforeATornTail_isKeptWhileTheTailIsTruncated() throws IOException {
        try (TestStore disk = new TestStore(2)) {
            disk.append(0, "a0");
            disk.append(1, "b0");
            disk.append(1, "b1");
            disk.writeUnsynced(1, "torn");
            Frame rotten = disk.entry(0, 0);
            Frame torn = disk.entry(0, 3);
            disk.kill();
            disk.flip(0, rotten.start() + HEADER_LENGTH);
            disk.flip(0, torn.start() + HEADER_LENGTH);
            disk.start();
            disk.assertOffline(0);
            assertThat(disk.payloads(1)).containsExactly("b0", "b1");
            assertZeroFrom(disk, torn.start() + HEADER_LENGTH);
            disk.append(1, "b2");
        }
    }

    /** Only the truncated frame recorded that the corrupt frame's batch was durable. */
    @Test
    void corruptionBeforeATornTail_isStillDetectedAtTheNextStartup() throws IOException {
        try (TestStore disk = new TestStore(2)) {
            disk.writeUnsynced(0, "a0");
            disk.writeUnsynced(1, "b0");
            disk.bucket().sync();
            disk.writeUnsynced(1, "torn", "knows how far the batch before was durable");
            Frame rotten = disk.entry(0, 0);
            Frame torn = disk.entry(0, 2);
            disk.kill();
            disk.flip(0, rotten.start() + HEADER_LENGTH);
            disk.flip(0, torn.start() + HEADER_LENGTH);
            for (int start = 0; start < 3; start++) {
                disk.start();
                disk.assertOffline(0);
                assertThat(disk.payloads(1)).containsExactly("b0");
                disk.kill();
            }
        }
    }

    @Test
    void corruptLastBatchOfAnIdleBucket_isNotATornTail() throws IOException {
        try (TestStore disk = new TestStore(2)) {
            disk.append(0, "a0");
            disk.bucket().writeDurableEndMarker();
            Frame rotten = disk.entry(0, 0);
            disk.kill();
            disk.flip(0, rotten.start() + HEADER_LENGTH);
            disk.start();
            disk.assertOffline(0);
        }
    }

    @Test
    void recoveredLastBatch_getsADurableEndMarker() throws IOException {
        try (TestStore disk = new TestStore(2)) {
            disk.append(0, "a0");
            disk.restart();
            disk.bucket().writeDurableEndMarker();
            Frame rotten = disk.entry(0, 0);
            disk.kill();
            disk.flip(0, rotten.start() + HEADER_LENGTH);
            disk.start();
            disk.assertOffline(0);
        }
    }

    @Test
    void corruption_isStillReportedAfterASegmentRoll() throws IOException {
        try (TestStore disk = new TestStore(3)) {
            disk.append(0, "a0");
            disk.append(1, "b0");
            disk.append(0, "a1");
            Frame rotten = disk.entry(0, 0);
            disk.kill();
            disk.flip(0, rotten.start() + HEADER_LENGTH);
            disk.start();
            while (disk.bucket().status().segments() < 3) {
                disk.append(1, "x".repeat(20_000));
            }
            disk.awaitIndexes();
            disk.restart();
            disk.assertOffline(0);
            disk.append(1, "last");
            disk.append(2, "first");
        }
    }

    @Test
    void unsyncedWritesOfAKilledProcess_areSyncedBeforeBeingServed() throws IOException {
        try (TestStore disk = new TestStore(1)) {
            disk.append(0, "told");
            disk.writeUnsynced(0, "unknown");
            disk.restart();
            assertThat(disk.payloads(0)).containsExactly("told", "unknown");
            disk.losePower();
            disk.start();
            assertThat(disk.payloads(0)).containsExactly("told", "unknown");
        }
    }

    /** After a failed sync, cached data is not on the disk, and no later sync writes it. */
    @Test
    void truncatedTornTail_doesNotReappearAfterAFailedSync() throws IOException {
        try (TestStore disk = new TestStore(2)) {
            disk.append(0, "a");
            disk.bucket().writeDurableEndMarker(); // prevents a second write
            // The torn frame and its replacement both end on a page boundary, so neither is padded.
            long start = disk.frames(0).getLast().end();
            long overhead = disk.entry(0, 0).end() - disk.entry(0, 0).start() - 8;
            String torn1 = "x".repeat((int) (3 * 4_096 - start - overhead));
            disk.writeUnsynced(1, torn1);
            disk.writeUnsynced(0, "old");
            Frame torn = disk.entry(0, 1);
            Frame old = disk.entry(0, 2);
            assertThat(old.start()).isEqualTo(3 * 4_096);
            disk.kill();
            disk.overwrite(0, torn.start(), 104, 1); // the rest is on the disk
            for (int nth = 1; nth <= 2; nth++) { // syncs a part, then all
                int failing = nth;
                assertThatThrownBy(() -> disk.startWithFailure(Operation.SYNC, failing))
                        .hasMessageContaining("SYNC fails as told");
            }
            disk.start();
            String written = torn1.replace('x', 'n');
            disk.append(1, written);
            assertThat(disk.entry(0, 1).start()).isEqualTo(torn.start());
            disk.losePower();
            disk.start();
            assertZeroFrom(disk, disk.frames(0).getLast().end());
            assertThat(disk.payloads(0)).containsExactly("a");
            assertThat(disk.payloads(1)).hasSize(1);
        }
    }

    @Test
    void noSegmentAndNoRecordOfBuckets_isTreatedAsFirstStartup() throws IOException {
        try (TestStore disk = new TestStore(1)) {
            disk.kill();
            disk.disk().delete(TestStore.dataFile(0));
            disk.disk().delete("buckets/00000/segments/0000000000");

            disk.disk().delete(BucketsCreatedMarker.PATH);

            disk.start();
            assertThat(disk.findings()).isEmpty();
            assertThat(disk.append(0, "a").firstPartitionSequence()).isZero();
        }
    }

    @Test
    void emptySegmentDirectory_isTreatedAsInterruptedRoll() throws IOException {
        try (TestStore disk = new TestStore(1)) {
            disk.append(0, "a");
            disk.kill();
            disk.disk().createDirectories("buckets/00000/segments/0000000001");
            assertAcceptsAppends(disk);
        }
    }

    @ParameterizedTest(name = "{0} bytes")
    @ValueSource(ints = {0, 1, 63, 64, 5_000})
    void segmentWithoutHeaderOrFrames_isTreatedAsInterruptedRoll(int lengthBytes)
            throws IOException {
        try (TestStore disk = new TestStore(1)) {
            disk.append(0, "a");
            disk.kill();
            disk.disk().createDirectories("buckets/00000/segments/0000000001");
            try (DeviceFile file = disk.disk().create(TestStore.dataFile(1))) {
                file.setSize(lengthBytes);
                file.sync();
            }
            assertAcceptsAppends(disk);
        }
    }

    /** A segment's header is durable before its predecessor is indexed. */
    @ParameterizedTest(name = "{0} bytes are left")
    @ValueSource(ints = {-2, -1, 0, 63, 64, 5_000})
    void headerlessSegmentAfterAnIndexedSegment_isCorrupt(int lengthBytes) throws IOException {
        try (TestStore disk = new TestStore(2)) {
            rollOver(disk);
            disk.append(1, "acknowledged");
            disk.awaitIndexes();
            disk.kill();
            disk.disk().delete(TestStore.dataFile(1));
            if (lengthBytes == -2) {
                disk.disk().delete("buckets/00000/segments/0000000001");
            } else if (lengthBytes >= 0) {
                disk.create(1, new byte[lengthBytes]);
            }
            for (int start = 0; start < 2; start++) {
                disk.start();
                disk.assertOffline(0);
                disk.assertOffline(1);
                assertThat(disk.findings()).anyMatch(text -> text.contains("0000000001/data.evts"));
                disk.shutDown();
            }
            disk.start();
        }
    }

    /** The process died after a failed sync that left the header only in the page cache. */
    @ParameterizedTest(name = "sync {0} of a roll-over")
    @ValueSource(ints = {1, 2, 3, 4})
    void unsyncedSegmentHeader_isSyncedBeforeThePreviousIndexIsWritten(int nth) throws IOException {
        try (TestStore disk = new TestStore(50)) {
            for (int partition = 0; partition < 50; partition++) {
                disk.append(partition, "a"); // the checkpoint is longer than a sector
            }
            while (disk.bytesOf(0).length - disk.bucket().status().openSegmentBytes() > 30_000) {
                disk.append(0, "x".repeat(20_000));
            }
            disk.faults().failOnce(Operation.SYNC, nth);
            for (int i = 0; i < 2; i++) {
                var _ = disk.tryAppend(0, "x".repeat(20_000));
            }
            disk.kill();
            disk.start();
            disk.awaitIndexes();
            disk.append(1, "b");
            disk.losePower();
            disk.start();
            assertThat(disk.findings()).isEmpty();
            assertThat(disk.payloads(1)).containsExactly("a", "b");
        }
    }

    private static void rollOver(TestStore disk) {
        while (disk.bucket().status().segments() < 2) {
            disk.append(0, "x".repeat(20_000));
        }
    }

    /** Asserts that a segment roll replaces the partially created segment. */
    private static void assertAcceptsAppends(TestStore disk) throws IOException {
        disk.start();
        assertThat(disk.bucket().status().segments()).isEqualTo(1);
        assertThat(disk.append(0, "b").firstPartitionSequence()).isEqualTo(1);
        while (disk.bucket().status().segments() < 3) {
            disk.append(0, "x".repeat(20_000));
        }
        disk.restart();
        assertThat(disk.findings()).isEmpty();
        assertThat(disk.bucket().status().segments()).isEqualTo(3);
        assertThat(disk.payloads(0)).startsWith("a", "b");
    }

    /** If {@code left} is 0 or less, the file ends with the previous entry or its padding. */
    @ParameterizedTest(name = "{0} bytes of the last frame are left")
    @ValueSource(ints = {-1, 0, 1, 50, HEADER_LENGTH, HEADER_LENGTH + 9})
    void fileEndingWithinAFrame_isCorruptRatherThanTorn(int left) throws IOException {
        try (TestStore disk = new TestStore(2)) {
            disk.append(0, "a");
            disk.append(0, "was here");
            long last = disk.entry(0, 1).start();
            disk.kill();
            disk.cut(0, last + left);
            for (int start = 0; start < 2; start++) { // the second startup must agree
                disk.start();
                assertThat(disk.findings()).anyMatch(text -> text.contains("offset " + last));
                disk.assertOffline(0);
                disk.assertOffline(1); // other entries may be missing too
                disk.kill();
            }
            try (DeviceFile file = disk.disk().open(TestStore.dataFile(0))) {
                assertThat(file.size()).isEqualTo(last + left);
            }
        }
    }

    @ParameterizedTest(name = "byte {0} of the segment")
    @ValueSource(ints = {0, 5, 7, 13, 20, 40, 63, SegmentHeader.LENGTH_BYTES + LENGTH, 64 + 104})
    void corruptSegmentHeaderOrCheckpoint_takesAllPartitionsOffline(int place) throws IOException {
        try (TestStore disk = new TestStore(2)) {
            while (disk.bucket().status().segments() < 2) {
                disk.append(0, "x".repeat(20_000));
            }
            disk.append(1, "b");
            disk.append(0, "c");
            disk.kill();
            disk.flip(1, place);
            for (int start = 0; start < 2; start++) {
                disk.start();
                assertThat(disk.findings()).isNotEmpty();
                disk.assertOffline(0);
                disk.assertOffline(1);
                disk.kill();
            }
            disk.flip(1, place); // undoes the corruption
            disk.start();
            assertThat(disk.payloads(1)).containsExactly("b");
            assertThat(disk.payloads(0)).endsWith("c");
        }
    }

    @Test
    void completelyCorruptSegment_isNotTreatedAsInterruptedRoll() throws IOException {
        try (TestStore disk = new TestStore(2)) {
            while (disk.bucket().status().segments() < 2) {
                disk.append(0, "x".repeat(20_000));
            }
            int end = (int) disk.frames(1).getLast().end();
            disk.kill();
            disk.overwrite(1, 0, end - 64, 0);
            byte[] before = disk.bytesOf(1);
            for (int start = 0; start < 2; start++) {
                disk.start();
                disk.assertOffline(0);
                disk.assertOffline(1);
                disk.shutDown();
                assertThat(disk.bytesOf(1)).isEqualTo(before);
            }
        }
    }

    /** The data directory mixes files from two diverged copies of a store. */
    @Test
    void frameFromADivergedLog_failsTheChainCheck() throws IOException {
        try (TestStore disk = new TestStore(1);
                TestStore copy = new TestStore(disk)) {
            disk.append(0, "a0");
            copy.append(0, "A0");
            copy.append(0, "A1");
            Frame foreign = copy.entry(0, 1);
            disk.append(0, "a1");
            disk.append(0, "a2");
            assertThat(disk.entry(0, 1)).isEqualTo(foreign);
            disk.kill();
            try (DeviceFile file = disk.disk().open(TestStore.dataFile(0))) {
                int length = (int) (foreign.end() - foreign.start());
                file.write(
                        ByteBuffer.wrap(copy.bytesOf(0), (int) foreign.start(), length),
                        foreign.start());
            }
            disk.start();
            assertThat(disk.bucket().corruptionOf(0)).contains("chain");
            disk.assertOffline(0);
        }
    }

    private static void assertZeroFrom(TestStore disk, long offset) throws IOException {
        byte[] bytes = disk.bytesOf(0);
        for (long i = offset; i < bytes.length; i++) {
            assertThat(bytes[(int) i]).as("byte %d", i).isZero();
        }
    }
}
