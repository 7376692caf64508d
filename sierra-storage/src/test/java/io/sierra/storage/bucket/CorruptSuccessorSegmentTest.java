package io.sierra.storage.bucket;

import static org.assertj.core.api.Assertions.assertThat;

import io.sierra.storage.StoreOptions;
import io.sierra.storage.segment.SegmentHeader;
import io.sierra.storage.testing.FrameScanner.Frame;
import io.sierra.storage.testing.TestStore;
import java.io.IOException;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/**
 * Rebuilds the index of segment 0 while the start of segment 1, which records where segment 0
 * ended, is corrupt. Segment 0 ends with an entry of partition 0, which has none in segment 1.
 */
final class CorruptSuccessorSegmentTest {
    private static final int FILLER = 3;
    private static final int FILLER_BYTES = 20_000;
    private static final String SEGMENT = "buckets/00000/segments/0000000000";

    private TestStore disk;
    private Frame last;

    /** The part of segment 1 that is corrupt. */
    private enum CorruptPart {
        HEADER,
        CHECKPOINT,
        BOTH
    }

    @BeforeEach
    void fillTwoSegments() throws IOException {
        disk = new TestStore(4);
        disk.append(0, "a0");
        disk.append(1, "b0");
        while (endOf(0) + 2 * FILLER_BYTES < StoreOptions.MIN_SEGMENT_BYTES) {
            disk.append(FILLER, "x".repeat(FILLER_BYTES));
        }
        disk.append(0, "a1".repeat(FILLER_BYTES / 2));
        disk.append(FILLER, "x".repeat(FILLER_BYTES));
        assertThat(disk.bucket().status().segments()).isEqualTo(2);
        disk.append(1, "b1");
        while (disk.bucket().status().segments() < 3) {
            disk.append(FILLER, "x".repeat(FILLER_BYTES));
        }
        disk.append(0, "a2");
        disk.awaitIndexes();
        disk.shutDown();
        last = disk.frames(0).getLast();
        assertThat(last.partitionId()).isZero();
        deleteIndexes();
    }

    @AfterEach
    void close() throws IOException {
        disk.close();
    }

    private long endOf(int segmentNumber) throws IOException {
        return disk.frames(segmentNumber).getLast().end();
    }

    private void deleteIndexes() throws IOException {
        for (String name : disk.disk().list(SEGMENT)) {
            if (!name.equals("data.evts")) {
                disk.disk().delete(SEGMENT + "/" + name);
            }
        }
    }

    private void corruptPart(CorruptPart beginning) throws IOException {
        if (beginning != CorruptPart.CHECKPOINT) {
            disk.flip(1, 4);
        }
        if (beginning != CorruptPart.HEADER) {
            disk.flip(1, SegmentHeader.LENGTH_BYTES + 4);
        }
    }

    @ParameterizedTest
    @EnumSource(CorruptPart.class)
    void intactSegment_keepsEveryPartitionOnline(CorruptPart beginning) throws IOException {
        corruptPart(beginning);

        disk.start();
        assertThat(disk.findings()).isEmpty();
        assertThat(disk.payloads(0)).hasSize(3);
        assertOthersAreServed();
    }

    @ParameterizedTest
    @EnumSource(CorruptPart.class)
    void corruptLastEntry_takesOnlyItsPartitionOffline(CorruptPart beginning) throws IOException {
        corruptPart(beginning);
        disk.flip(0, last.start() + 12);

        assertOnlyPartitionZeroIsOutOfService();
    }

    /** With the entry zeroed, the log looks as if the entry had never existed. */
    @ParameterizedTest
    @EnumSource(CorruptPart.class)
    void zeroedLastEntry_takesOnlyItsPartitionOffline(CorruptPart beginning) throws IOException {
        corruptPart(beginning);
        disk.overwrite(0, last.start(), (int) (last.end() - last.start()), 0);

        assertOnlyPartitionZeroIsOutOfService();
    }

    /** An index that was built from fewer frames must not be accepted for the segment. */
    @Test
    void segmentEndOffset_isStillKnownIfTheNextCheckpointIsCorrupt() throws IOException {
        byte[] first = disk.bytesOf(0);
        byte[] second = disk.bytesOf(1);
        corruptPart(CorruptPart.HEADER);
        disk.overwrite(0, last.start(), (int) (last.end() - last.start()), 0);
        disk.start();
        disk.awaitIndexes(); // without the last entry
        disk.shutDown();
        disk.disk().delete("buckets/00000/damage.json");
        replace(0, first);
        replace(1, second);
        corruptPart(CorruptPart.CHECKPOINT);

        disk.start();
        assertThat(disk.payloads(0)).hasSize(3);
    }

    private void replace(int segmentNumber, byte[] bytes) throws IOException {
        disk.disk().delete(TestStore.dataFile(segmentNumber));
        disk.create(segmentNumber, bytes);
    }

    private void assertOnlyPartitionZeroIsOutOfService() throws IOException {
        for (int start = 0; start < 2; start++) {
            disk.start();
            disk.awaitIndexes();
            disk.assertOffline(0);
            assertOthersAreServed();
            disk.kill();
        }
        disk.start();
    }

    private void assertOthersAreServed() throws IOException {
        assertThat(disk.payloads(1)).startsWith("b0", "b1");
        assertThat(disk.payloads(FILLER)).isNotEmpty();
        disk.append(1, "more");
        disk.append(2, "new");
        assertThat(disk.payloads(2)).containsOnly("new");
    }
}
