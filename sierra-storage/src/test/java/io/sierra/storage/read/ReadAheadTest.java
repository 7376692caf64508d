package io.sierra.storage.read;

import static org.assertj.core.api.Assertions.assertThat;

import io.sierra.protocol.event.NewEvent;
import io.sierra.protocol.id.EventId;
import io.sierra.protocol.id.PartitionKey;
import io.sierra.protocol.id.StreamId;
import io.sierra.storage.index.FrameLocation;
import io.sierra.storage.io.DiskFaultInjector.Operation;
import io.sierra.storage.testing.StoredEvent;
import io.sierra.storage.testing.TestEventFactory;
import io.sierra.storage.testing.TestStore;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Tests that read-ahead hints do not change the results of reads. */
final class ReadAheadTest {
    private static final PrefetchedLookup NOTHING_THERE =
            new PrefetchedLookup(true, -1, FrameLocation.NONE, false, false);

    private static final int PARTITIONS = 2;
    private static final int EVENTS = 40;
    private static final String PAYLOAD = "x".repeat(9_000);

    private final List<EventId> ids = new ArrayList<>();
    private TestStore disk;

    @BeforeEach
    void fill() throws IOException {
        disk = new TestStore(PARTITIONS);
        for (int i = 0; i < EVENTS; i++) {
            ids.add(disk.append(i % PARTITIONS, PAYLOAD + i).events().getFirst().id());
        }
        disk.awaitIndexes();
        assertThat(disk.bucket().status().segments()).isGreaterThan(2);
    }

    @AfterEach
    void close() throws IOException {
        disk.close();
    }

    private void announceAll(BatchReadPrefetcher ahead) {
        ids.forEach(ahead::addEventLookup);
        ahead.addEventLookup(new EventId(1, 2));
        for (int id = 0; id < PARTITIONS; id++) {
            StreamId stream = StreamId.of("stream-" + id);
            ahead.addVersionLookup(stream, TestStore.key(id));
            ahead.addStreamScan(stream, TestStore.key(id), 3);
            ahead.addPartitionScan(id, 5);
            ahead.addPartitionScan(id, EVENTS);
        }
        ahead.fetch();
    }

    private void assertAllIsThere() throws IOException {
        for (int i = 0; i < EVENTS; i++) {
            String expected = StoredEvent.digest(TestEventFactory.utf8(PAYLOAD + i));
            List<String> found = new ArrayList<>();
            disk.store()
                    .engine()
                    .reader()
                    .get(ids.get(i), event -> found.add(StoredEvent.of(event).payload()));
            assertThat(found).containsExactly(expected);
        }
        for (int id = 0; id < PARTITIONS; id++) {
            assertThat(disk.payloads(id)).hasSize(EVENTS / PARTITIONS);
        }
    }

    /** Repeats the reads, because state left by one fetch could affect the next. */
    private void assertAnnouncedReadsGiveAll(BatchReadPrefetcher ahead) throws IOException {
        for (int round = 0; round < 3; round++) {
            announceAll(ahead);
            assertAllIsThere();
        }
    }

    @Test
    void readsAfterReadAhead_returnAllEvents() throws IOException {
        assertAnnouncedReadsGiveAll(disk.store().engine().reader().newPrefetcher());
    }

    /** The addresses of a failed fetch must not be touched later, when they may be unmapped. */
    @Test
    void failedFetch_isIgnoredAndTheNextFetchWorks() throws IOException {
        disk.restart();
        BatchReadPrefetcher ahead = disk.store().engine().reader().newPrefetcher();
        for (int nth = 1; nth <= 4; nth++) {
            disk.faults().failOnce(Operation.OPEN, nth);
            announceAll(ahead);
        }
        disk.faults().heal();
        assertAnnouncedReadsGiveAll(ahead);
    }

    private List<String> get(EventId id, PrefetchedLookup hint) throws IOException {
        List<String> payloads = new ArrayList<>();
        disk.store()
                .engine()
                .reader()
                .get(id, hint, event -> payloads.add(StoredEvent.of(event).payload()));
        return payloads;
    }

    private long watermark(int partitionId) {
        return disk.store().engine().reader().watermark(partitionId);
    }

    private long version(int partitionId, long watermark, PrefetchedLookup hint)
            throws IOException {
        StreamId stream = StreamId.of("stream-" + partitionId);
        PartitionKey key = TestStore.key(partitionId);
        return disk.store().engine().reader().streamVersion(stream, key, watermark, hint);
    }

    @Test
    void hints_locateExistingEventsAndReportMissingEvents() throws IOException {
        EventId unknown = new EventId(1, 2);
        BatchReadPrefetcher ahead = disk.store().engine().reader().newPrefetcher();
        for (int i = 0; i < 3; i++) {
            ahead.addEventLookup(
                    ids.get(i)); // repeated, to show that hints come from the last fetch
            ahead.fetch();
        }
        ahead.addEventLookup(ids.get(7));
        ahead.addVersionLookup(StreamId.of("stream-1"), TestStore.key(1));
        ahead.addEventLookup(unknown);
        ahead.addVersionLookup(StreamId.of("unknown"), TestStore.key(1));
        ahead.fetch();

        assertThat(ahead.lookupResult(0).known()).isTrue();
        assertThat(get(ids.get(7), ahead.lookupResult(0)))
                .containsExactly(StoredEvent.digest(TestEventFactory.utf8(PAYLOAD + 7)));
        assertThat(version(1, watermark(1), ahead.lookupResult(1)))
                .isEqualTo(EVENTS / PARTITIONS - 1);
        assertThat(ahead.lookupResult(2)).isEqualTo(NOTHING_THERE);
        assertThat(get(unknown, ahead.lookupResult(2))).isEmpty();
        assertThat(ahead.lookupResult(3)).isEqualTo(NOTHING_THERE);
        assertThat(ahead.lookupResult(4))
                .as("no read was requested")
                .isEqualTo(PrefetchedLookup.NONE);
    }

    /** A hint may be newer than an early watermark, or older than the current watermark. */
    @Test
    void readsWithStaleHints_matchReadsWithoutHints() throws IOException {
        long early = watermark(0);
        disk.append(0, PAYLOAD);
        long late = watermark(0);
        BatchReadPrefetcher ahead = disk.store().engine().reader().newPrefetcher();
        ahead.addVersionLookup(StreamId.of("stream-0"), TestStore.key(0));
        ahead.addEventLookup(ids.get(3));
        ahead.fetch();
        for (int i = 0; i < EVENTS; i++) {
            disk.append(0, PAYLOAD); // into newly created segments
        }
        disk.awaitIndexes();
        for (long watermark : List.of(early, late)) {
            assertThat(version(0, watermark, ahead.lookupResult(0))).isEqualTo(watermark - 1);
            assertThat(version(0, watermark, PrefetchedLookup.NONE)).isEqualTo(watermark - 1);
        }
        assertThat(get(ids.get(3), ahead.lookupResult(1))).hasSize(1);
    }

    /** The index knows the stream's key, so no frame is read unless the watermark is older. */
    @Test
    void streamVersionWithDefaultKey_usesTheIndexAndTheWatermark() throws IOException {
        StreamId stream = StreamId.of("of-its-own");
        PartitionKey key = stream.defaultPartitionKey();
        int partitionId = disk.store().partitioning().partitionOf(key);
        disk.append(key, List.of(event(stream)));
        long early = watermark(partitionId);
        disk.append(key, List.of(event(stream), event(stream)));
        long late = watermark(partitionId);
        for (int i = 0; i < EVENTS; i++) {
            disk.append(1 - partitionId, PAYLOAD); // until the stream's segment is sealed
        }
        disk.restart();
        disk.awaitIndexes();

        disk.faults().failAt(Operation.OPEN, "data.evts");
        assertThat(version(stream, key, late)).isEqualTo(2);
        assertThat(version(stream, new PartitionKey(1, key.leastSignificantBits()), late))
                .as("of a stream with another key")
                .isEqualTo(-1);
        disk.faults().heal();
        assertThat(version(stream, key, early)).isZero();
    }

    private static NewEvent event(StreamId stream) {
        return TestEventFactory.event(stream.toString(), PAYLOAD);
    }

    private long version(StreamId stream, PartitionKey key, long watermark) throws IOException {
        return disk.store().engine().reader().streamVersion(stream, key, watermark);
    }

    @Test
    void hintForAnotherEvent_isIgnored() throws IOException {
        BatchReadPrefetcher ahead = disk.store().engine().reader().newPrefetcher();
        ahead.addEventLookup(ids.get(3));
        ahead.fetch();
        assertThat(get(ids.get(4), ahead.lookupResult(0)))
                .containsExactly(StoredEvent.digest(TestEventFactory.utf8(PAYLOAD + 4)));
    }

    @Test
    void readAheadOfAnOfflinePartition_isHarmless() throws IOException {
        disk.bucket().failPartition(0, "broken by a test");
        announceAll(disk.store().engine().reader().newPrefetcher());
        assertThat(disk.payloads(1)).hasSize(EVENTS / PARTITIONS);
    }

    @Test
    void readAheadOnAClosedStore_isHarmless() throws IOException {
        BatchReadPrefetcher ahead = disk.store().engine().reader().newPrefetcher();
        disk.shutDown();
        announceAll(ahead);
        disk.start();
    }
}
