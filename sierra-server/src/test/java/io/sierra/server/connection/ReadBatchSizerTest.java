package io.sierra.server.connection;

import static io.sierra.server.connection.ReadBatchSizer.COLD_BATCHES;
import static io.sierra.server.connection.ReadBatchSizer.MAX_FETCH_NANOS_PER_READ;
import static io.sierra.server.connection.ReadBatchSizer.MIN_BATCH;
import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

final class ReadBatchSizerTest {
    private static final int READS = 10;
    private final ReadBatchSizer sizer = new ReadBatchSizer();

    @Test
    void fastPrefetch_keepsTheBatchSize() {
        for (int i = 0; i < 3; i++) {
            assertThat(sizer.begin(READS)).isTrue();
            sizer.onFetched(READS, READS * MAX_FETCH_NANOS_PER_READ);
        }
        assertThat(sizer.minBatch()).isEqualTo(MIN_BATCH);
    }

    @Test
    void singleRead_isNotPrefetched() {
        assertThat(sizer.begin(1)).isFalse();
        assertThat(sizer.minBatch()).isEqualTo(MIN_BATCH);
    }

    @Test
    void slowPrefetch_temporarilyShrinksBatchesAndDisablesPrefetching() {
        assertThat(sizer.begin(READS)).isTrue();
        sizer.onFetched(READS, READS * MAX_FETCH_NANOS_PER_READ + 1);
        for (int i = 0; i < COLD_BATCHES; i++) {
            assertThat(sizer.minBatch()).as("before batch %d", i).isEqualTo(1);
            assertThat(sizer.begin(READS)).as("fetch of batch %d", i).isFalse();
        }
        assertThat(sizer.minBatch()).isEqualTo(MIN_BATCH);
        assertThat(sizer.begin(READS)).isTrue();
    }
}
