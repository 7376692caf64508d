package io.sierra.storage.index;

import static org.assertj.core.api.Assertions.assertThat;

import io.sierra.storage.index.IndexInputSink.Event;
import io.sierra.testing.RandomTestSeeds;
import io.sierra.testing.SystemTest;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.LongStream;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** Runs lookups during writes. Each frame offset encodes its event, so results can be checked. */
@SystemTest
class OpenIndexConcurrencyTest {
    private static final int SEGMENT = 3;
    private static final int EVENTS = 60_000;
    private static final int READERS = 3;
    private static final int PARTITIONS = 4;
    private static final int VERSION_BITS = 12;

    static LongStream seeds() {
        return RandomTestSeeds.from(1, 4);
    }

    @ParameterizedTest(name = "-Dsierra.seed={0}")
    @MethodSource("seeds")
    void concurrentReaders_seeAllPublishedAndNoPartialEntries(long seed) throws Exception {
        Workload workload = Workload.of(new Random(seed));
        OpenIndex index = new OpenIndex(SEGMENT);
        AtomicInteger published = new AtomicInteger();
        try (ExecutorService readers = Executors.newFixedThreadPool(READERS)) {
            List<Future<?>> running = new ArrayList<>();
            for (int i = 0; i < READERS; i++) {
                Random random = new Random(seed * 31 + i);
                running.add(readers.submit(() -> read(workload, index, published, random)));
            }
            try {
                for (int event = 0; event < EVENTS; event++) {
                    workload.add(index, event);
                    published.set(event + 1);
                }
            } finally {
                // Let the readers finish even if the writer fails.
                published.set(EVENTS);
            }
            for (Future<?> reader : running) reader.get();
        }
        assertThat(index.eventCount()).isEqualTo(EVENTS);
    }

    private static void read(
            Workload workload, OpenIndex index, AtomicInteger published, Random random) {
        for (int seen = 0; seen < EVENTS; ) {
            seen = published.get();
            // Mostly pick events that the writer is adding right now.
            int event =
                    random.nextInt(4) == 0 ? random.nextInt(EVENTS) : seen + random.nextInt(9) - 4;
            if (event >= 0 && event < EVENTS) workload.check(index, event, event < seen);
        }
    }

    /** The pregenerated stream and version of each event. */
    private record Workload(int[] streams, int[] versions) {

        static Workload of(Random random) {
            int[] streams = new int[EVENTS];
            int[] versions = new int[EVENTS];
            int[] next = new int[EVENTS];
            int newest = 0;
            for (int event = 0; event < EVENTS; event++) {
                boolean isNew = random.nextInt(3) > 0;
                int stream = isNew ? newest++ : random.nextInt(Math.min(newest + 1, 50));
                streams[event] = stream;
                versions[event] = next[stream]++;
            }
            return new Workload(streams, versions);
        }

        private static long keyHigh(int stream) {
            return IndexHash.mix(stream + 1);
        }

        /** Returns a frame offset that encodes the event's stream and version. */
        private long offset(int event) {
            long units = (long) streams[event] << VERSION_BITS | versions[event];
            return units * FrameLocation.ALIGNMENT_BYTES;
        }

        void add(OpenIndex index, int event) {
            int stream = streams[event];
            index.accept(
                    new Event(
                            event % PARTITIONS,
                            event / PARTITIONS,
                            keyHigh(stream),
                            stream,
                            versions[event],
                            /* hasDefaultPartitionKey= */ stream % 2 == 0,
                            stream,
                            versions[event],
                            offset(event)));
        }

        void check(OpenIndex index, int event, boolean isPublished) {
            int stream = streams[event];
            int version = versions[event];
            long expected = FrameLocation.pack(SEGMENT, offset(event));
            long last = index.streams().lastNumber(keyHigh(stream), stream);
            if (isPublished) assertEqual(Math.max(last, version), last);

            long[] location = new long[1];
            locate(index.streams(), keyHigh(stream), stream, version, location);
            if (isPublished || location[0] != FrameLocation.NONE)
                assertEqual(expected, location[0]);

            int partition = event % PARTITIONS;
            long keyHigh = IndexHash.ofPartition(partition);
            locate(index.partitions(), keyHigh, partition, event / PARTITIONS, location);
            if (isPublished || location[0] != FrameLocation.NONE)
                assertEqual(expected, location[0]);

            long hash = IndexHash.ofEvent(stream, version);
            long units = index.events().newestBelow(hash, FrameLocation.UNITS_END);
            if (isPublished || units >= 0) assertEqual(offset(event) / 8, units);
        }

        private static void locate(
                MemoryPositionIndex series,
                long keyHigh,
                long keyLow,
                long number,
                long[] location) {
            location[0] = FrameLocation.NONE;
            series.locate(keyHigh, keyLow, number, number + 1, SEGMENT, location);
        }

        private static void assertEqual(long expected, long actual) {
            if (expected != actual) assertThat(actual).isEqualTo(expected);
        }
    }
}
