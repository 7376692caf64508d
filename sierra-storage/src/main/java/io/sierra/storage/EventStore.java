package io.sierra.storage;

import io.sierra.protocol.event.NewEvent;
import io.sierra.protocol.id.EventId;
import io.sierra.protocol.id.PartitionKey;
import io.sierra.protocol.id.PartitionKeyRule;
import io.sierra.protocol.id.Partitioning;
import io.sierra.protocol.id.StreamId;
import io.sierra.protocol.reply.AppendResult;
import io.sierra.protocol.reply.Failure;
import io.sierra.storage.bucket.Bucket;
import io.sierra.storage.bucket.BucketStore;
import io.sierra.storage.bucket.EraseStatus;
import io.sierra.storage.engine.StoreEngine;
import io.sierra.storage.erase.DeliveryMark;
import io.sierra.storage.io.Device;
import io.sierra.storage.meta.DataDirectory;
import io.sierra.storage.meta.DirectoryRole;
import io.sierra.storage.read.EventReader;
import io.sierra.storage.read.EventVisitor;
import io.sierra.storage.read.NewTombstone;
import io.sierra.storage.read.PartitionFailedException;
import io.sierra.storage.read.PartitionLoadingException;
import io.sierra.storage.read.Receipt;
import io.sierra.storage.read.ReceiptFinder;
import io.sierra.storage.read.ScanRange;
import io.sierra.storage.read.SnapshotFinder;
import io.sierra.storage.read.StreamErasure;
import io.sierra.storage.read.StreamTrimOperation;
import java.io.IOException;
import java.nio.file.Path;
import java.time.InstantSource;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * An event store that is embedded in an application. Open it, append transactions, and read them:
 *
 * {@snippet class="io.sierra.storage.EmbeddedExample" region="example"}
 *
 * <ul>
 *   <li>An append returns once its events are durable and visible. Concurrent appends share a sync;
 *       a single thread gets the same benefit from {@link #appendAsync(NewEvent) appendAsync}.
 *   <li>Any thread may append, read and {@link #close}. An interrupted call still completes and
 *       returns the correct result.
 *   <li>Only one instance can have a directory open, so close the store before a reload.
 *   <li>An append that returns {@link Failure.WriteFailed} may or may not be stored. After a disk
 *       error or an {@link OutOfMemoryError}, its bucket rejects appends until the store is
 *       reopened. If the failure names a {@link LinkageError}, restart the application.
 *   <li>{@link StoreOptions#defaults} uses a sixth of the heap, but at most 160 MiB.
 * </ul>
 *
 * <p>Indexes of sealed segments can be missing, because they were deleted or the process was killed
 * before writing them. {@link #open(Path, StoreOptions) open} rebuilds them by reading the
 * segments. If that exceeds {@link StoreOptions#maxRebuildBytesAtOpen}, the affected buckets are
 * {@link Bucket.Loading} in the background. Until they finish, appends to them return {@link
 * Failure.PartitionLoading} and reads throw a {@link PartitionLoadingException}.
 */
public final class EventStore implements AutoCloseable {
    private static final int RECEIPTS_PER_SEARCH = 10_000;

    private final StoreEngine engine;
    private final Partitioning partitioning;
    private final EventReader reader;
    private final EmbeddedWritePath writers;

    /** Takes ownership of an engine that has no bucket threads. */
    EventStore(StoreEngine engine) {
        this.engine = engine;
        this.partitioning = engine.partitioning();
        this.reader = engine.reader();
        this.writers =
                new EmbeddedWritePath(
                        partitioning,
                        engine.buckets(),
                        engine.backgroundExecutors(),
                        engine.clock());
    }

    /**
     * Opens the store in a directory, or creates one.
     *
     * @throws IOException if the store is already open, was created with other options, belongs to
     *     a cluster node, or the disk fails
     */
    public static EventStore open(Path directory, StoreOptions options) throws IOException {
        Device device = DataDirectory.open(directory);
        try {
            DirectoryRole.requireMayRunStandalone(device);
        } catch (IOException e) {
            device.close();
            throw e;
        }
        return open(device, options);
    }

    /** Opens the store on a device. The device is closed with the store, or if opening fails. */
    public static EventStore open(Device device, StoreOptions options) throws IOException {
        return new EventStore(StoreEngine.open(device, options, InstantSource.system()));
    }

    /** Returns the engine beneath this store, for SierraDB's own tools. Do not close it. */
    public StoreEngine engine() {
        return engine;
    }

    /**
     * Returns a stream's default partition key, which a {@link PartitionKeyRule#TAG tag} can share.
     */
    public PartitionKey partitionKeyOf(StreamId streamId) {
        return engine.partitionKeyRule().keyOf(streamId);
    }

    public Partitioning partitioning() {
        return partitioning;
    }

    /**
     * Atomically appends a transaction to the partition of the key. Waits uninterruptibly, and
     * preserves the interrupt status.
     *
     * @param events at least one event. Do not modify their arrays until the call returns
     * @return the positions of the events, or why nothing was written
     */
    public AppendResult append(PartitionKey partitionKey, List<NewEvent> events) {
        List<NewEvent> own = List.copyOf(events);
        Failure rejection = validate(partitionKey, own);
        return rejection == null
                ? writers.append(partitionKey, own, /* checks= */ List.of())
                : new AppendResult.Refused(rejection);
    }

    /**
     * Appends a transaction asynchronously; the future completes in the common pool. One thread's
     * appends to a partition are stored in call order. Blocks while about 16,000 appends are
     * queued.
     */
    public CompletableFuture<AppendResult> appendAsync(
            PartitionKey partitionKey, List<NewEvent> events) {
        List<NewEvent> own = List.copyOf(events);
        Failure rejection = validate(partitionKey, own);
        return rejection == null
                ? writers.appendAsync(partitionKey, own)
                : CompletableFuture.completedFuture(new AppendResult.Refused(rejection));
    }

    private @Nullable Failure validate(PartitionKey partitionKey, List<NewEvent> events) {
        for (NewEvent event : events) {
            requireFields(event);
            String problem = engine.partitionKeyRule().problemWith(event.streamId(), partitionKey);
            if (problem != null) {
                return new Failure.InvalidArgument(problem);
            }
        }
        int partitionId = partitioning.partitionOf(partitionKey);
        Bucket.State state = engine.bucketOf(partitionId).state();
        return state instanceof Bucket.Open ? null : state.failureOf(partitionId);
    }

    /** Rejects null fields in the calling thread; on the bucket thread they would be fatal. */
    private static void requireFields(NewEvent event) {
        Objects.requireNonNull(event.streamId(), "an event needs a streamId");
        Objects.requireNonNull(event.name(), "an event needs a name");
        Objects.requireNonNull(event.expectedVersion(), "an event needs an expectedVersion");
        Objects.requireNonNull(event.payload(), "an event needs a payload, which may be empty");
        Objects.requireNonNull(event.metadata(), "an event needs metadata, which may be empty");
    }

    /** Like {@link #append(NewEvent)}, without waiting for the result. */
    public CompletableFuture<AppendResult> appendAsync(NewEvent event) {
        return appendAsync(partitionKeyOf(event.streamId()), List.of(event));
    }

    /** Appends one event under the key of {@link #partitionKeyOf}. */
    public AppendResult append(NewEvent event) {
        return append(partitionKeyOf(event.streamId()), List.of(event));
    }

    /**
     * Permanently erases the metadata and payload of a stream's events. When this method returns,
     * readers see the events at their positions, but empty and renamed. Compaction removes the
     * bytes after {@link StoreOptions#eraseDelayMillis}, once an append or {@link #eraseWhatIsDue}
     * has started the bucket threads. Also erases the stream's snapshots, and the receipts of the
     * requests that wrote the events.
     *
     * @param firstVersion inclusive
     * @param lastVersion inclusive; events that are appended later are not affected
     * @return number of events in that range
     * @throws IOException if the tombstone could not be stored
     * @throws IllegalArgumentException if the stream exists only under another partition key, or if
     *     it is a trimmed stream with snapshots and the range covers only a part of it
     */
    public long erase(StreamId streamId, long firstVersion, long lastVersion) throws IOException {
        PartitionKey key = partitionKeyOf(streamId);
        long[] ends = reader.watermarks(partitioning);
        long end = ends[partitioning.partitionOf(key)];
        requireOnline(partitioning.partitionOf(key));
        if (reader.streamVersion(streamId, key, end) < 0 && reader.hasStream(streamId, ends)) {
            throw new IllegalArgumentException(
                    "stream %s has an explicit partition key: erase it through a server, with EERASE"
                            .formatted(streamId));
        }
        StreamErasure erasure = new StreamErasure(streamId, key, firstVersion, lastVersion);
        StreamId snapshots = erasure.affectedSnapshotStream(reader, end);
        if (snapshots != null) {
            eraseSnapshots(erasure, snapshots, ends); // first, so that no crash leaves them
        }
        eraseReceipts(erasure);
        return erase(streamId, key, firstVersion, lastVersion);
    }

    private void eraseReceipts(StreamErasure erasure) throws IOException {
        int partitionId = partitioning.partitionOf(erasure.key());
        List<Receipt> receipts;
        do {
            receipts =
                    new ReceiptFinder(reader, partitionId, erasure, reader.watermark(partitionId))
                            .find(RECEIPTS_PER_SEARCH)
                            .receipts();
            for (Receipt receipt : receipts) {
                var _ = appendTombstone(() -> receipt.createErasure(/* user= */ null), "erased");
            }
        } while (receipts.size() == RECEIPTS_PER_SEARCH);
    }

    private void eraseSnapshots(StreamErasure erasure, StreamId snapshots, long[] ends)
            throws IOException {
        PartitionKey ownKey = partitionKeyOf(snapshots);
        long ownEnd = ends[partitioning.partitionOf(ownKey)];
        long end = ends[partitioning.partitionOf(erasure.key())];
        List<ScanRange> underOwnKey =
                ownKey.equals(erasure.key())
                        ? List.of()
                        : new SnapshotFinder(reader, snapshots, ownKey, ownEnd)
                                .snapshotVersionRanges();
        if (!underOwnKey.isEmpty()
                || new SnapshotFinder(reader, snapshots, erasure.key(), end).hasReadableEvent()) {
            erasure.requireSnapshotsErasable(
                    reader, end, underOwnKey.isEmpty() ? erasure.key() : ownKey);
        }
        for (ScanRange versions : underOwnKey) {
            var _ = erase(snapshots, ownKey, versions.first(), versions.last());
        }
        var _ = erase(snapshots, erasure.key(), 0, Long.MAX_VALUE);
    }

    private long erase(StreamId streamId, PartitionKey key, long firstVersion, long lastVersion)
            throws IOException {
        int partitionId = partitioning.partitionOf(key);
        requireOnline(partitionId);
        return appendTombstone(
                () ->
                        NewTombstone.createErasureIncludingTrimmed(
                                reader,
                                partitionId,
                                streamId,
                                key,
                                reader.watermark(partitionId),
                                firstVersion,
                                lastVersion,
                                /* id= */ null,
                                /* user= */ null),
                "erased");
    }

    /**
     * Removes the oldest events of a stream. When this method returns, readers skip the events;
     * versions are not reused. The disk space is freed after one to two {@link
     * StoreOptions#eraseDelayMillis}. Releases without expiry refuse to open the store afterwards.
     *
     * @param beforeVersion the first version to keep
     * @return number of removed events
     * @throws IOException if the tombstone could not be stored
     * @throws IllegalArgumentException if the stream is reserved for the server, or if the version
     *     is beyond the stream's next version
     */
    public long trim(StreamId streamId, long beforeVersion) throws IOException {
        StreamTrimOperation trim = trimOf(streamId);
        int partitionId = partitioning.partitionOf(trim.key());
        trim.requireVersionInRange(beforeVersion, reader, reader.watermark(partitionId));
        return appendTombstone(
                () ->
                        trim.createTrimBefore(
                                beforeVersion,
                                reader,
                                partitionId,
                                reader.watermark(partitionId),
                                /* user= */ null),
                "trimmed");
    }

    /**
     * Deletes a stream and its snapshots, like {@code ETRIM ALL}, including the events that other
     * threads append before the tombstone. The next event starts a new stream generation.
     *
     * @return number of removed events
     * @throws IllegalArgumentException if the stream is reserved for the server or holds a consumer
     *     checkpoint
     */
    public long trimAll(StreamId streamId) throws IOException {
        StreamTrimOperation trim = trimOf(streamId);
        int partitionId = partitioning.partitionOf(trim.key());
        return appendTombstone(
                () ->
                        trim.createTrimAll(
                                reader,
                                partitionId,
                                reader.watermark(partitionId),
                                /* user= */ null),
                "trimmed");
    }

    private StreamTrimOperation trimOf(StreamId streamId) throws IOException {
        PartitionKey key = partitionKeyOf(streamId);
        int partitionId = partitioning.partitionOf(key);
        requireOnline(partitionId);
        StreamTrimOperation trim = new StreamTrimOperation(streamId, key, /* id= */ null);
        if (StreamTrimOperation.isReserved(streamId, key)
                || trim.hasDeadlineRecords(reader, reader.watermark(partitionId))) {
            throw new IllegalArgumentException(
                    "stream " + streamId + " is reserved for the server");
        }
        return trim;
    }

    /** Stores a tombstone, and returns the number of events that it covers. */
    private long appendTombstone(StreamTrimOperation.TombstoneFactory factory, String effect)
            throws IOException {
        StreamTrimOperation.Outcome outcome =
                StreamTrimOperation.appendTombstone(
                        factory,
                        (tombstone, checks) ->
                                writers.append(
                                        tombstone.partitionKey(),
                                        List.of(DeliveryMark.addTo(tombstone.event())),
                                        checks));
        if (outcome != null && outcome.result() instanceof AppendResult.Refused(Failure failure)) {
            throw new IOException("nothing was %s: %s".formatted(effect, failure));
        }
        return outcome == null ? 0 : outcome.tombstone().eventCount();
    }

    /**
     * Starts any due compaction in the background. Call this periodically if the application has
     * not appended since opening the store; after an append it runs once a second anyway.
     *
     * @throws IOException if the store is closed, or a bucket has failed
     */
    public void eraseWhatIsDue() throws IOException {
        if (!writers.runMaintenance()) {
            throw new IOException("the store is closed");
        }
        for (Bucket bucket : engine.buckets()) {
            if (bucket.state() instanceof Bucket.Open(BucketStore open) && open.failure() != null) {
                throw new IOException(
                        "bucket %d has failed: %s".formatted(bucket.bucketId(), open.failure()));
            }
        }
    }

    /**
     * Returns the progress of compaction.
     *
     * @param streamId restricts the status to this stream's tombstones; null for all streams
     */
    public EraseStatus eraseStatus(@Nullable StreamId streamId) {
        return engine.eraseStatus(streamId);
    }

    /**
     * Passes the event with this id to the visitor. Returns false if there is no such event.
     *
     * @throws IOException if the event was not found, but an offline partition may have lost it
     */
    public boolean get(EventId id, EventVisitor visitor) throws IOException {
        return reader.get(id, visitor);
    }

    /**
     * Visits up to {@code count} events of a stream that has its default partition key.
     *
     * @param firstVersion inclusive
     * @param lastVersion inclusive
     * @return true if more events remain up to {@code lastVersion}
     */
    public boolean scanStream(
            StreamId streamId,
            long firstVersion,
            long lastVersion,
            long count,
            EventVisitor visitor)
            throws IOException {
        PartitionKey key = partitionKeyOf(streamId);
        int partitionId = partitioning.partitionOf(key);
        requireOnline(partitionId);
        long watermark = reader.watermark(partitionId);
        return reader.scanStream(
                streamId, key, firstVersion, lastVersion, count, watermark, visitor);
    }

    /**
     * Visits up to {@code count} events of a stream that has its default partition key, forwards or
     * backwards.
     *
     * @return the version at which to continue, or {@link ScanRange#NO_MORE}
     */
    public long scanStream(StreamId streamId, ScanRange versions, long count, EventVisitor visitor)
            throws IOException {
        PartitionKey key = partitionKeyOf(streamId);
        int partitionId = partitioning.partitionOf(key);
        requireOnline(partitionId);
        long watermark = reader.watermark(partitionId);
        return reader.scanStream(streamId, key, versions, count, watermark, visitor);
    }

    /** Returns the last version of a stream that has its default partition key, or -1 if none. */
    public long streamVersion(StreamId streamId) throws IOException {
        PartitionKey key = partitionKeyOf(streamId);
        int partitionId = partitioning.partitionOf(key);
        requireOnline(partitionId);
        return reader.streamVersion(streamId, key, reader.watermark(partitionId));
    }

    /**
     * Visits up to {@code count} events of a partition.
     *
     * @param firstSequence inclusive
     * @param lastSequence inclusive
     * @return true if more events remain up to {@code lastSequence}
     */
    public boolean scanPartition(
            int partitionId,
            long firstSequence,
            long lastSequence,
            long count,
            EventVisitor visitor)
            throws IOException {
        requireOnline(partitionId);
        return reader.scanPartition(
                partitionId,
                firstSequence,
                lastSequence,
                count,
                reader.watermark(partitionId),
                visitor);
    }

    /**
     * Visits up to {@code count} events of a partition, forwards or backwards.
     *
     * @return the sequence at which to continue, or {@link ScanRange#NO_MORE}
     */
    public long scanPartition(
            int partitionId, ScanRange sequences, long count, EventVisitor visitor)
            throws IOException {
        requireOnline(partitionId);
        return reader.scanPartition(
                partitionId, sequences, count, reader.watermark(partitionId), visitor);
    }

    /** Throws if the partition is offline, so that its surviving events do not appear complete. */
    private void requireOnline(int partitionId) throws IOException {
        String corruption = engine.bucketOf(partitionId).corruptionOf(partitionId);
        if (corruption != null) {
            throw new PartitionFailedException(partitionId, corruption, null);
        }
    }

    /**
     * Sets how sealed segments, including existing ones, are compressed in the background. A store
     * opens with {@link SegmentCodec#NONE}. Once compression has begun, the store always needs the
     * codec's library, and releases before 0.5.0 refuse to open the store.
     *
     * @throws IOException if the codec's library cannot be loaded
     */
    public void setSegmentCodec(SegmentCodec codec) throws IOException {
        engine.setSegmentCodec(codec);
    }

    /** Completes accepted appends, syncs and closes the files. Later appends and reads fail. */
    @Override
    public void close() throws IOException {
        writers.close();
        engine.close();
    }
}
