package io.sierra.storage.bucket;

import static org.assertj.core.api.Assertions.assertThat;

import io.sierra.storage.EventStore;
import io.sierra.storage.check.StoreFiles;
import io.sierra.storage.io.FaultyDevice;
import io.sierra.storage.io.MemoryDevice;
import io.sierra.storage.testing.CheckFindingRecorder;
import io.sierra.storage.testing.IndexCorrupter;
import io.sierra.storage.testing.TestStore;
import io.sierra.testing.IntegrationTest;
import io.sierra.testing.SystemTest;
import io.sierra.testing.TestScale;
import java.io.IOException;
import java.util.List;
import java.util.Random;
import java.util.stream.LongStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests offline index rebuilds, including interrupted rebuilds. */
@IntegrationTest
final class ReindexTest {
    private static final int SEGMENTS = 9;
    private static final int PARTITIONS = 2;

    private TestStore disk;
    private List<List<String>> before = List.of();

    @BeforeEach
    void fillSegments() throws IOException {
        disk = new TestStore(PARTITIONS);
        while (disk.bucket().status().segments() < SEGMENTS) {
            disk.append(disk.bucket().status().segments() % PARTITIONS, "x".repeat(30_000));
            disk.awaitMerges();
        }
        before = payloads();
        disk.shutDown();
    }

    @AfterEach
    void close() throws IOException {
        disk.close();
    }

    static LongStream seeds() {
        String seed = System.getProperty("sierra.seed");
        return seed == null ? new Random().longs(10) : LongStream.of(Long.parseLong(seed));
    }

    private List<List<String>> payloads() throws IOException {
        return List.of(disk.payloads(0), disk.payloads(1));
    }

    @ParameterizedTest(name = "-Dsierra.seed={0}")
    @MethodSource("seeds")
    @SystemTest
    void reindex_repairsCorruptIndexes(long seed) throws IOException {
        List<String> changes = new IndexCorrupter(new Random(seed)).corrupt(disk.disk(), 1);

        assertThat(TestStore.reindex(disk.disk())).isEmpty();
        assertThat(CheckFindingRecorder.ofVerify(disk.disk()).findings).as("%s", changes).isEmpty();
        disk.start();
        assertThat(disk.bucket().status().index().rebuilds()).isZero();
        assertThat(payloads()).isEqualTo(before);
    }

    /** A server can open what a power loss leaves, and a second reindex completes the work. */
    @ParameterizedTest(name = "all unsynced data is lost: {0}")
    @ValueSource(booleans = {true, false})
    @SystemTest
    void reindexInterruptedAtAnyStep_leavesAStoreThatOpens(boolean losing) throws IOException {
        MemoryDevice whole = disk.disk().crashKeepingAllUnsynced();
        boolean interrupted = true;
        int interruptions = 0;
        for (int operations = 0; interrupted; operations += TestScale.sampled(21, 3)) {
            MemoryDevice attempt = whole.crashKeepingAllUnsynced();
            FaultyDevice faulty = new FaultyDevice(attempt);
            faulty.faults().crashAfter(operations);
            try {
                TestStore.reindex(faulty);
                interrupted = false;
            } catch (IOException e) {
                assertThat(e).hasStackTraceContaining("crashed as told");
                interruptions++;
            }
            MemoryDevice left =
                    losing ? attempt.crashLosingAllUnsynced() : attempt.crashKeepingAllUnsynced();
            try (EventStore store = EventStore.open(left.copy(), disk.options())) {
                assertThat(store.engine().bucket(0).corruptionOf(0)).isNull();
                assertThat(store.engine().bucket(0).status().index().rebuilds()).isZero();
            }
            assertThat(TestStore.reindex(left)).isEmpty();
            assertThat(CheckFindingRecorder.ofVerify(left).findings).isEmpty();
        }
        assertThat(interruptions).isGreaterThan(10);
    }

    @Test
    void reindex_recordsLostEventsUntilTheyAreRestored() throws IOException {
        long offset = disk.entry(3, 1).start();
        int partition = disk.entry(3, 1).partitionId();
        disk.flip(3, offset + 200);

        assertThat(TestStore.reindex(disk.disk())).containsOnlyKeys(partition);
        assertThat(StoreFiles.open(disk.disk()).corruptionByPartition(0))
                .containsOnlyKeys(partition);
        disk.start();
        disk.assertOffline(partition);
        disk.shutDown();

        disk.flip(3, offset + 200);
        assertThat(TestStore.reindex(disk.disk())).isEmpty();
        assertThat(StoreFiles.open(disk.disk()).corruptionByPartition(0)).isEmpty();
        disk.start();
        assertThat(payloads()).isEqualTo(before);
    }
}
