package io.sierra.storage.index;

import static org.assertj.core.api.Assertions.assertThat;

import io.sierra.storage.index.IndexInputSink.Event;
import io.sierra.storage.io.MappingCache;
import io.sierra.storage.io.MemoryDevice;
import io.sierra.testing.SystemTest;
import java.io.IOException;
import java.util.Random;
import org.junit.jupiter.api.Test;

/** Counts the filter probes and table searches of lookups in a bucket with 1,000 segments. */
@SystemTest
class IndexLookupCostTest {
    private static final int SEGMENTS = 1_000;

    /** The sum of the digits of 1,000 in base 4 (33220), since the default fan-out is 4. */
    private static final int TABLES = 3 + 3 + 2 + 2;

    private static final long HOT_STREAM = 0x5DEE_CE66_D123_4567L;

    @Test
    void lookups_probeFewFiltersAndRarelySearchTables() throws IOException {
        MemoryDevice device = new MemoryDevice();
        ManualExecutor sealing = new ManualExecutor();
        ManualExecutor merging = new ManualExecutor();
        IndexOptions options =
                TestIndexOptions.of(
                        sealing,
                        merging,
                        sealing,
                        sealing,
                        IndexOptions.DEFAULT_FAN_OUT,
                        /* quietMillis= */ 0,
                        /* firstRetryMillis= */ 1,
                        /* lastRetryMillis= */ 1);
        SegmentEventSource none =
                (segment, _) -> {
                    throw new IOException("nothing needs a rebuild, but segment " + segment);
                };
        int maxMappings = 3 * TABLES - 1;
        try (MappingCache mappings = new MappingCache(device, maxMappings);
                BucketIndex index =
                        BucketIndex.open(device, mappings, "buckets/00000", 0, none, options)) {
            for (int n = 0; n < SEGMENTS; n++) {
                OpenIndex open = index.beginSegment(n);
                open.accept(new Event(3, 2L * n, HOT_STREAM, 1, n, false, 0, n, 64));
                open.accept(new Event(3, 2L * n + 1, IndexHash.mix(n + 1), 2, 0, false, 1, n, 128));
                index.seal(open, 256);
                sealing.runAll(10);
                merging.runAll(10);
            }
            assertThat(index.status().runs() + index.status().segmentTables()).isEqualTo(TABLES);
            checkCosts(index);
            checkAnswers(index);
            // The tables' own files already exceed the cache limit, so no other mapping may remain.
            assertThat(mappings.counters().mappings()).isEqualTo(3 * TABLES);
        }
    }

    private static void checkCosts(BucketIndex index) throws IOException {
        Random random = new Random(1);
        IndexLookupCounters cost = index.lookups().count();
        for (int i = 0; i < 1_000; i++) {
            assertThat(index.findEvent(0, random.nextLong(), _ -> false)).isFalse();
            assertThat(index.lastStreamVersion(random.nextLong(), 0)).isEqualTo(-1);
        }
        // Absent keys cause a search only on a false positive. The stream filter covers the four
        // newest tables and the id filter three, which are probed only on their false positives.
        assertThat(cost.filterProbes())
                .isBetween(1_000L * (2 * TABLES - 7), 1_000L * (2 * TABLES - 7) + 200);
        assertThat(cost.searches()).isLessThan(100);

        cost = index.lookups().count();
        assertThat(index.lastStreamVersion(HOT_STREAM, 1)).isEqualTo(SEGMENTS - 1);
        assertThat(index.lastSequence(3)).isEqualTo(2 * SEGMENTS - 1);
        assertThat(cost.filterProbes()).isEqualTo(2);
        assertThat(cost.searches()).isEqualTo(2);

        cost = index.lookups().count();
        assertThat(index.locateStreamVersions(HOT_STREAM, 1, 0, new long[1], 1)).isEqualTo(1);
        assertThat(cost.filterProbes()).isEqualTo(TABLES);
    }

    private static void checkAnswers(BucketIndex index) throws IOException {
        long[] locations = new long[4];
        for (int n = 0; n < SEGMENTS; n += 37) {
            int segment = n;
            int events = Math.min(4, 2 * (SEGMENTS - n));
            assertThat(index.locateSequences(3, 2L * n, locations, 4)).isEqualTo(events);
            assertThat(locations[1]).isEqualTo(FrameLocation.pack(n, 128));
            int versions = Math.min(4, SEGMENTS - n);
            assertThat(index.locateStreamVersions(HOT_STREAM, 1, n, locations, 4))
                    .isEqualTo(versions);
            for (int i = 0; i < versions; i++) {
                assertThat(locations[i]).isEqualTo(FrameLocation.pack(n + i, 64));
            }
            assertThat(index.lastStreamVersion(IndexHash.mix(n + 1), 2)).isZero();
            assertThat(index.findEvent(1, n, at -> at == FrameLocation.pack(segment, 128)))
                    .isTrue();
        }
    }
}
