package io.sierra.storage.stats;

import static org.assertj.core.api.Assertions.assertThat;

import io.sierra.storage.check.StoreFiles;
import io.sierra.storage.testing.TestEventFactory;
import io.sierra.storage.testing.TestStore;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Tests progress reporting. The tests of the {@code stats} command cover the statistics. */
final class StatsReaderTest {
    private static final int STREAMS = 5_000;

    @Test
    void read_ofASingleBucket_reportsIncrementalProgress() throws IOException {
        try (TestStore disk = new TestStore(1)) {
            for (int stream = 0; stream < STREAMS; stream++) {
                disk.append(
                        TestStore.key(0), List.of(TestEventFactory.event("stream-" + stream, "")));
            }
            disk.awaitIndexes();
            disk.shutDown();
            StoreFiles files = StoreFiles.open(disk.disk());
            List<Long> read = new ArrayList<>();
            long planned = StatsReader.plannedBytes(files);
            StoreStats stats = StatsReader.read(files, 1, read::add);

            assertThat(stats.buckets().getFirst().streams()).isEqualTo(STREAMS);
            assertThat(read).hasSizeGreaterThan(4).allMatch(bytes -> bytes < planned / 2);
            assertThat(read.stream().mapToLong(bytes -> bytes).sum())
                    .as("the end of the open segment is looked at twice")
                    .isBetween(planned, planned * 3 / 2);
        }
    }
}
