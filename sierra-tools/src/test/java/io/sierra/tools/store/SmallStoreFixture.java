package io.sierra.tools.store;

import static org.assertj.core.api.Assertions.assertThat;

import io.sierra.protocol.event.NewEvent;
import io.sierra.protocol.id.PartitionKey;
import io.sierra.protocol.id.StreamId;
import io.sierra.protocol.reply.AppendResult;
import io.sierra.protocol.version.ExpectedVersion;
import io.sierra.storage.EventStore;
import io.sierra.storage.SegmentCodec;
import io.sierra.storage.StoreOptions;
import io.sierra.storage.erase.Tombstone;
import io.sierra.storage.read.ExpiryTombstoneFactory;
import io.sierra.storage.read.NewTombstone;
import io.sierra.testing.PollingSupport;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.TimeUnit;

/** A store on disk with 4 partitions, 2 buckets, small segments and 60 events in 7 streams. */
record SmallStoreFixture(Path directory) {
    static final int EVENTS = 60;

    private static final long TIMEOUT_NANOS = TimeUnit.MINUTES.toNanos(1);

    private static final StoreOptions OPTIONS =
            StoreOptions.defaults()
                    .withPartitioning(4, 2)
                    .withSegmentSizeBytes(StoreOptions.MIN_SEGMENT_BYTES);

    static SmallStoreFixture in(Path directory) throws IOException {
        SmallStoreFixture small = new SmallStoreFixture(directory);
        try (EventStore store = small.open()) {
            for (int i = 0; i < EVENTS; i++) {
                append(store, i);
            }
        }
        return small;
    }

    EventStore open() throws IOException {
        return EventStore.open(directory, OPTIONS);
    }

    /** Erases a stream and waits for compaction to remove its contents. */
    void erase(StreamId streamId) throws IOException {
        try (EventStore store = open()) {
            store.erase(streamId, 0, Long.MAX_VALUE);
        }
        awaitCompaction();
    }

    /**
     * Writes expiry tombstones for the oldest events of stream-1, for stream-2 and its snapshot,
     * and for all other streams but stream-3. Two transactions mix expired and live events.
     */
    void expire() throws IOException {
        try (EventStore store = open()) {
            PartitionKey deletedStreamKey = store.partitionKeyOf(StreamId.of("stream-2"));
            append(store, deletedStreamKey, event("stream-2~"), event("größe"));
            append(store, deletedStreamKey, event("stream-9"), event("客户"));
            for (String name : List.of("stream-1", "stream-2")) {
                StreamId stream = StreamId.of(name);
                PartitionKey key = store.partitionKeyOf(stream);
                int id = store.partitioning().partitionOf(key);
                long end = store.engine().reader().watermark(id);
                NewTombstone tombstone =
                        key.equals(deletedStreamKey)
                                ? ExpiryTombstoneFactory.createTrimAll(
                                        store.engine().reader(), id, stream, key, end, null, null)
                                : ExpiryTombstoneFactory.createTrim(
                                        store.engine().reader(),
                                        id,
                                        stream,
                                        key,
                                        end,
                                        5,
                                        null,
                                        null);
                append(
                        store,
                        Tombstone.partitionKeyOf(id),
                        Objects.requireNonNull(tombstone).event());
            }
            for (int id = 0; id < store.partitioning().partitionCount(); id++) {
                long end = store.engine().reader().watermark(id);
                if (end > 0) {
                    List<String> except = List.of("stream-1", "stream-2*", "stream-3*");
                    append(
                            store,
                            Tombstone.partitionKeyOf(id),
                            ExpiryTombstoneFactory.createPrefixExpiry(
                                    id, "stream-", except, 0, end));
                }
            }
        }
    }

    private static void append(EventStore store, PartitionKey key, NewEvent... events) {
        assertThat(store.append(key, List.of(events))).isInstanceOf(AppendResult.Appended.class);
    }

    void awaitCompaction() throws IOException {
        StoreOptions withoutDelay = OPTIONS.withEraseDelayMillis(0);
        long deadline = System.nanoTime() + TIMEOUT_NANOS;
        try (EventStore store = EventStore.open(directory, withoutDelay)) {
            while (store.eraseStatus(null).waiting() > 0) {
                assertThat(System.nanoTime()).isLessThan(deadline);
                store.eraseWhatIsDue();
                PollingSupport.pause();
            }
        }
    }

    /** Appends until all earlier events are in old segments, and compresses these segments. */
    void compress() throws IOException {
        try (EventStore store = open()) {
            for (int i = 0; i < 2 * EVENTS; i++) {
                FilledStoreFixture.append(store, event("padding-" + i));
            }
        }
        try (EventStore store = open()) {
            store.setSegmentCodec(SegmentCodec.ZSTD);
            while (store.engine().compressNextSegment()
                    || store.engine().compressionStatus().pendingSegments() > 0) {
                PollingSupport.pause();
            }
        }
    }

    static void append(EventStore store, int number) {
        FilledStoreFixture.append(store, event("stream-" + number % 7));
    }

    private static NewEvent event(String stream) {
        return new NewEvent(
                StreamId.of(stream),
                new byte[0],
                null,
                new ExpectedVersion.Any(),
                NewEvent.NOW,
                new byte[10_000],
                new byte[0]);
    }

    Path firstSegment() {
        return directory.resolve("buckets/00000/segments/0000000000/data.evts");
    }

    /** Flips a bit in the first event of the first bucket. */
    void corrupt() throws IOException {
        FilledStoreFixture.flip(firstSegment(), 5_000);
    }
}
