package io.sierra.storage.index;

import static org.assertj.core.api.Assertions.assertThat;

import io.sierra.storage.index.IndexInputSink.Event;
import io.sierra.storage.io.MappingCache;
import io.sierra.storage.io.MemoryDevice;
import io.sierra.testing.RandomTestSeeds;
import io.sierra.testing.SystemTest;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.stream.LongStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** The recent stream filter must save per-table filter probes, and never hide a stream. */
class RecentStreamFilterTest {
    private static final int STREAMS_EACH = 20;

    /** Gives two filter halves with a capacity of 170 streams each. */
    private static final int FILTER_BYTES = 682;

    private final MemoryDevice device = new MemoryDevice();
    private final ManualExecutor background = new ManualExecutor();
    private final List<List<Event>> segments = new ArrayList<>();
    private final MappingCache mappings = new MappingCache(device, 1_000);
    private BucketIndex index;

    @BeforeEach
    void open() throws IOException {
        open(/* fanOut= */ 64);
    }

    @AfterEach
    void close() {
        index.close();
        mappings.close();
    }

    private void open(int fanOut) throws IOException {
        IndexOptions options =
                new IndexOptions(
                        background,
                        background,
                        background,
                        background,
                        background,
                        fanOut,
                        0,
                        1,
                        1,
                        FILTER_BYTES,
                        64);
        SegmentEventSource frames =
                (segment, sink) -> {
                    segments.get(segment).forEach(sink::accept);
                    return 0;
                };
        index =
                BucketIndex.open(
                        device, mappings, "buckets/00000", segments.size(), frames, options);
    }

    private static long keyOf(long stream) {
        return IndexHash.mix(stream + 1);
    }

    private void addSegment() {
        OpenIndex open = index.beginSegment(segments.size());
        List<Event> events = new ArrayList<>();
        for (int i = 0; i < STREAMS_EACH; i++) {
            long n = (long) segments.size() * STREAMS_EACH + i;
            events.add(new Event(0, n, keyOf(n), n, 0, true, 1, n, 64 + 8L * i));
        }
        events.forEach(open::accept);
        segments.add(events);
        index.seal(open, 0);
    }

    @ParameterizedTest
    @MethodSource("seeds")
    @SystemTest
    void existingStream_isFoundAcrossRestartsMergesAndRebuilds(long seed) throws IOException {
        Random random = new Random(seed);
        int fanOut = 2 + random.nextInt(15);
        index.close();
        open(fanOut);
        for (int step = 0; step < 150; step++) {
            addSegment();
            background.runAll(random.nextInt(6));
            switch (random.nextInt(12)) {
                case 0 -> {
                    index.close();
                    open(fanOut);
                }
                case 1 -> {
                    int segment = random.nextInt(segments.size());
                    index.rebuild(segment, segment);
                }
                default -> {}
            }
            checkAll();
        }
    }

    static LongStream seeds() {
        return RandomTestSeeds.from(1, 1, 4);
    }

    /** Looks up every stream, singly and in prefetch batches mixed with absent streams. */
    private void checkAll() throws IOException {
        IndexPrefetchBatch wanted = new IndexPrefetchBatch(2 * STREAMS_EACH);
        for (List<Event> segment : segments) {
            wanted.clear();
            for (Event event : segment) {
                assertThat(index.lastStreamVersion(event.streamKeyHigh(), event.streamKeyLow()))
                        .isZero();
                wanted.addLastVersionLookup(event.streamKeyHigh(), event.streamKeyLow());
                wanted.addLastVersionLookup(keyOf(-2 - event.streamKeyLow()), 0);
            }
            index.prefetch(wanted);
            for (int n = 0; n < wanted.count(); n++) {
                assertThat(wanted.foundVersionOrSequence(n)).isEqualTo(n % 2 == 0 ? 0 : -1);
            }
        }
    }

    @Test
    void lookupOfNewStream_skipsNewestTables_alsoAfterRestart() throws IOException {
        for (int i = 0; i < 12; i++) addSegment();
        background.runAll(100);
        assertThat(probesForNewStream()).isLessThan(0.5);

        index.close();
        open();
        addSegment();
        background.runAll(100);
        assertThat(probesForNewStream())
                .as("one half covers 8 of the 12 tables")
                .isBetween(4.0, 4.5);
    }

    private double probesForNewStream() throws IOException {
        IndexLookupCounters cost = index.lookups().count();
        for (int i = 0; i < 1_000; i++) {
            assertThat(index.lastStreamVersion(keyOf(-2 - i), 0)).isEqualTo(-1);
        }
        return cost.filterProbes() / 1_000.0;
    }
}
