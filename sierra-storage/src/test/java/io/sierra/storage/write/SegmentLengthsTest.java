package io.sierra.storage.write;

import static org.assertj.core.api.Assertions.assertThat;

import io.sierra.storage.StoreOptions;
import io.sierra.storage.testing.TestStore;
import java.io.IOException;
import org.junit.jupiter.api.Test;

/** Tests the limits that roll a segment by its event count rather than by its size. */
final class SegmentLengthsTest {
    /** In-memory indexes per bucket: four that await writing, and the open index. */
    private static final int INDEXES = 5;

    private static final int BYTES_PER_EVENT = 110;

    @Test
    void largeHeap_keepsTheDefaultLimits() {
        assertThat(SegmentSizeThresholds.DEFAULT.withMemoryLimit(1L << 40, 4))
                .isEqualTo(SegmentSizeThresholds.DEFAULT);
    }

    @Test
    void smallHeap_isDividedAmongTheIndexesOfAllBuckets() {
        long bytes = 1_000L * INDEXES * BYTES_PER_EVENT;
        assertThat(SegmentSizeThresholds.DEFAULT.withMemoryLimit(bytes, 1).maxEvents())
                .isEqualTo(1_000);
        assertThat(SegmentSizeThresholds.DEFAULT.withMemoryLimit(bytes, 100).maxEvents())
                .isEqualTo(10);
        assertThat(SegmentSizeThresholds.DEFAULT.withMemoryLimit(1, 100).maxEvents()).isEqualTo(1);
    }

    @Test
    void segment_rollsAtTheEventLimitOfItsIndexParts() throws IOException {
        StoreOptions options =
                StoreOptions.defaults()
                        .withPartitioning(2, 1)
                        .withIndexBytes(10L * INDEXES * BYTES_PER_EVENT);
        try (TestStore disk = new TestStore(options)) {
            for (int i = 0; i < 600; i++) {
                disk.append(i % 2, "event " + i);
            }
            int segments = disk.bucket().status().segments();
            assertThat(segments).isBetween(3, 6);
            for (int segment = 0; segment < segments; segment++) {
                assertThat(disk.entries(segment))
                        .isBetween(1, 10 * SegmentSizeThresholds.DEFAULT.maxParts());
            }
            disk.restart();
            assertThat(disk.payloads(0)).hasSize(300);
            assertThat(disk.payloads(1)).hasSize(300);
        }
    }
}
