package io.sierra.storage.bucket;

import io.sierra.protocol.id.PartitionKey;
import io.sierra.protocol.id.StreamId;
import io.sierra.storage.concurrent.Counter;
import io.sierra.storage.concurrent.OwnedBy;
import io.sierra.storage.erase.TrimTombstoneMetadata;
import io.sierra.storage.index.FoundEvent;
import io.sierra.storage.index.FrameLocation;
import io.sierra.storage.index.StreamKey;
import io.sierra.storage.io.MappedPageGuard;
import io.sierra.storage.read.BucketReader;
import io.sierra.storage.read.FrameCursor;
import io.sierra.storage.read.PrefetchedLookup;
import io.sierra.storage.segment.FrameReader;
import java.io.IOException;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Tracks the head of each stream in a bucket, including uncommitted events, to validate appends.
 *
 * <p>This is a fixed-size, set-associative cache in front of the indexes. An uncommitted head
 * exists only here, so it is never evicted. If a set is full of such heads, further heads go to an
 * overflow map until they are committed.
 */
@OwnedBy(OwnedBy.Role.BUCKET)
final class StreamHeadCache {
    /**
     * The head of a stream.
     *
     * @param streamVersion version of the last event, which may be lost
     * @param partitionSequence sequence of the last existing event, to check whether it is
     *     committed; 0 if the head came from an index, which holds only committed events
     * @param millis timestamp of that event; {@link #UNKNOWN_TIME} if the head came from an index
     */
    record StreamHead(
            long streamVersion, PartitionKey partitionKey, long partitionSequence, long millis) {
        StreamHead(long streamVersion, PartitionKey partitionKey, long partitionSequence) {
            this(streamVersion, partitionKey, partitionSequence, UNKNOWN_TIME);
        }
    }

    private static final long UNKNOWN_TIME = -1;

    private static final int WAYS = 8;

    /** Longs per slot: high half of the stream key, time, version, key (2), sequence, partition. */
    private static final int LONGS = 7;

    private static final int TIME = 1;
    private static final int VERSION = 2;
    private static final int PARTITION_KEY = 3;
    private static final int SEQUENCE = 5;

    /** Offset of the slot field with the partition id (low 16 bits) and cache generation. */
    private static final int PARTITION = 6;

    private static final int ID_BITS = 16;

    static final int BYTES_PER_HEAD = (LONGS + 1) * Long.BYTES;

    private final BucketReader reader;
    private final AppendValidationPrefetcher prefetch;
    private final WatermarkSource confirmed;
    private final @Nullable Page[] pages;
    private final int setCount;
    private final Map<StreamKey, OverflowEntry> overflow = new HashMap<>();

    /** Uncommitted tombstones that delete a whole stream, which readers do not see yet. */
    private final Map<StreamKey, PendingDeletion> pendingDeletions = new HashMap<>();

    private int victim;

    /**
     * Cache generation by partition id; 0 beyond the array. {@link #forget} increments the
     * generation, which invalidates the partition's cached heads.
     */
    private int[] generations = {};

    /** Keeps the JIT from eliminating the reads in {@link #touch}. */
    @SuppressWarnings("unused")
    private long touched;

    private final Counter hits = new Counter();
    private final Counter misses = new Counter();

    /**
     * A group of sets, allocated on first use to keep startup fast. Streams hash to all pages, so
     * only a store with few streams leaves pages unallocated.
     */
    private static final class Page {
        /** Limits a page to 128 KiB of heads and tags. */
        static final int MAX_SETS = 256;

        final long[] heads;

        /** Low halves of the stream keys, stored apart so that a probe reads two cache lines. */
        final long[] tags;

        Page(int sets) {
            heads = new long[sets * WAYS * LONGS];
            tags = new long[sets * WAYS];
        }
    }

    /** Supplies the watermark of a partition. */
    interface WatermarkSource {
        /** Returns the exclusive end of the partition's committed sequences. */
        long end(int partitionId);
    }

    private record OverflowEntry(int partitionId, StreamHead head) {}

    private record PendingDeletion(int partitionId, long lastVersion, long tombstoneSequence) {}

    StreamHeadCache(
            BucketReader reader,
            AppendValidationPrefetcher prefetch,
            WatermarkSource confirmed,
            long capacityBytes) {
        this.prefetch = prefetch;
        this.reader = reader;
        this.confirmed = confirmed;
        long setBytes = (long) WAYS * BYTES_PER_HEAD;
        this.setCount = Math.clamp(capacityBytes / setBytes, 1, 1 << 24);
        this.pages = new @Nullable Page[Math.ceilDiv(setCount, Page.MAX_SETS)];
    }

    long hits() {
        return hits.get();
    }

    long misses() {
        return misses.get();
    }

    /**
     * Returns the head of a stream, or null if the stream has no event.
     *
     * @param requestedKey the append's partition key; assumed to be the stream's key if all the
     *     stream's events are lost or expired
     */
    @Nullable StreamHead find(
            int partitionId, StreamId streamId, StreamKey stream, PartitionKey requestedKey)
            throws IOException {
        if (!overflow.isEmpty()) {
            OverflowEntry entry = overflow.get(stream);
            if (entry != null) {
                return entry.head();
            }
        }
        Page page = pageOf(stream);
        int slot = slotOf(page, stream);
        if (slot >= 0) {
            hits.add(1);
            return headAt(page, slot);
        }
        misses.add(1);
        PrefetchedLookup hint = prefetch.hintOfStream(stream);
        // These two cases read no file, so they skip the slow check for failed page reads.
        if (hint.isKnownAbsent()) {
            return null;
        }
        if (hint.number() >= 0 && hint.hasDefaultPartitionKey()) {
            return put(partitionId, stream, headOf(streamId, hint.number()));
        }
        return MappedPageGuard.read(
                () -> readHead(partitionId, streamId, stream, requestedKey, hint));
    }

    /**
     * Loads into the CPU cache the slots where these streams are cached, or else where they will be
     * inserted (see {@link io.sierra.storage.index.IndexPrefetchBatch}).
     */
    void touch(List<StreamKey> streams) {
        long sum = 0;
        for (int i = 0; i < streams.size(); i++) {
            long[] tags = pageOf(streams.get(i)).tags;
            int first = firstSlot(streams.get(i)) / LONGS;
            sum += tags[first] + tags[first + WAYS - 1]; // usually two cache lines
        }
        int[] slots = new int[streams.size()];
        for (int i = 0; i < streams.size(); i++) {
            StreamKey stream = streams.get(i);
            Page page = pageOf(stream);
            int first = firstSlot(stream) / LONGS;
            int wanted = first + ((victim + i) & (WAYS - 1));
            for (int way = first; way < first + WAYS; way++) {
                wanted = page.tags[way] == stream.low() ? way : wanted;
            }
            slots[i] = wanted * LONGS;
        }
        // In the loop above, each mispredicted comparison would keep these misses from overlapping.
        for (int i = 0; i < slots.length; i++) {
            long[] heads = pageOf(streams.get(i)).heads;
            sum += heads[slots[i]] + heads[slots[i] + LONGS - 1];
        }
        touched = sum;
    }

    boolean isCached(StreamKey stream) {
        return slotOf(pageOf(stream), stream) >= 0 || overflow.containsKey(stream);
    }

    private @Nullable StreamHead readHead(
            int partitionId,
            StreamId streamId,
            StreamKey stream,
            PartitionKey requestedKey,
            PrefetchedLookup hint)
            throws IOException {
        FoundEvent found = new FoundEvent();
        long version = reader.lastVersion(stream, hint, found);
        if (version < 0) {
            return null;
        }
        if (found.hasDefaultPartitionKey()) {
            return cache(partitionId, stream, headOf(streamId, version));
        }
        PartitionKey listed =
                reader.partitionKeyOfArchivedStream(streamId, partitionId, version, found);
        if (listed != null) {
            return cache(
                    partitionId,
                    stream,
                    new StreamHead(version, listed, /* partitionSequence= */ 0));
        }
        try (FrameCursor cursor = reader.cursorForWriterThread()) {
            FrameReader frame = cursor.moveToHeader(found.location());
            if (frame != null && !frame.kind().isGapMarker()) {
                // All events of a frame share one key, so there is no need to locate the event.
                return cache(partitionId, stream, new StreamHead(version, frame.partitionKey(), 0));
            }
            if (reader.moveToLastSurvivingEvent(cursor, streamId, stream, version, found) < 0) {
                return new StreamHead(version, requestedKey, /* partitionSequence= */ 0);
            }
            PartitionKey key = cursor.frame().partitionKey();
            return cache(
                    partitionId, stream, new StreamHead(version, key, cursor.partitionSequence()));
        }
    }

    /** Records an uncommitted tombstone that ends a stream generation at {@code lastVersion}. */
    void putPendingDeletion(
            int partitionId, StreamId streamId, long lastVersion, long tombstoneSequence) {
        pendingDeletions.merge(
                StreamKey.of(streamId, partitionId),
                new PendingDeletion(partitionId, lastVersion, tombstoneSequence),
                (earlier, later) -> earlier.lastVersion() >= later.lastVersion() ? earlier : later);
    }

    /** Returns true if the stream's last event, and therefore all its events, have expired. */
    boolean hasExpired(int partitionId, StreamId streamId, StreamHead head) throws IOException {
        PendingDeletion end =
                pendingDeletions.isEmpty()
                        ? null
                        : pendingDeletions.get(StreamKey.of(streamId, partitionId));
        if (end != null && end.lastVersion() == head.streamVersion()) {
            return true;
        }
        return MappedPageGuard.read(() -> {
            try (FrameCursor cursor = reader.cursorForWriterThread()) {
                return reader.hasExpired(cursor, partitionId, streamId, head.streamVersion());
            }
        });
    }

    /** Returns the later of {@code millis} and the timestamp of the stream's last event. */
    long notBeforeLast(long millis, int partitionId, StreamId streamId, StreamHead head)
            throws IOException {
        return head.millis() != UNKNOWN_TIME
                ? Math.max(millis, head.millis())
                : MappedPageGuard.read(() -> notBeforeStored(millis, partitionId, streamId));
    }

    private long notBeforeStored(long millis, int partitionId, StreamId streamId)
            throws IOException {
        StreamKey stream = StreamKey.of(streamId, partitionId);
        FoundEvent found = new FoundEvent();
        long version = reader.lastVersion(stream, prefetch.hintOfStream(stream), found);
        if (version < 0) {
            return millis;
        }
        try (FrameCursor cursor = reader.cursorForWriterThread()) {
            long trimmed =
                    reader.tombstoneIndex()
                            .lastTrimmedMillisIfEmpty(
                                    cursor, partitionId, streamId, version, found.location());
            if (trimmed != TrimTombstoneMetadata.UNKNOWN) {
                return Math.max(millis, trimmed);
            }
            return endsBy(FrameLocation.segmentNumber(found.location()), millis)
                            || reader.moveToLastSurvivingEvent(
                                            cursor, streamId, stream, version, found)
                                    < 0
                    ? millis
                    : Math.max(millis, cursor.timestampNanos() / BucketStore.NANOS_PER_MILLI);
        }
    }

    /** Returns true if the segment has no event after {@code millis}, which saves a frame read. */
    private boolean endsBy(int segmentNumber, long millis) {
        return reader.segmentTimeRanges()
                .get(segmentNumber)
                .filter(range -> range.lastNanos() / BucketStore.NANOS_PER_MILLI <= millis)
                .isPresent();
    }

    /** Creates the head of a stream that, according to the index, has its default partition key. */
    private static StreamHead headOf(StreamId streamId, long version) {
        return new StreamHead(version, streamId.defaultPartitionKey(), /* partitionSequence= */ 0);
    }

    /** Caches a head that was read from disk, unless a failed page read has invalidated it. */
    private StreamHead cache(int partitionId, StreamKey stream, StreamHead head) {
        MappedPageGuard.throwPendingError();
        return put(partitionId, stream, head);
    }

    void forget(int partitionId) {
        overflow.values().removeIf(entry -> entry.partitionId() == partitionId);
        pendingDeletions.values().removeIf(end -> end.partitionId() == partitionId);
        if (partitionId >= generations.length) {
            generations = Arrays.copyOf(generations, partitionId + 1);
        }
        generations[partitionId]++;
    }

    private long generationOf(int partitionId) {
        return partitionId < generations.length ? generations[partitionId] : 0;
    }

    private boolean isInvalidated(long partition) {
        return partition >>> ID_BITS != generationOf(idOf(partition));
    }

    private static int idOf(long partition) {
        return (int) partition & ((1 << ID_BITS) - 1);
    }

    /** Stores and returns the new head of a stream. */
    StreamHead put(int partitionId, StreamKey stream, StreamHead head) {
        if (!overflow.isEmpty()) {
            overflow.remove(stream);
        }
        Page page = pageOf(stream);
        int slot = slotOf(page, stream);
        if (slot < 0) {
            slot = evict(page, stream);
        }
        if (slot < 0) {
            overflow.put(stream, new OverflowEntry(partitionId, head));
            return head;
        }
        page.tags[slot / LONGS] = stream.low();
        long[] heads = page.heads;
        heads[slot] = stream.high();
        heads[slot + TIME] = head.millis();
        heads[slot + VERSION] = head.streamVersion() + 1;
        heads[slot + PARTITION_KEY] = head.partitionKey().mostSignificantBits();
        heads[slot + PARTITION_KEY + 1] = head.partitionKey().leastSignificantBits();
        heads[slot + SEQUENCE] = head.partitionSequence();
        heads[slot + PARTITION] = generationOf(partitionId) << ID_BITS | partitionId;
        return head;
    }

    private int slotOf(Page page, StreamKey stream) {
        long[] heads = page.heads;
        int first = firstSlot(stream);
        for (int way = 0; way < WAYS; way++) {
            if (page.tags[first / LONGS + way] == stream.low()) {
                int slot = first + way * LONGS;
                if (heads[slot] == stream.high()
                        && heads[slot + VERSION] != 0
                        && !isInvalidated(heads[slot + PARTITION])) {
                    return slot;
                }
            }
        }
        return -1;
    }

    /** Returns a reusable slot in the stream's set, or -1 if all slots hold uncommitted heads. */
    private int evict(Page page, StreamKey stream) {
        long[] heads = page.heads;
        int first = firstSlot(stream);
        for (int way = 0; way < WAYS; way++) {
            // Unused slots have tag 0, which is rare otherwise, so this mostly reads only tags.
            if (page.tags[first / LONGS + way] == 0 && heads[first + way * LONGS + VERSION] == 0) {
                return first + way * LONGS;
            }
        }
        for (int way = 0; way < WAYS; way++) {
            int slot = first + (victim++ & (WAYS - 1)) * LONGS;
            long partition = heads[slot + PARTITION];
            if (isInvalidated(partition)
                    || heads[slot + SEQUENCE] < confirmed.end(idOf(partition))) {
                return slot;
            }
        }
        return -1;
    }

    /** Removes the overflow heads that are now committed, and so can be found in the indexes. */
    void dropCommittedOverflow() {
        if (overflow.isEmpty()) {
            return;
        }
        overflow.values()
                .removeIf(entry ->
                        entry.head().partitionSequence() < confirmed.end(entry.partitionId()));
    }

    /** Removes the stream deletions that are now committed, and so are visible to readers. */
    void dropCommittedDeletions() {
        if (!pendingDeletions.isEmpty()) {
            pendingDeletions
                    .values()
                    .removeIf(end -> end.tombstoneSequence() < confirmed.end(end.partitionId()));
        }
    }

    private Page pageOf(StreamKey stream) {
        int number = setOf(stream) / Page.MAX_SETS;
        Page page = pages[number];
        if (page == null) {
            page = new Page(Math.min(setCount - number * Page.MAX_SETS, Page.MAX_SETS));
            pages[number] = page;
        }
        return page;
    }

    /** Returns the first slot of the stream's set, relative to its page. */
    private int firstSlot(StreamKey stream) {
        return setOf(stream) % Page.MAX_SETS * WAYS * LONGS;
    }

    private int setOf(StreamKey stream) {
        return (int) Math.unsignedMultiplyHigh(stream.high(), setCount);
    }

    private static StreamHead headAt(Page page, int slot) {
        long[] heads = page.heads;
        return new StreamHead(
                heads[slot + VERSION] - 1,
                new PartitionKey(heads[slot + PARTITION_KEY], heads[slot + PARTITION_KEY + 1]),
                heads[slot + SEQUENCE],
                heads[slot + TIME]);
    }
}
