package io.sierra.server.cli.store;

import static org.assertj.core.api.Assertions.assertThat;

import io.sierra.protocol.event.NewEvent;
import io.sierra.protocol.id.PartitionKey;
import io.sierra.protocol.id.StreamId;
import io.sierra.protocol.reply.AppendResult;
import io.sierra.protocol.version.ExpectedVersion;
import io.sierra.storage.EventStore;
import io.sierra.storage.StoreOptions;
import io.sierra.storage.erase.Erasure;
import io.sierra.storage.read.EraseOrder;
import io.sierra.storage.read.ExpiryOrders;
import io.sierra.testing.Polling;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.TimeUnit;

/**
 * A store on a disk with small segments: two buckets of two partitions each, and {@value #EVENTS}
 * events of 10,000 bytes in seven streams.
 */
record SmallStore(Path directory) {
    static final int EVENTS = 60;

    private static final long PATIENCE_NANOS = TimeUnit.MINUTES.toNanos(1);

    private static final StoreOptions OPTIONS =
            StoreOptions.defaults()
                    .withPartitioning(4, 2)
                    .withSegmentSizeBytes(StoreOptions.MIN_SEGMENT_BYTES);

    static SmallStore in(Path directory) throws IOException {
        SmallStore small = new SmallStore(directory);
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

    /** Erases a stream, and waits until the files do not have it any more. */
    void erase(StreamId streamId) throws IOException {
        try (EventStore store = open()) {
            store.erase(streamId, 0, Long.MAX_VALUE);
        }
        carryOutOrders();
    }

    /**
     * Orders events to expire: the oldest of stream-1, all of stream-2 with a snapshot, and all of
     * the others but stream-1 and stream-3. Two transactions have events of both kinds.
     */
    void expire() throws IOException {
        try (EventStore store = open()) {
            PartitionKey ofEnded = store.partitionKeyOf(StreamId.of("stream-2"));
            append(store, ofEnded, event("stream-2~"), event("größe"));
            append(store, ofEnded, event("stream-9"), event("客户"));
            for (String name : List.of("stream-1", "stream-2")) {
                StreamId stream = StreamId.of(name);
                PartitionKey key = store.partitionKeyOf(stream);
                int id = store.partitioning().partitionOf(key);
                long end = store.reader().watermark(id);
                EraseOrder order =
                        key.equals(ofEnded)
                                ? ExpiryOrders.trimAll(
                                        store.reader(), id, stream, key, end, null, null)
                                : ExpiryOrders.trim(
                                        store.reader(), id, stream, key, end, 5, null, null);
                append(store, Erasure.keyOf(id), Objects.requireNonNull(order).event());
            }
            for (int id = 0; id < store.partitioning().partitionCount(); id++) {
                long end = store.reader().watermark(id);
                if (end > 0) {
                    List<String> except = List.of("stream-1", "stream-2*", "stream-3*");
                    append(
                            store,
                            Erasure.keyOf(id),
                            ExpiryOrders.prefix(id, "stream-", except, 0, end));
                }
            }
        }
    }

    private static void append(EventStore store, PartitionKey key, NewEvent... events) {
        assertThat(store.append(key, List.of(events))).isInstanceOf(AppendResult.Appended.class);
    }

    /** Waits until the files have nothing any more that orders name. */
    void carryOutOrders() throws IOException {
        StoreOptions atOnce = OPTIONS.withEraseDelayMillis(0);
        long deadline = System.nanoTime() + PATIENCE_NANOS;
        try (EventStore store = EventStore.open(directory, atOnce)) {
            while (store.eraseStatus(null).waiting() > 0) {
                assertThat(System.nanoTime()).isLessThan(deadline);
                store.eraseWhatIsDue();
                Polling.pause();
            }
        }
    }

    static void append(EventStore store, int number) {
        FilledStore.append(store, event("stream-" + number % 7));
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
    void damage() throws IOException {
        FilledStore.flip(firstSegment(), 5_000);
    }
}
