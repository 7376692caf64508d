package io.sierra.storage.read;

import static io.sierra.storage.testing.TestStore.key;
import static org.assertj.core.api.Assertions.assertThat;

import io.sierra.protocol.event.NewEvent;
import io.sierra.protocol.id.Partitioning;
import io.sierra.protocol.id.StreamId;
import io.sierra.protocol.reply.AppendResult;
import io.sierra.protocol.reply.Failure;
import io.sierra.storage.EventStore;
import io.sierra.storage.StoreOptions;
import io.sierra.storage.bucket.BucketStore;
import io.sierra.storage.io.Device;
import io.sierra.storage.io.FileDevice;
import io.sierra.storage.io.MemoryDevice;
import io.sierra.storage.testing.StoredEvent;
import io.sierra.storage.testing.TestEventFactory;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.random.RandomGenerator;
import java.util.random.RandomGeneratorFactory;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests readers against a writer that rolls segments constantly, with a tiny mapping cache. */
final class ConcurrentReadsTest {
    private static final int PARTITIONS = 2;
    private static final int STREAMS = 3;
    private static final int EVENTS = 1_500;
    private static final StoreOptions OPTIONS =
            new StoreOptions(
                    new Partitioning(PARTITIONS, 1),
                    StoreOptions.MIN_SEGMENT_BYTES,
                    0,
                    Long.MAX_VALUE,
                    1,
                    Long.MAX_VALUE,
                    StoreOptions.defaults().eraseDelayMillis());

    private volatile boolean writing = true;

    @ParameterizedTest(name = "-Dsierra.seed={0}, disk in memory")
    @ValueSource(longs = {1, 2})
    void readers_inMemory_seeExactlyTheEventsBelowTheWatermark(long seed) throws Exception {
        run(new MemoryDevice(), seed);
    }

    @ParameterizedTest(name = "-Dsierra.seed={0}, real disk")
    @ValueSource(longs = {3})
    void readers_onRealFiles_seeExactlyTheEventsBelowTheWatermark(
            long seed, @TempDir Path directory) throws Exception {
        run(FileDevice.open(directory), seed);
    }

    private void run(Device device, long seed) throws Exception {
        try (EventStore store = EventStore.open(device, OPTIONS)) {
            List<Future<?>> threads = new ArrayList<>();
            try (ExecutorService executor = Executors.newCachedThreadPool()) {
                for (int reader = 0; reader < 3; reader++) {
                    RandomGenerator random = random(seed + 100 + reader);
                    threads.add(
                            executor.submit(() -> {
                                readAll(store, random);
                                return null;
                            }));
                }
                try {
                    write(store.engine().bucket(0), random(seed));
                } finally {
                    writing = false;
                }
            }
            for (Future<?> thread : threads) {
                thread.get();
            }
            assertThat(store.engine().bucket(0).status().segments()).isGreaterThan(5);
            assertThat(store.engine().reader().watermark(0)).isEqualTo(EVENTS);
        }
    }

    private static RandomGenerator random(long seed) {
        return RandomGeneratorFactory.of("L64X128MixRandom").create(seed);
    }

    /** Event n of a partition is version n / STREAMS of stream n mod STREAMS, with id n. */
    private static NewEvent event(int partitionId, long sequence) {
        return TestEventFactory.event(
                "stream-" + sequence % STREAMS,
                TestEventFactory.id(partitionId << 20 | sequence),
                "%d/%d/%s".formatted(partitionId, sequence, "x".repeat((int) (sequence % 1_000))));
    }

    private static void write(BucketStore bucket, RandomGenerator random) throws IOException {
        long[] next = new long[PARTITIONS];
        while (next[0] < EVENTS || next[1] < EVENTS) {
            for (int appends = random.nextInt(1, 10); appends > 0; appends--) {
                int partitionId = random.nextInt(PARTITIONS);
                List<NewEvent> events = new ArrayList<>();
                long end = Math.min(next[partitionId] + random.nextInt(1, 4), EVENTS);
                for (long sequence = next[partitionId]; sequence < end; sequence++) {
                    events.add(event(partitionId, sequence));
                }
                if (!events.isEmpty() && append(bucket, partitionId, events)) {
                    next[partitionId] = end;
                }
            }
            bucket.write();
            bucket.sync();
            bucket.drainStagedLogEnds(bucket::commit);
            bucket.endBatch();
        }
    }

    /** Returns false if the append was rejected because indexes are waiting to be written. */
    private static boolean append(BucketStore bucket, int partitionId, List<NewEvent> events) {
        AppendResult result = bucket.stageAppend(key(partitionId), events, 1, 0);
        if (result instanceof AppendResult.Refused(Failure failure)) {
            assertThat(failure).isInstanceOf(Failure.MailboxFull.class);
            return false;
        }
        return true;
    }

    private void readAll(EventStore store, RandomGenerator random) throws IOException {
        long[] seen = new long[PARTITIONS];
        boolean last;
        do {
            last = !writing;
            int partitionId = random.nextInt(PARTITIONS);
            long watermark = store.engine().reader().watermark(partitionId);
            assertThat(watermark).isGreaterThanOrEqualTo(seen[partitionId]);
            seen[partitionId] = watermark;
            switch (random.nextInt(3)) {
                case 0 -> scanPartition(store.engine().reader(), partitionId, watermark, random);
                case 1 -> scanStream(store.engine().reader(), partitionId, watermark, random);
                default -> get(store.engine().reader(), partitionId, watermark, random);
            }
        } while (!last);
    }

    private static void scanPartition(
            EventReader reader, int partitionId, long watermark, RandomGenerator random)
            throws IOException {
        long first = random.nextLong(watermark + 1);
        List<StoredEvent> found = new ArrayList<>();
        boolean more =
                reader.scanPartition(
                        partitionId,
                        first,
                        Long.MAX_VALUE,
                        Long.MAX_VALUE,
                        watermark,
                        event -> found.add(StoredEvent.of(event)));
        assertThat(more).isFalse();
        assertThat(found).hasSize((int) (watermark - first));
        for (StoredEvent event : found) {
            check(event, partitionId, first++);
        }
    }

    private static void scanStream(
            EventReader reader, int partitionId, long watermark, RandomGenerator random)
            throws IOException {
        int stream = random.nextInt(STREAMS);
        StreamId streamId = StreamId.of("stream-" + stream);
        long versions = (watermark - stream + STREAMS - 1) / STREAMS;
        long first = random.nextLong(Math.max(versions, 0) + 1);
        List<StoredEvent> found = new ArrayList<>();
        boolean more =
                reader.scanStream(
                        streamId,
                        key(partitionId),
                        first,
                        Long.MAX_VALUE,
                        Long.MAX_VALUE,
                        watermark,
                        event -> found.add(StoredEvent.of(event)));
        assertThat(more).isFalse();
        assertThat(found)
                .as("versions below %d", watermark)
                .hasSize((int) Math.max(0, versions - first));
        for (StoredEvent event : found) {
            check(event, partitionId, first++ * STREAMS + stream);
        }
        assertThat(reader.streamVersion(streamId, key(partitionId), watermark))
                .isEqualTo(versions - 1);
    }

    private static void get(
            EventReader reader, int partitionId, long watermark, RandomGenerator random)
            throws IOException {
        long sequence = random.nextLong(watermark + 2);
        List<StoredEvent> found = new ArrayList<>();
        boolean exists =
                reader.get(
                        TestEventFactory.id(partitionId << 20 | sequence),
                        event -> found.add(StoredEvent.of(event)));
        if (sequence < watermark) {
            assertThat(exists).isTrue();
        }
        for (StoredEvent event : found) {
            check(event, partitionId, sequence);
            assertThat(reader.watermark(partitionId)).isGreaterThan(sequence);
        }
    }

    private static void check(StoredEvent event, int partitionId, long sequence) {
        assertThat(event.partitionSequence()).isEqualTo(sequence);
        assertThat(event.partitionId()).isEqualTo(partitionId);
        assertThat(event.streamVersion()).isEqualTo(sequence / STREAMS);
        assertThat(event.hasContentOf(event(partitionId, sequence))).isTrue();
    }
}
