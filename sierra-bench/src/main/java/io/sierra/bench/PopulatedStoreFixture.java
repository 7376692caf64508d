package io.sierra.bench;

import io.sierra.protocol.event.NewEvent;
import io.sierra.protocol.id.PartitionKey;
import io.sierra.protocol.id.StreamId;
import io.sierra.protocol.reply.AppendResult;
import io.sierra.protocol.reply.Failure;
import io.sierra.protocol.version.ExpectedVersion;
import io.sierra.storage.StoreOptions;
import io.sierra.storage.bucket.BucketStore;
import io.sierra.storage.engine.StoreEngine;
import io.sierra.storage.index.IndexOptions;
import io.sierra.storage.index.IndexStatus;
import io.sierra.storage.io.ScratchDirectory;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import java.util.concurrent.locks.LockSupport;

/** Benchmark fixture: a temporary one-bucket store in which every stream spans all segments. */
final class PopulatedStoreFixture implements AutoCloseable {
    private static final int SEGMENT_BYTES = 1 << 20;

    /** Few enough streams that each has more than a page of events in every segment. */
    private static final int STREAMS = 20;

    private static final int BATCH_EVENTS = 1_000;
    private static final byte[] NAME = "Event".getBytes(StandardCharsets.UTF_8);
    private static final int PAYLOAD_BYTES = 100;
    private static final int PAGE_EVENTS = 100;
    private static final long POLL_NANOS = 1_000_000;

    private final SplittableRandom random = new SplittableRandom(1);
    private final PartitionKey key = new PartitionKey(0, Long.MIN_VALUE);
    private final List<StreamId> streams = new ArrayList<>();
    private final ScratchDirectory directory = new ScratchDirectory();
    private final StoreEngine store;
    private final BucketStore bucket;

    /** Creates the store, and waits until {@code segments} segments are sealed and merged. */
    PopulatedStoreFixture(int segments) throws IOException {
        store =
                StoreEngine.open(
                        directory.device(),
                        StoreOptions.defaults()
                                .withPartitioning(1, 1)
                                .withSegmentSizeBytes(SEGMENT_BYTES),
                        InstantSource.system());
        bucket = store.bucket(0);
        for (int i = 0; i < STREAMS; i++) {
            streams.add(StreamId.of("stream-" + i));
        }
        while (bucket.status().segments() <= segments) {
            appendBatch();
        }
        while (isIndexing(bucket.status().index())) {
            LockSupport.parkNanos(POLL_NANOS);
        }
    }

    long streamVersion() throws IOException {
        return store.reader().streamVersion(anyStream(), key, store.reader().watermark(0));
    }

    /** Reads the oldest events of a random stream; returns their payload bytes. */
    long firstPage() throws IOException {
        long[] bytes = new long[1];
        store.reader()
                .scanStream(
                        anyStream(),
                        key,
                        0,
                        Long.MAX_VALUE,
                        PAGE_EVENTS,
                        store.reader().watermark(0),
                        event -> {
                            bytes[0] += event.payloadLengthBytes();
                            return true;
                        });
        return bytes[0];
    }

    @Override
    public void close() throws IOException {
        store.close();
        directory.close();
    }

    private StreamId anyStream() {
        return streams.get(random.nextInt(STREAMS));
    }

    /** Appends events to all streams in turn and syncs them together. */
    private void appendBatch() throws IOException {
        for (int i = 0; i < BATCH_EVENTS; i++) {
            append(streams.get(i % STREAMS));
        }
        bucket.write();
        bucket.sync();
        bucket.drainStagedLogEnds(bucket::commit);
        bucket.endBatch();
    }

    /** Appends an event, retrying while a segment rollover waits for the indexes. */
    private void append(StreamId stream) {
        NewEvent event =
                new NewEvent(
                        stream,
                        NAME,
                        null,
                        new ExpectedVersion.Any(),
                        NewEvent.NOW,
                        new byte[PAYLOAD_BYTES],
                        new byte[0]);
        while (bucket.stageAppend(key, List.of(event), BucketStore.ALONE_TERM, 0)
                instanceof AppendResult.Refused(Failure failure)) {
            if (!(failure instanceof Failure.MailboxFull)) {
                throw new IllegalStateException(failure.toString());
            }
            LockSupport.parkNanos(POLL_NANOS);
        }
    }

    private static boolean isIndexing(IndexStatus status) {
        return status.pendingSeals() > 0 || status.segmentTables() >= IndexOptions.DEFAULT_FAN_OUT;
    }
}
