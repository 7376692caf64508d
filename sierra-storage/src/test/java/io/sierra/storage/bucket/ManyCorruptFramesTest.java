package io.sierra.storage.bucket;

import static org.assertj.core.api.Assertions.assertThat;

import io.sierra.storage.StoreOptions;
import io.sierra.storage.check.SegmentFile;
import io.sierra.storage.check.StoreFiles;
import io.sierra.storage.segment.FrameKind;
import io.sierra.storage.segment.FrameWalk;
import io.sierra.storage.testing.FrameScanner.Frame;
import io.sierra.storage.testing.TestStore;
import java.io.IOException;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Test;

/** Tests that the cost of scanning a segment does not grow with the number of corrupt frames. */
final class ManyCorruptFramesTest {
    private static final int FRAMES = 400;
    private static final int PAYLOAD_BYTES = 10_000;

    @Test
    void openSegmentWithManyCorruptFrames_isReadOnlyAFewTimes() throws IOException {
        StoreOptions options =
                StoreOptions.defaults().withPartitioning(1, 1).withSegmentSizeBytes(8 << 20);
        try (TestStore disk = new TestStore(options)) {
            for (int i = 0; i < FRAMES; i++) {
                disk.append(0, "x".repeat(PAYLOAD_BYTES));
            }
            disk.bucket().writeDurableEndMarker();
            disk.kill();
            int corrupted = 0;
            for (Frame frame : disk.frames(0)) {
                if (frame.kind() == FrameKind.EVENTS) {
                    disk.flip(0, frame.end() - 20);
                    corrupted++;
                }
            }
            assertThat(corrupted).isEqualTo(FRAMES);

            AtomicLong read = new AtomicLong();
            StoreFiles files = StoreFiles.open(disk.disk());
            SegmentFile segment = files.segments(0).getFirst();
            int found = 0;
            try (FrameWalk frames = files.walkFrames(segment, read::addAndGet)) {
                while (frames.next()) {
                    found += frames.corruptRange() != null ? 1 : 0;
                }
            }

            assertThat(found).isEqualTo(FRAMES);
            assertThat(read.get()).isLessThan(5 * segment.lengthBytes());
        }
    }
}
