package io.sierra.storage.bucket;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.sierra.storage.index.FrameLocation;
import io.sierra.storage.segment.CorruptSegmentException;
import io.sierra.storage.testing.FrameScanner.Frame;
import io.sierra.storage.testing.TestStore;
import java.io.IOException;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Tests what is reported when a read hits a corrupt entry while the indexes are intact. */
final class CorruptionOnReadTest implements CorruptionListener {
    private final List<String> told = new CopyOnWriteArrayList<>();
    private TestStore disk;

    @Override
    public void onPartitionFailed(int partitionId) {
        told.add("partition " + partitionId);
    }

    @Override
    public void onCorruptFrame(int bucketId, long frameLocation) {
        told.add(
                bucketId
                        + ": "
                        + FrameLocation.segmentNumber(frameLocation)
                        + "@"
                        + FrameLocation.fileOffset(frameLocation));
    }

    @BeforeEach
    void fillTwoSegments() throws IOException {
        disk = new TestStore(2);
        disk.append(0, "a0");
        while (disk.bucket().status().segments() < 2) {
            disk.append(1, "x".repeat(20_000));
        }
        disk.append(0, "a1");
        disk.awaitIndexes();
    }

    @AfterEach
    void close() throws IOException {
        disk.close();
    }

    private Frame corruptEntry(int segmentNumber, int n) throws IOException {
        Frame entry = disk.entry(segmentNumber, n);
        disk.store().engine().setCorruptionListener(this);
        disk.flip(segmentNumber, entry.end() - 9);
        return entry;
    }

    private void readCorruptFrame() {
        assertThatThrownBy(() -> disk.payloads(0)).isInstanceOf(CorruptSegmentException.class);
    }

    @Test
    void corruptFrameInSealedSegment_isReportedWithoutSideEffects() throws IOException {
        Frame rotten = corruptEntry(0, 0);
        readCorruptFrame();
        assertThat(told)
                .as("the catalogue, which is made in the background, may have met it too")
                .containsOnly("0: 0@" + rotten.start());
        assertThat(disk.bucket().corruptionOf(0)).isNull();
    }

    @Test
    void corruptFrameInOpenSegment_isNotReportedToTheListener() throws IOException {
        corruptEntry(1, 1);
        readCorruptFrame();
        assertThat(told).isEmpty();
    }

    @Test
    void partitionGoingOffline_isReportedToTheListener() throws IOException {
        disk.store().engine().setCorruptionListener(this);
        disk.store().engine().reportCorruption(1, "lost");
        assertThat(told).containsExactly("partition 1");
    }
}
