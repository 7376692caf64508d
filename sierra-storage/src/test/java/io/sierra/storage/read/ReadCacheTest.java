package io.sierra.storage.read;

import static io.sierra.storage.testing.DeletionFixture.KEY;
import static org.assertj.core.api.Assertions.assertThat;

import io.sierra.protocol.event.NewEvent;
import io.sierra.protocol.id.EventId;
import io.sierra.protocol.id.PartitionKey;
import io.sierra.protocol.id.StreamId;
import io.sierra.storage.EventStore;
import io.sierra.storage.StoreOptions;
import io.sierra.storage.io.MemoryDevice;
import io.sierra.storage.testing.DeletionFixture;
import io.sierra.storage.testing.StoredEvent;
import io.sierra.testing.RandomTestSeeds;
import io.sierra.testing.ScaledTest;
import io.sierra.testing.TestScale;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.stream.LongStream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** Tests that the read cache gives the same answers as the files. */
final class ReadCacheTest {
    private static final String NAME = DeletionFixture.TRIMMED;
    private static final StreamId STREAM = StreamId.of(NAME);
    private static final ScanRange ALL = new ScanRange(0, Long.MAX_VALUE, /* isBackwards= */ false);

    private final DeletionFixture disk = new DeletionFixture(new MemoryDevice());
    private final EventReader files = disk.store.engine().reader();
    private int hits;

    private interface Query {
        Object run(EventReader reader) throws IOException;
    }

    ReadCacheTest() throws IOException {}

    @AfterEach
    void close() throws IOException {
        disk.close();
    }

    private static Query scan(
            StreamId stream, PartitionKey key, ScanRange range, long count, long watermark) {
        return reader -> {
            List<Object> page = new ArrayList<>();
            page.add(
                    reader.scanStream(
                            stream, key, range, count, watermark, e -> page.add(copyOf(e))));
            return page;
        };
    }

    private static Query get(EventId id) {
        return reader -> {
            List<Object> found = new ArrayList<>();
            found.add(reader.get(id, event -> found.add(copyOf(event))));
            return found;
        };
    }

    private static Object copyOf(EventView event) {
        return List.of(
                StoredEvent.of(event),
                event.timestampNanos(),
                event.transactionIdMostSignificantBits(),
                event.transactionIdLeastSignificantBits(),
                event.isErased());
    }

    /** Runs a query on the files, and on the cache if that can answer; returns true if it can. */
    private boolean compare(@Nullable EventReader cached, Query query) throws IOException {
        Object expected = query.run(files);
        try {
            if (cached != null) {
                assertThat(query.run(cached)).isEqualTo(expected);
                hits++;
            }
            return cached != null;
        } catch (WouldBlockException _) {
            return false;
        }
    }

    private boolean load(long watermark) throws IOException {
        return compare(
                files.cachedReader(STREAM, KEY, watermark),
                scan(STREAM, KEY, ALL, 1_000, watermark));
    }

    private List<Boolean> loadThreeTimes() throws IOException {
        return List.of(load(disk.end()), load(disk.end()), load(disk.end()));
    }

    @Test
    void yieldsItsHeapAndMissesNoAppendMeanwhile() throws IOException {
        disk.fill(3);
        assertThat(loadThreeTimes()).endsWith(true);

        disk.store.engine().readCacheBudget().adjustReservedBytes(1L << 50);
        assertThat(loadThreeTimes()).containsOnly(false);
        disk.append(NAME);
        disk.store.engine().readCacheBudget().adjustReservedBytes(-(1L << 50));

        assertThat(loadThreeTimes()).containsExactly(false, false, true);
    }

    @Test
    void cachesAStreamOnItsSecondReadAndKeepsItThroughAppends() throws IOException {
        disk.fill(3);
        assertThat(loadThreeTimes()).containsExactly(false, false, true);

        long before = disk.end();
        disk.append(NAME, DeletionFixture.KEPT, NAME);

        assertThat(load(disk.end())).isTrue();
        assertThat(load(before)).isTrue();
    }

    @Test
    void dropsAStreamThatIsWrittenTwiceWithoutARead() throws IOException {
        disk.fill(1);
        assertThat(loadThreeTimes()).endsWith(true);

        disk.append(NAME);
        disk.append(NAME);

        assertThat(loadThreeTimes()).containsExactly(false, true, true);
    }

    @Test
    void doesNotCacheWhatAReadBelowATrimStillSees() throws IOException {
        disk.fill(3);
        long before = disk.end();
        assertThat(loadThreeTimes()).endsWith(true);
        disk.trim(NAME, 2);

        assertThat(load(before)).isFalse();
        assertThat(load(disk.end())).isFalse();
    }

    @Test
    void doesNotStoreACopyIfTheStreamChangesDuringTheRead() throws IOException {
        disk.fill(3);
        assertThat(load(disk.end())).isFalse();
        assertThat(files.cachedReader(STREAM, KEY, disk.end())).isNull();
        EventVisitor erasing =
                event -> {
                    try {
                        if (event.streamVersion() == 1) {
                            disk.erase(NAME, 0);
                        }
                        return true;
                    } catch (IOException e) {
                        throw new UncheckedIOException(e);
                    }
                };

        var _ = files.scanStream(STREAM, KEY, ALL, 1_000, disk.end(), erasing);

        assertThat(files.cachedReader(STREAM, KEY, disk.end())).isNull();
    }

    @Test
    void doesNotStoreAnEventThatWasErasedAndCompactedDuringItsLookup() throws IOException {
        disk.fill(3);
        EventId id = disk.events().getFirst().id();
        EventVisitor stalling =
                event -> {
                    try {
                        disk.erase(NAME, 0);
                        disk.compactAll();
                    } catch (IOException e) {
                        throw new UncheckedIOException(e);
                    }
                    assertThat(files.cachedReader(id)).isNull();
                    assertThat(files.cachedReader(id)).isNull(); // asks for a fill
                    return true;
                };

        assertThat(files.get(id, stalling)).isTrue();

        assertThat(compare(files.cachedReader(id), get(id))).isFalse();
    }

    @Test
    void keepsOtherStreamsIfAStreamIsLargerThanTheCache() throws IOException {
        disk.store.engine().setReadCacheBytes(16 << 10);
        disk.fill(3);
        assertThat(loadThreeTimes()).endsWith(true);
        for (int i = 0; i < 200; i++) {
            disk.append(DeletionFixture.KEPT);
        }

        StreamId large = StreamId.of(DeletionFixture.KEPT);
        for (int i = 0; i < 3; i++) {
            long end = disk.end();
            compare(files.cachedReader(large, KEY, end), scan(large, KEY, ALL, 1_000, end));
        }

        assertThat(load(disk.end())).isTrue();
    }

    @ParameterizedTest
    @MethodSource("seeds")
    @ScaledTest
    void agreesWithTheFilesThroughTrimsErasuresAndCompaction(long seed) throws IOException {
        Random random = new Random(seed);
        List<EventId> ids = new ArrayList<>();
        for (int step = 0; step < 200; step++) {
            String name = DeletionFixture.STREAMS.get(random.nextInt(5));
            change(name, random);
            disk.events().stream().skip(random.nextInt(5)).limit(1).forEach(e -> ids.add(e.id()));
            for (int read = 0; read < 60; read++) {
                readAtRandom(random, ids);
            }
        }
        assertThat(hits).isGreaterThan(2_000);
    }

    static LongStream seeds() {
        return RandomTestSeeds.from(1, 1, 3);
    }

    private void change(String name, Random random) throws IOException {
        List<Long> versions = disk.versions(name);
        int choice = versions.isEmpty() ? -1 : random.nextInt(24);
        switch (choice) {
            case 0, 1 -> disk.trim(name, versions.get(random.nextInt(versions.size())) + 1);
            case 2 -> disk.trimAll(name);
            case 3 -> disk.erase(name, versions.getFirst());
            case 4 -> disk.expire(name.substring(0, 2));
            case 5 -> disk.runDueCompaction();
            case 6, 7, 8 -> disk.append(name, DeletionFixture.KEPT, name);
            default -> disk.append(name);
        }
    }

    private void readAtRandom(Random random, List<EventId> ids) throws IOException {
        StreamId stream = StreamId.of(DeletionFixture.STREAMS.get(random.nextInt(5)));
        PartitionKey key = random.nextInt(30) == 0 ? stream.defaultPartitionKey() : KEY;
        long end = Math.max(0, disk.end() - (random.nextInt(4) == 0 ? random.nextInt(5) : 0));
        long first = random.nextBoolean() ? 0 : random.nextInt(40);
        long last = random.nextInt(4) == 0 ? random.nextInt(40) : Long.MAX_VALUE;
        int count = random.nextInt(4) == 0 ? random.nextInt(5) : 1_000;
        EventReader cached = files.cachedReader(stream, key, end);
        switch (random.nextInt(6)) {
            case 0 -> compare(cached, reader -> reader.streamVersion(stream, key, end));
            case 1 -> compare(cached, reader -> reader.generationStartVersion(stream, key, end));
            case 2 -> {
                if (!ids.isEmpty()) {
                    EventId id = ids.get(Math.max(0, ids.size() - 1 - random.nextInt(3)));
                    compare(files.cachedReader(id), get(id));
                }
            }
            default ->
                    compare(
                            cached,
                            scan(stream, key, new ScanRange(first, last, false), count, end));
        }
    }

    @Test
    @ScaledTest
    void neverMissesAnEventThatIsCommittedDuringAFill() throws IOException {
        StoreOptions options = StoreOptions.defaults().withPartitioning(1, 1);
        try (EventStore store = EventStore.open(new MemoryDevice(), options)) {
            EventReader reader = store.engine().reader();
            CompletableFuture<?> writer =
                    CompletableFuture.runAsync(() -> {
                        for (int i = 0; i < TestScale.choose(600, 3_000); i++) {
                            store.append(NewEvent.of("s" + i / 3, "E", "x"));
                        }
                    });
            do {
                long end = reader.watermark(0);
                StreamId stream = StreamId.of("s" + (end - 1) / 3);
                PartitionKey key = stream.defaultPartitionKey();
                EventReader cached = reader.cachedReader(stream, key, end);
                Query query = scan(stream, key, ALL, 10, end);
                Object expected = query.run(reader);
                if (cached != null) {
                    assertThat(query.run(cached)).isEqualTo(expected);
                }
            } while (!writer.isDone());
            writer.join();
        }
    }

    @Test
    void staysWithinItsCapacityAndAdmitsNewStreams() throws IOException {
        int payloadBytes = 4_000;
        int capacityBytes = 64 << 10;
        StoreOptions options = StoreOptions.defaults().withPartitioning(1, 1);
        try (EventStore store = EventStore.open(new MemoryDevice(), options)) {
            EventReader reader = store.engine().reader();
            store.engine().setReadCacheBytes(capacityBytes);
            List<StreamId> streams = new ArrayList<>();
            for (int i = 0; i < 100; i++) {
                StreamId stream = StreamId.of("s" + i);
                PartitionKey key = stream.defaultPartitionKey();
                streams.add(stream);
                store.append(NewEvent.of("s" + i, "E", new byte[payloadBytes]));
                for (int read = 0; read < 2; read++) {
                    assertThat(reader.cachedReader(stream, key, i + 1)).isNull();
                    scan(stream, key, ALL, 10, i + 1).run(reader);
                }
                assertThat(reader.cachedReader(stream, key, i + 1)).isNotNull();
            }

            assertThat(streams)
                    .filteredOn(
                            id -> reader.cachedReader(id, id.defaultPartitionKey(), 100) != null)
                    .hasSizeBetween(1, capacityBytes / payloadBytes);
        }
    }
}
