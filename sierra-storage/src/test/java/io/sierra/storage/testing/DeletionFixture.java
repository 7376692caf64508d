package io.sierra.storage.testing;

import static org.assertj.core.api.Assertions.assertThat;

import io.sierra.protocol.event.NewEvent;
import io.sierra.protocol.id.PartitionKey;
import io.sierra.protocol.id.StreamId;
import io.sierra.protocol.reply.AppendResult;
import io.sierra.protocol.reply.Failure;
import io.sierra.storage.EventStore;
import io.sierra.storage.StoreOptions;
import io.sierra.storage.TestStores;
import io.sierra.storage.bucket.EraseStatus;
import io.sierra.storage.erase.Tombstone;
import io.sierra.storage.erase.TombstonePayload;
import io.sierra.storage.io.Device;
import io.sierra.storage.read.ExpiryTombstoneFactory;
import io.sierra.storage.read.NewTombstone;
import io.sierra.storage.write.SegmentSizeThresholds;
import java.io.IOException;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** A one-partition store with a manual clock, for tests that trim, erase and compact. */
public final class DeletionFixture implements AutoCloseable {
    public static final String KEPT = "order-1";
    public static final String TRIMMED = "größe-客户";
    public static final String ENDED = "cart-1";
    public static final String SNAPSHOTS = ENDED + "~";
    public static final String RULED = "telemetry-1";
    public static final List<String> STREAMS = List.of(KEPT, TRIMMED, ENDED, SNAPSHOTS, RULED);
    public static final PartitionKey KEY = TestStore.key(0);

    private static final long HOUR = 3_600_000;
    private static final int SETTLE_LIMIT = 500;

    public static final StoreOptions OPTIONS =
            TestOptions.smallSegments(1, 1).withEraseDelayMillis(HOUR);

    /** Gives each opened store different event ids. */
    private static final AtomicLong SEEDS = new AtomicLong();

    public final EventStore store;
    private final ManuallySteppedExecutors background = new ManuallySteppedExecutors(2);
    private long hours;

    public DeletionFixture(Device device) throws IOException {
        this.store =
                TestStores.open(
                        device,
                        OPTIONS,
                        new SegmentSizeThresholds(
                                Long.MAX_VALUE,
                                Long.MAX_VALUE,
                                /* maxEvents= */ 20,
                                /* maxParts= */ 1),
                        background,
                        () -> Instant.now().plusMillis(hours * HOUR),
                        /* seed= */ SEEDS.incrementAndGet());
    }

    /** Appends one event per round to every stream, some of them in a transaction. */
    public void fill(int rounds) throws IOException {
        for (int round = 0; round < rounds; round++) {
            append(TRIMMED);
            append(RULED);
            append(ENDED, SNAPSHOTS);
            append(TRIMMED, KEPT);
        }
    }

    /** Appends a transaction with one event for each of the streams. */
    public void append(String... streams) throws IOException {
        var _ = background.settle(SETTLE_LIMIT);
        append(
                KEY,
                Stream.of(streams)
                        .map(stream -> TestEventFactory.event(stream, "of " + stream))
                        .toList());
    }

    private void append(PartitionKey key, List<NewEvent> events) throws IOException {
        if (store.append(key, events) instanceof AppendResult.Refused(Failure failure)) {
            throw new IOException(failure.toString());
        }
    }

    public void trim(String stream, long before) throws IOException {
        give(
                ExpiryTombstoneFactory.createTrim(
                        store.engine().reader(),
                        0,
                        StreamId.of(stream),
                        KEY,
                        end(),
                        before,
                        null,
                        null));
    }

    public void trimAll(String stream) throws IOException {
        give(
                ExpiryTombstoneFactory.createTrimAll(
                        store.engine().reader(), 0, StreamId.of(stream), KEY, end(), null, null));
    }

    public void erase(String stream, long version) throws IOException {
        give(
                NewTombstone.createErasure(
                        store.engine().reader(),
                        0,
                        StreamId.of(stream),
                        KEY,
                        end(),
                        version,
                        version,
                        null,
                        null));
    }

    /** Erases an event with the tombstone of 0.5.0, which does not record the requested range. */
    public void eraseAsBefore(String stream, long version) throws IOException {
        NewTombstone order =
                Objects.requireNonNull(
                        NewTombstone.createErasure(
                                store.engine().reader(),
                                0,
                                StreamId.of(stream),
                                KEY,
                                end(),
                                version,
                                version,
                                null,
                                null));
        Tombstone erasure =
                Objects.requireNonNull(Tombstone.parse(0, 0, 0, 0, order.event().payload()));
        append(
                Tombstone.partitionKeyOf(0),
                List.of(
                        NewEvent.of(
                                Tombstone.STREAM.toString(),
                                Tombstone.EVENT_NAME,
                                TombstonePayload.encode(erasure, KEY, null))));
    }

    public void erase(String stream, long first, long last) throws IOException {
        give(
                NewTombstone.createErasureIncludingTrimmed(
                        store.engine().reader(),
                        0,
                        StreamId.of(stream),
                        KEY,
                        end(),
                        first,
                        last,
                        null,
                        null));
    }

    private void give(@Nullable NewTombstone order) throws IOException {
        append(Tombstone.partitionKeyOf(0), List.of(Objects.requireNonNull(order).event()));
    }

    /** Expires all current events of the streams with the prefix. */
    public void expire(String prefix) throws IOException {
        append(
                Tombstone.partitionKeyOf(0),
                List.of(ExpiryTombstoneFactory.createPrefixExpiry(0, prefix, List.of(), 0, end())));
    }

    /** Makes all tombstones due, and compacts as far as the disk allows. */
    public void runDueCompaction() throws IOException {
        for (int i = 0; i < 5; i++) {
            hours += 100; // also later than the tombstones of earlier runs
            store.engine().bucket(0).runMaintenance();
            var _ = background.settle(SETTLE_LIMIT);
        }
    }

    public void compactAll() throws IOException {
        runDueCompaction();
        assertThat(store.eraseStatus(null)).isEqualTo(EraseStatus.NOTHING);
    }

    public long end() {
        return store.engine().reader().watermark(0);
    }

    /** Returns the partition's events, excluding tombstones. */
    public List<StoredEvent> events() throws IOException {
        List<StoredEvent> events = new ArrayList<>();
        store.scanPartition(
                0, 0, Long.MAX_VALUE, Long.MAX_VALUE, event -> events.add(StoredEvent.of(event)));
        events.removeIf(event -> event.streamId().equals(Tombstone.STREAM.toString()));
        return events;
    }

    public List<Long> versions(String stream) throws IOException {
        List<Long> versions = new ArrayList<>();
        store.engine()
                .reader()
                .scanStream(
                        StreamId.of(stream),
                        KEY,
                        0,
                        Long.MAX_VALUE,
                        Long.MAX_VALUE,
                        end(),
                        event -> versions.add(event.streamVersion()));
        return versions;
    }

    public long head(String stream) throws IOException {
        return store.engine().reader().streamVersion(StreamId.of(stream), KEY, end());
    }

    public long generationStart(String stream) throws IOException {
        return store.engine()
                .reader()
                .generationStartVersion(StreamId.of(stream), KEY, Long.MAX_VALUE);
    }

    /** Everything that readers can observe about the streams. */
    public record State(List<StoredEvent> events, List<String> streams) {}

    public State state() throws IOException {
        List<String> streams = new ArrayList<>();
        for (String stream : STREAMS) {
            streams.add(
                    "%s %s, head %d, life from %d"
                            .formatted(
                                    stream,
                                    versions(stream),
                                    head(stream),
                                    generationStart(stream)));
        }
        return new State(events(), streams);
    }

    @Override
    public void close() throws IOException {
        store.close();
    }
}
