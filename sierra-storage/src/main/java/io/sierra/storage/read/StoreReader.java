package io.sierra.storage.read;

import io.sierra.protocol.event.EventGrouping;
import io.sierra.protocol.id.EventId;
import io.sierra.protocol.id.PartitionKey;
import io.sierra.protocol.id.Partitioning;
import io.sierra.protocol.id.StreamId;
import io.sierra.protocol.id.SystemStreams;
import io.sierra.storage.erase.TrimTombstoneMetadata;
import io.sierra.storage.index.FoundEvent;
import io.sierra.storage.index.StreamKey;
import io.sierra.storage.io.MappedPageGuard;
import io.sierra.storage.resources.HeapBudgetPlan;
import io.sierra.storage.resources.ReadCacheBudget;
import io.sierra.storage.segment.LostEventRange;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.function.BooleanSupplier;
import java.util.function.IntFunction;
import java.util.function.IntPredicate;
import org.jspecify.annotations.Nullable;

/** Reads events from a whole store, by routing each read to the reader of its bucket. */
public final class StoreReader implements EventReader {
    private static final long DEFAULT_CACHE_BYTES = 32L << 20;
    private static final int CACHE_DIVISOR = 32;

    private final Partitioning partitioning;
    private final BucketReaders buckets;
    private final List<Watermark> watermarks;
    private final IntFunction<@Nullable String> offlineReason;
    private final BooleanSupplier anyOffline;
    private final ReadCacheBudget cacheBudget;
    private final SequenceJumpCache jumps;

    /** Provides the readers of a store's buckets. */
    public interface BucketReaders {
        /**
         * Returns the reader of a partition's bucket.
         *
         * @throws PartitionLoadingException if the bucket is not open yet
         * @throws PartitionFailedException if the bucket cannot be opened
         */
        BucketReader readerFor(int partitionId) throws IOException;

        /** Runs a read, during which the reader of the partition's bucket stays valid. */
        <T> T runRead(int partitionId, MappedPageGuard.Read<T> read) throws IOException;
    }

    public StoreReader(
            Partitioning partitioning,
            BucketReaders buckets,
            List<Watermark> watermarks,
            IntFunction<@Nullable String> offlineReason,
            BooleanSupplier anyOffline,
            ReadCacheBudget cacheBudget) {
        this.cacheBudget = cacheBudget;
        this.partitioning = partitioning;
        this.buckets = buckets;
        this.watermarks = List.copyOf(watermarks);
        this.offlineReason = offlineReason;
        this.anyOffline = anyOffline;
        this.jumps = new SequenceJumpCache(id -> offlineReason.apply(id) != null);
        setCacheBytes(
                Math.min(DEFAULT_CACHE_BYTES, HeapBudgetPlan.CURRENT.heapBytes() / CACHE_DIVISOR));
        cacheBudget.addShrinkListener(this::clearCaches);
    }

    /**
     * Sets the total size of the buckets' read caches. Call before the first {@link #cachedReader}.
     */
    public void setCacheBytes(long bytes) {
        cacheBudget.setCapacity(
                bytes, HeapBudgetPlan.CURRENT.ceilingBytes(HeapBudgetPlan.Share.READ_CACHE));
    }

    private long bucketCacheBytes() {
        return cacheBudget.capacityBytes() / partitioning.bucketCount();
    }

    private void clearCaches() {
        for (int id = 0; id < partitioning.bucketCount(); id++) {
            try {
                buckets.readerFor(id).cache().clear(); // partition n is in bucket n
            } catch (IOException _) {
                // A bucket that is not open has no cache.
            }
        }
    }

    @Override
    public long watermark(int partitionId) {
        return watermarks.get(partitionId).endSequence();
    }

    @Override
    public @Nullable EventReader cachedReader(
            StreamId streamId, PartitionKey partitionKey, long watermark) {
        int partitionId = partitioning.partitionOf(partitionKey);
        // A system stream may have events under two partition keys.
        ReadCache cache = SystemStreams.contains(streamId) ? null : cacheOf(partitionId);
        return cache == null
                ? null
                : cache.find(StreamKey.of(streamId, partitionId), bucketCacheBytes(), this);
    }

    @Override
    public @Nullable EventReader cachedReader(EventId id) {
        ReadCache cache = cacheOf(partitioning.partitionNamedBy(id));
        return cache == null ? null : cache.find(id, bucketCacheBytes(), this);
    }

    private @Nullable ReadCache cacheOf(int partitionId) {
        try {
            return bucketCacheBytes() == 0 || offlineReason.apply(partitionId) != null
                    ? null
                    : buckets.readerFor(partitionId).cache();
        } catch (IOException _) {
            return null; // the ordinary read reports why the bucket is not open
        }
    }

    @Override
    public BatchReadPrefetcher newPrefetcher() {
        return new StoreBatchReadPrefetcher(partitioning, buckets);
    }

    @Override
    public boolean get(EventId id, EventVisitor visitor) throws IOException {
        return get(id, PrefetchedLookup.NONE, visitor);
    }

    @Override
    public boolean get(EventId id, PrefetchedLookup hint, EventVisitor visitor) throws IOException {
        int homePartition = partitioning.partitionNamedBy(id);
        IOException unavailable = null;
        try {
            if (!hint.isKnownAbsent()
                    && get(
                            partitioning.bucketOf(homePartition),
                            id,
                            hint,
                            partitionId -> partitionId == homePartition,
                            visitor)) {
                return true;
            }
        } catch (PartitionFailedException e) {
            unavailable = e; // the event may be in another bucket
        }
        for (int bucketId = 0; bucketId < partitioning.bucketCount(); bucketId++) {
            if (hint.isKnownAbsent() && bucketId == partitioning.bucketOf(homePartition)) {
                continue;
            }
            try {
                var _ = buckets.readerFor(bucketId); // partition n is in bucket n
            } catch (PartitionLoadingException | PartitionFailedException e) {
                unavailable = e; // the event may be in another bucket
                continue;
            }
            if (get(
                    bucketId,
                    id,
                    PrefetchedLookup.NONE,
                    partitionId -> partitionId != homePartition,
                    visitor)) {
                return true;
            }
        }
        if (unavailable != null) {
            throw unavailable;
        }
        requireAllOnline(homePartition);
        return false;
    }

    /** Throws if any partition is offline, because it may have lost the event looked for. */
    private void requireAllOnline(int firstPartitionId) throws PartitionFailedException {
        if (!anyOffline.getAsBoolean()) {
            return;
        }
        int count = partitioning.partitionCount();
        for (int i = 0; i < count; i++) {
            requireOnline((firstPartitionId + i) % count);
        }
    }

    private void requireOnline(int partitionId) throws PartitionFailedException {
        String found = offlineReason.apply(partitionId);
        if (found != null) {
            throw new PartitionFailedException(partitionId, found, null);
        }
    }

    private boolean get(
            int bucketId,
            EventId id,
            PrefetchedLookup hint,
            IntPredicate partitions,
            EventVisitor visitor)
            throws IOException {

        return buckets.runRead(
                bucketId,
                () -> {
                    BucketReader bucket = buckets.readerFor(bucketId);
                    try (FrameCursor cursor = bucket.cursor()) {
                        // Skip an expired match, because another partition may have a live one.
                        BucketReader.Wanted wanted =
                                (partitionId, sequence) ->
                                        partitions.test(partitionId)
                                                && sequence < watermark(partitionId)
                                                && !cursor.isExpired();
                        boolean found = bucket.find(id, hint, wanted, cursor);
                        if (found) {
                            requireOnline(cursor.partitionId()); // or a tombstone may be missing
                            visitor.onEvent(cursor);
                            if (cursor.partitionId() == partitioning.partitionNamedBy(id)) {
                                bucket.cache().offer(cursor); // no other partition takes precedence
                            }
                        }
                        return found;
                    }
                });
    }

    /**
     * Runs a read, and throws if the partition goes offline during it. The read may trigger an
     * index rebuild that discovers lost frames, and would mistake the gap for the stream's end.
     */
    private <T> T readUnlessOffline(int partitionId, long watermark, MappedPageGuard.Read<T> read)
            throws IOException {
        String before = offlineReason.apply(partitionId);
        @Nullable T result = null;
        @Nullable IOException failure = null;
        try {
            result = buckets.runRead(partitionId, read);
        } catch (IOException e) {
            failure = e;
        }
        requireStored(partitionId, watermark);
        String now = offlineReason.apply(partitionId);
        if (before == null && now != null) {
            throw new PartitionFailedException(partitionId, now, failure);
        }
        if (failure != null) {
            throw failure;
        }
        return Objects.requireNonNull(result);
    }

    @Override
    public long streamVersion(StreamId streamId, PartitionKey partitionKey, long watermark)
            throws IOException {
        return streamVersion(streamId, partitionKey, watermark, PrefetchedLookup.NONE);
    }

    @Override
    public long streamVersion(
            StreamId streamId, PartitionKey partitionKey, long watermark, PrefetchedLookup hint)
            throws IOException {
        int partitionId = partitioning.partitionOf(partitionKey);
        return readUnlessOffline(
                partitionId,
                watermark,
                () -> {
                    BucketReader bucket = buckets.readerFor(partitionId);
                    ReadCacheLoader fill =
                            bucket.cache()
                                    .loaderForVersionLookup(
                                            partitionId, streamId, partitionKey, watermark);
                    long last = lastVersion(partitionId, streamId, partitionKey, watermark, hint);
                    if (fill != null) {
                        fill.endVersionLookup(
                                last,
                                bucket.lastIndexedVersion(StreamKey.of(streamId, partitionId)));
                    }
                    return last < 0 && SystemStreams.isStrayKey(streamId, partitionKey)
                            ? lastStrayVersion(partitionId, streamId, partitionKey, watermark)
                            : last;
                });
    }

    /** Returns the last version that a client wrote to a system stream under its own key, or -1. */
    private long lastStrayVersion(
            int partitionId, StreamId streamId, PartitionKey partitionKey, long watermark)
            throws IOException {
        long[] last = {-1};
        var _ =
                buckets.readerFor(partitionId)
                        .scanStream(
                                partitionId,
                                streamId,
                                partitionKey,
                                ScanRange.ascending(0, Long.MAX_VALUE),
                                Long.MAX_VALUE,
                                watermark,
                                event -> {
                                    last[0] = event.streamVersion();
                                    return true;
                                });
        return last[0];
    }

    /** Searches the partition of the stream's default key first, then all others. */
    @Override
    public boolean hasStream(StreamId streamId, long[] watermarks) throws IOException {
        int first = partitioning.partitionOf(streamId.defaultPartitionKey());
        IOException unavailable = null;
        for (int i = 0; i < watermarks.length; i++) {
            int partitionId = (first + i) % watermarks.length;
            try {
                if (hasStream(partitionId, streamId, watermarks[partitionId])) {
                    return true;
                }
            } catch (PartitionLoadingException | PartitionFailedException e) {
                unavailable = e; // the stream may be in another partition
            }
        }
        if (unavailable != null) {
            throw unavailable;
        }
        requireAllOnline(first);
        return false;
    }

    private boolean hasStream(int partitionId, StreamId streamId, long watermark)
            throws IOException {
        return watermark > 0
                && readUnlessOffline(
                        partitionId,
                        watermark,
                        () -> {
                            long last =
                                    lastVersion(
                                            partitionId,
                                            streamId,
                                            /* partitionKey= */ null,
                                            watermark,
                                            PrefetchedLookup.NONE);
                            BucketReader bucket = buckets.readerFor(partitionId);
                            try (FrameCursor cursor = bucket.cursor().asOf(watermark)) {
                                return last >= 0
                                        && !bucket.hasExpired(cursor, partitionId, streamId, last);
                            }
                        });
    }

    @Override
    public long generationStartVersion(StreamId streamId, PartitionKey partitionKey, long watermark)
            throws IOException {
        return lookUp(TombstoneIndex::generationStartVersion, streamId, partitionKey, watermark);
    }

    @Override
    public TrimTombstoneMetadata latestTrimMetadata(
            StreamId streamId, PartitionKey partitionKey, long watermark) throws IOException {
        return lookUp(TombstoneIndex::latestTrimMetadata, streamId, partitionKey, watermark);
    }

    /** A query about the tombstones of one stream. */
    private interface TombstoneQuery<T> {
        T run(
                TombstoneIndex index,
                FrameCursor cursor,
                int partitionId,
                StreamId streamId,
                long watermark)
                throws IOException;
    }

    private <T> T lookUp(
            TombstoneQuery<T> query, StreamId streamId, PartitionKey partitionKey, long watermark)
            throws IOException {
        int partitionId = partitioning.partitionOf(partitionKey);
        return readUnlessOffline(
                partitionId,
                watermark,
                () -> {
                    BucketReader bucket = buckets.readerFor(partitionId);
                    try (FrameCursor cursor = bucket.cursor()) {
                        return query.run(
                                bucket.tombstoneIndex(), cursor, partitionId, streamId, watermark);
                    }
                });
    }

    /** Returns a stream's last version under a partition key, or under any key if that is null. */
    private long lastVersion(
            int partitionId,
            StreamId streamId,
            @Nullable PartitionKey partitionKey,
            long watermark,
            PrefetchedLookup hint)
            throws IOException {
        BucketReader bucket = buckets.readerFor(partitionId);
        StreamKey stream = StreamKey.of(streamId, partitionId);
        FoundEvent found = new FoundEvent();
        long last = bucket.lastVersion(stream, hint, found);
        // Fast path: if the watermark has not moved, all sealed events are below it.
        if (found.hasDefaultPartitionKey()
                && found.isInFlushedIndex()
                && watermark(partitionId) == watermark) {
            boolean keyMatches =
                    partitionKey == null || partitionKey.equals(streamId.defaultPartitionKey());
            return keyMatches ? last : -1;
        }
        try (FrameCursor cursor = bucket.cursor()) {
            long version = bucket.moveToLastSurvivingEvent(cursor, streamId, stream, last, found);
            if (version < 0) {
                return last; // all its events are lost or compacted away
            }
            if (partitionKey != null && !cursor.frame().hasPartitionKey(partitionKey)) {
                return -1;
            }
            if (cursor.partitionSequence() < watermark) {
                return last; // any lost versions after it were committed long ago
            }
            do {
                long assigned = bucket.lastVersionUpTo(stream, version - 1, found);
                version =
                        bucket.moveToLastSurvivingEvent(cursor, streamId, stream, assigned, found);
                if (version < 0) {
                    return assigned;
                }
            } while (cursor.partitionSequence() >= watermark);
            boolean hasOtherKey =
                    partitionKey != null && !cursor.frame().hasPartitionKey(partitionKey);
            return hasOtherKey ? -1 : version;
        }
    }

    @Override
    public ExpiredRange expiredRange(int partitionId, long firstSequence, long endSequence)
            throws IOException {
        return readUnlessOffline(
                partitionId,
                endSequence,
                () ->
                        buckets.readerFor(partitionId)
                                .expiredRange(partitionId, firstSequence, endSequence));
    }

    @Override
    public ExpiredRange findLoss(int partitionId, long firstSequence, long endSequence)
            throws IOException {
        return readUnlessOffline(
                partitionId,
                endSequence,
                () ->
                        buckets.readerFor(partitionId)
                                .findLoss(partitionId, firstSequence, endSequence));
    }

    @Override
    public @Nullable LostEventRange lostRange(int partitionId, long sequence) throws IOException {
        long watermark = watermark(partitionId);
        return readUnlessOffline(
                        partitionId,
                        sequence + 1,
                        () ->
                                Optional.ofNullable(
                                        buckets.readerFor(partitionId)
                                                .lostRange(partitionId, sequence, watermark)))
                .orElse(null);
    }

    @Override
    public long trimHorizonMillis(int partitionId) throws IOException {
        return buckets.readerFor(partitionId).trimHorizonMillis();
    }

    @Override
    public SequenceJumps sequenceJumps(int partitionId) throws IOException {
        return jumps.get(partitionId, this);
    }

    @Override
    public @Nullable SequenceJumps cachedJumps(int partitionId) {
        return jumps.getIfCached(partitionId, this);
    }

    @Override
    public StreamListPage listStreams(StreamNameRange range, int count, long[] watermarks)
            throws IOException {
        IntPredicate wanted = id -> watermarks[id] > 0;
        List<StreamListPage> pages = new ArrayList<>();
        for (int bucketId = 0; bucketId < partitioning.bucketCount(); bucketId++) {
            if (isRequested(bucketId, watermarks)) {
                int bucket = bucketId;
                MappedPageGuard.Read<StreamListPage> read =
                        () -> buckets.readerFor(bucket).lister().list(range, count, wanted);
                pages.add(buckets.runRead(bucket, read));
            }
        }
        requireOnline(watermarks);
        return StreamListPage.merge(pages, count);
    }

    /** Throws if a read may have missed events because its partition was removed meanwhile. */
    private void requireStored(int partitionId, long watermark) throws IOException {
        if (watermarks.get(partitionId).wasRemoved(watermark)) {
            throw new PartitionUnreachableException(
                    partitionId, "the partition has moved to other nodes");
        }
    }

    /** Throws if a requested partition is offline, as its stream list may be incomplete. */
    private void requireOnline(long[] watermarks) throws IOException {
        for (int id = 0; id < watermarks.length; id++) {
            requireStored(id, watermarks[id]);
            String found = watermarks[id] > 0 ? offlineReason.apply(id) : null;
            if (found != null) {
                throw new PartitionFailedException(id, found, null);
            }
        }
    }

    @Override
    public EventCounts countEvents(byte[] prefix, EventGrouping by, long[] watermarks)
            throws IOException {
        if (prefix.length > 0 && by != EventGrouping.NONE) {
            return EventReader.super.countEvents(prefix, by, watermarks);
        }
        IntPredicate wanted = id -> watermarks[id] > 0;
        EventCountAccumulator tally = new EventCountAccumulator();
        for (int bucketId = 0; bucketId < partitioning.bucketCount(); bucketId++) {
            if (isRequested(bucketId, watermarks)) {
                int bucket = bucketId;
                MappedPageGuard.Read<EventCounts> read =
                        () -> {
                            StreamLister lister = buckets.readerFor(bucket).lister();
                            return prefix.length == 0
                                    ? lister.count(by, wanted)
                                    : lister.count(prefix, wanted);
                        };
                tally.add(buckets.runRead(bucket, read));
            }
        }
        requireOnline(watermarks);
        return tally.counts();
    }

    private boolean isRequested(int bucketId, long[] watermarks) {
        for (int id = bucketId; id < watermarks.length; id += partitioning.bucketCount()) {
            if (watermarks[id] > 0) {
                return true;
            }
        }
        return false;
    }

    @Override
    public long scanStream(
            StreamId streamId,
            PartitionKey partitionKey,
            ScanRange range,
            long count,
            long watermark,
            EventVisitor visitor)
            throws IOException {
        int partitionId = partitioning.partitionOf(partitionKey);
        ScanRange ofKey =
                range.isBackwards() && SystemStreams.isStrayKey(streamId, partitionKey)
                        ? range.upTo(streamVersion(streamId, partitionKey, watermark))
                        : range;
        return readUnlessOffline(
                partitionId,
                watermark,
                () ->
                        buckets.readerFor(partitionId)
                                .scanStream(
                                        partitionId,
                                        streamId,
                                        partitionKey,
                                        ofKey,
                                        count,
                                        watermark,
                                        visitor));
    }

    @Override
    public long scanPartition(
            int partitionId,
            ScanRange range,
            long count,
            long watermark,
            ScanSkipPolicy skips,
            EventVisitor visitor)
            throws IOException {
        return readUnlessOffline(
                partitionId,
                watermark,
                () ->
                        buckets.readerFor(partitionId)
                                .scanPartition(
                                        partitionId, range, count, watermark, skips, visitor));
    }
}
