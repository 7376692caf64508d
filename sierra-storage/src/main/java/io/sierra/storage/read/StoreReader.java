package io.sierra.storage.read;

import io.sierra.protocol.event.EventGrouping;
import io.sierra.protocol.id.EventId;
import io.sierra.protocol.id.OwnStreams;
import io.sierra.protocol.id.PartitionKey;
import io.sierra.protocol.id.Partitioning;
import io.sierra.protocol.id.StreamId;
import io.sierra.storage.index.FoundEvent;
import io.sierra.storage.internal.TrimDetails;
import io.sierra.storage.io.MappedPages;
import io.sierra.storage.read.internal.TombstoneIndex;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.function.BooleanSupplier;
import java.util.function.IntFunction;
import java.util.function.IntPredicate;
import org.jspecify.annotations.Nullable;

/** Reads of a whole store: finds the partition's bucket and asks its reader. */
public final class StoreReader implements EventReader {
    private final Partitioning partitioning;
    private final BucketReaders buckets;
    private final List<Watermark> watermarks;
    private final IntFunction<@Nullable String> damage;
    private final BooleanSupplier anyDamage;

    /** The readers of all buckets that are open. */
    @FunctionalInterface
    public interface BucketReaders {
        /**
         * The reader of a partition's bucket.
         *
         * @throws PartitionLoadingException if the bucket is not open yet
         * @throws PartitionFailedException if the bucket cannot be opened
         */
        BucketReader of(int partitionId) throws IOException;
    }

    /**
     * A reader of these buckets.
     *
     * @param watermarks by partition id
     * @param damage reason why a partition is out of service, or null
     * @param anyDamage whether {@code damage} may know of a partition that is
     */
    public StoreReader(
            Partitioning partitioning,
            BucketReaders buckets,
            List<Watermark> watermarks,
            IntFunction<@Nullable String> damage,
            BooleanSupplier anyDamage) {
        this.partitioning = partitioning;
        this.buckets = buckets;
        this.watermarks = List.copyOf(watermarks);
        this.damage = damage;
        this.anyDamage = anyDamage;
    }

    @Override
    public long watermark(int partitionId) {
        return watermarks.get(partitionId).end();
    }

    @Override
    public ReadAhead readAhead() {
        return new StoreReadAhead(partitioning, buckets);
    }

    @Override
    public boolean get(EventId id, EventVisitor visitor) throws IOException {
        return get(id, ReadHint.NONE, visitor);
    }

    @Override
    public boolean get(EventId id, ReadHint hint, EventVisitor visitor) throws IOException {
        int named = partitioning.partitionNamedBy(id);
        if (!hint.saysNothingIsThere()
                && get(buckets.of(named), id, hint, partitionId -> partitionId == named, visitor)) {
            return true;
        }
        IOException notServed = null;
        for (int bucketId = 0; bucketId < partitioning.bucketCount(); bucketId++) {
            if (hint.saysNothingIsThere() && bucketId == partitioning.bucketOf(named)) {
                continue;
            }
            BucketReader bucket;
            try {
                bucket = buckets.of(bucketId); // there is a partition of this id in it
            } catch (PartitionLoadingException | PartitionFailedException e) {
                notServed = e; // the event may be in another one
                continue;
            }
            if (get(bucket, id, ReadHint.NONE, partitionId -> partitionId != named, visitor)) {
                return true;
            }
        }
        if (notServed != null) {
            throw notServed;
        }
        requireServiceOfAll(named);
        return false;
    }

    /** Requires service of all partitions: what was not found may be lost in any of them. */
    private void requireServiceOfAll(int firstPartitionId) throws PartitionFailedException {
        if (!anyDamage.getAsBoolean()) {
            return;
        }
        int count = partitioning.partitionCount();
        for (int i = 0; i < count; i++) {
            int partitionId = (firstPartitionId + i) % count;
            String found = damage.apply(partitionId);
            if (found != null) {
                throw new PartitionFailedException(partitionId, found, null);
            }
        }
    }

    private boolean get(
            BucketReader bucket,
            EventId id,
            ReadHint hint,
            IntPredicate partitions,
            EventVisitor visitor)
            throws IOException {

        return MappedPages.read(() -> {
            try (FrameCursor cursor = bucket.cursor()) {
                // Another event with this id may be alive.
                BucketReader.Wanted wanted =
                        (partitionId, sequence) ->
                                partitions.test(partitionId)
                                        && sequence < watermark(partitionId)
                                        && !cursor.isExpired();
                boolean found = bucket.find(id, hint, wanted, cursor);
                if (found) {
                    visitor.onEvent(cursor);
                }
                return found;
            }
        });
    }

    /**
     * Fails if the read itself finds damage. It may meet a bad index, which is then made again
     * without the lost frames: their place looks like the end of the stream and is not.
     */
    private <T> T unlessDamageIsFound(int partitionId, MappedPages.Read<T> read)
            throws IOException {
        String before = damage.apply(partitionId);
        @Nullable T result = null;
        @Nullable IOException failure = null;
        try {
            result = MappedPages.read(read);
        } catch (IOException e) {
            failure = e;
        }
        String now = damage.apply(partitionId);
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
        return streamVersion(streamId, partitionKey, watermark, ReadHint.NONE);
    }

    @Override
    public long streamVersion(
            StreamId streamId, PartitionKey partitionKey, long watermark, ReadHint hint)
            throws IOException {
        int partitionId = partitioning.partitionOf(partitionKey);
        return unlessDamageIsFound(
                partitionId,
                () -> {
                    long last = lastVersion(partitionId, streamId, partitionKey, watermark, hint);
                    return last < 0 && OwnStreams.isStrayKey(streamId, partitionKey)
                            ? lastStrayVersion(partitionId, streamId, partitionKey, watermark)
                            : last;
                });
    }

    /** Last version under a key from which the server may have taken a stream over, or -1. */
    private long lastStrayVersion(
            int partitionId, StreamId streamId, PartitionKey partitionKey, long watermark)
            throws IOException {
        long[] last = {-1};
        var _ =
                buckets.of(partitionId)
                        .scanStream(
                                partitionId,
                                streamId,
                                partitionKey,
                                new ScanRange(0, Long.MAX_VALUE, /* isBackwards= */ false),
                                Long.MAX_VALUE,
                                watermark,
                                event -> {
                                    last[0] = event.streamVersion();
                                    return true;
                                });
        return last[0];
    }

    /** Looks first in the partition of the stream's default key. */
    @Override
    public boolean hasStream(StreamId streamId, long[] watermarks) throws IOException {
        int first = partitioning.partitionOf(streamId.defaultPartitionKey());
        IOException notServed = null;
        for (int i = 0; i < watermarks.length; i++) {
            int partitionId = (first + i) % watermarks.length;
            try {
                if (hasStream(partitionId, streamId, watermarks[partitionId])) {
                    return true;
                }
            } catch (PartitionLoadingException | PartitionFailedException e) {
                notServed = e; // the stream may be in another one
            }
        }
        if (notServed != null) {
            throw notServed;
        }
        requireServiceOfAll(first);
        return false;
    }

    private boolean hasStream(int partitionId, StreamId streamId, long watermark)
            throws IOException {
        return watermark > 0
                && unlessDamageIsFound(
                        partitionId,
                        () -> {
                            long last =
                                    lastVersion(
                                            partitionId,
                                            streamId,
                                            /* partitionKey= */ null,
                                            watermark,
                                            ReadHint.NONE);
                            BucketReader bucket = buckets.of(partitionId);
                            try (FrameCursor cursor = bucket.cursor().asOf(watermark)) {
                                return last >= 0
                                        && !bucket.hasExpired(cursor, partitionId, streamId, last);
                            }
                        });
    }

    @Override
    public long lifeStart(StreamId streamId, PartitionKey partitionKey) throws IOException {
        return lifeStart(streamId, partitionKey, Long.MAX_VALUE);
    }

    @Override
    public long lifeStart(StreamId streamId, PartitionKey partitionKey, long watermark)
            throws IOException {
        return lookUp(TombstoneIndex::generationStart, streamId, partitionKey, watermark);
    }

    @Override
    public TrimDetails trimHistory(StreamId streamId, PartitionKey partitionKey, long watermark)
            throws IOException {
        return lookUp(TombstoneIndex::history, streamId, partitionKey, watermark);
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
        return unlessDamageIsFound(
                partitionId,
                () -> {
                    BucketReader bucket = buckets.of(partitionId);
                    try (FrameCursor cursor = bucket.cursor()) {
                        return query.run(
                                bucket.tombstones(), cursor, partitionId, streamId, watermark);
                    }
                });
    }

    /** Last version of a stream under this key, or under any if it is null. */
    private long lastVersion(
            int partitionId,
            StreamId streamId,
            @Nullable PartitionKey partitionKey,
            long watermark,
            ReadHint hint)
            throws IOException {
        BucketReader bucket = buckets.of(partitionId);
        StreamKey stream = StreamKey.of(streamId, partitionId);
        FoundEvent found = new FoundEvent();
        long last = bucket.lastVersion(stream, hint, found);
        // Sealed events were published before: if none has been since, they are below the
        // watermark.
        if (found.hasDefaultPartitionKey()
                && found.isSealed()
                && watermark(partitionId) == watermark) {
            boolean isAskedFor =
                    partitionKey == null || partitionKey.equals(streamId.defaultPartitionKey());
            return isAskedFor ? last : -1;
        }
        try (FrameCursor cursor = bucket.cursor()) {
            long version = bucket.moveToLast(cursor, streamId, stream, last, found);
            if (version < 0) {
                return last; // all of its events are lost or gone
            }
            if (partitionKey != null && !cursor.frame().hasPartitionKey(partitionKey)) {
                return -1;
            }
            if (cursor.partitionSequence() < watermark) {
                return last; // lost versions after it were confirmed long ago
            }
            do {
                long given = bucket.lastVersionUpTo(stream, version - 1, found);
                version = bucket.moveToLast(cursor, streamId, stream, given, found);
                if (version < 0) {
                    return given;
                }
            } while (cursor.partitionSequence() >= watermark);
            boolean isOfOtherKey =
                    partitionKey != null && !cursor.frame().hasPartitionKey(partitionKey);
            return isOfOtherKey ? -1 : version;
        }
    }

    @Override
    public ExpiredRange expiredRange(int partitionId, long firstSequence, long endSequence)
            throws IOException {
        return unlessDamageIsFound(
                partitionId,
                () ->
                        buckets.of(partitionId)
                                .expiredRange(partitionId, firstSequence, endSequence));
    }

    @Override
    public StreamPage listStreams(StreamRange range, int count, long[] watermarks)
            throws IOException {
        List<StreamPage> pages = new ArrayList<>();
        for (int bucketId = 0; bucketId < partitioning.bucketCount(); bucketId++) {
            if (isWanted(bucketId, watermarks)) {
                StreamLister lister = buckets.of(/* partitionId= */ bucketId).lister();
                pages.add(
                        MappedPages.read(
                                () -> lister.list(range, count, id -> watermarks[id] > 0)));
            }
        }
        requireUndamaged(watermarks);
        return StreamPage.merge(pages, count);
    }

    /** Refuses damaged partitions: they may have more streams than those that were found. */
    private void requireUndamaged(long[] watermarks) throws PartitionFailedException {
        for (int id = 0; id < watermarks.length; id++) {
            String found = watermarks[id] > 0 ? damage.apply(id) : null;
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
        EventTally tally = new EventTally();
        for (int bucketId = 0; bucketId < partitioning.bucketCount(); bucketId++) {
            if (isWanted(bucketId, watermarks)) {
                StreamLister lister = buckets.of(/* partitionId= */ bucketId).lister();
                tally.add(
                        MappedPages.read(() ->
                                prefix.length == 0
                                        ? lister.count(by, wanted)
                                        : lister.count(prefix, wanted)));
            }
        }
        requireUndamaged(watermarks);
        return tally.counts();
    }

    private boolean isWanted(int bucketId, long[] watermarks) {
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
                range.isBackwards() && OwnStreams.isStrayKey(streamId, partitionKey)
                        ? range.upTo(streamVersion(streamId, partitionKey, watermark))
                        : range;
        return unlessDamageIsFound(
                partitionId,
                () ->
                        buckets.of(partitionId)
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
            int partitionId, ScanRange range, long count, long watermark, EventVisitor visitor)
            throws IOException {
        return unlessDamageIsFound(
                partitionId,
                () ->
                        buckets.of(partitionId)
                                .scanPartition(partitionId, range, count, watermark, visitor));
    }
}
