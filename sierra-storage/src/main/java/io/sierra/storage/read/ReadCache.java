package io.sierra.storage.read;

import io.sierra.protocol.id.EventId;
import io.sierra.protocol.id.PartitionKey;
import io.sierra.protocol.id.StreamId;
import io.sierra.storage.concurrent.Published;
import io.sierra.storage.erase.Expiry;
import io.sierra.storage.erase.Tombstone;
import io.sierra.storage.erase.TombstoneSet;
import io.sierra.storage.index.FrameLocation;
import io.sierra.storage.index.IndexInputSink;
import io.sierra.storage.index.StreamKey;
import io.sierra.storage.io.MappedPageGuard;
import io.sierra.storage.read.ReadCacheTable.Entry;
import io.sierra.storage.segment.FrameReader;
import java.io.IOException;
import java.lang.invoke.VarHandle;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Copies of a bucket's recently read streams and events, which an event loop can read without
 * touching a file. Thread-safe and lock-free.
 *
 * <p>The copy of a stream always reaches the stream's end. Three rules keep it correct:
 *
 * <ol>
 *   <li>A read that fills the cache takes the stream's entry before it reads the index or the
 *       tombstones, and stores its copy only if that entry is still in the table.
 *   <li>A commit replaces the entry after it has updated the index, and before the watermark moves.
 *   <li>A tombstone replaces the entry after the tombstone has become visible to readers.
 * </ol>
 *
 * <p>So a fill either sees a concurrent change or fails to store its copy. The key of a single
 * event includes the bucket's count of tombstones, so any tombstone invalidates all of those. A
 * lookup by id takes its entry after the read, and so checks the tombstones again.
 */
public final class ReadCache {
    /** A commit verifies the frame once for each cached event, so it skips longer frames. */
    private static final int MAX_FRAME_BYTES = 16 << 10;

    private final TombstoneSet erasures;

    /** Null until the first lookup, so a store without a front end pays nothing. */
    @Published private volatile @Nullable ReadCacheTable table;

    public ReadCache(TombstoneSet erasures) {
        this.erasures = erasures;
    }

    /** Returns true for the scans that the cache serves: ascending and unfiltered. */
    public static boolean isCacheable(ScanRange range) {
        return !range.isBackwards() && range.selection().isEverything() && !range.hasStart();
    }

    /** Returns a reader of a stream's copy, or null. A repeated miss asks for a fill. */
    public @Nullable EventReader find(StreamKey stream, long capacityBytes, EventReader store) {
        return find(stream.high(), stream.low(), ReadCacheTable.STREAM, capacityBytes, store);
    }

    /** Returns a reader of an event's copy, or null. A repeated miss asks for a fill. */
    public @Nullable EventReader find(EventId id, long capacityBytes, EventReader store) {
        return find(
                id.mostSignificantBits(),
                id.leastSignificantBits(),
                generation(),
                capacityBytes,
                store);
    }

    /** Drops all copies. */
    public void clear() {
        table = null;
    }

    private long generation() {
        return Integer.toUnsignedLong(erasures.totalAddedCount());
    }

    private @Nullable EventReader find(
            long high, long low, long generation, long capacityBytes, EventReader store) {
        ReadCacheTable current = table;
        if (current == null || current.capacityBytes != capacityBytes) {
            current = new ReadCacheTable(capacityBytes);
            table = current; // a race discards one table, and with it all that was filled
        }
        Entry entry = current.find(high, low, generation);
        if (entry == null) {
            current.onMiss(high, low, generation);
        }
        return entry == null || entry.events == null
                ? null
                : new CachedEventReader(entry.events, store);
    }

    /** Returns a fill for a scan that is about to start, or null if none is wanted. */
    public @Nullable ReadCacheLoader loaderForScan(
            int partitionId, StreamId id, PartitionKey key, ScanRange range, long watermark) {
        return isCacheable(range)
                ? fill(
                        partitionId,
                        id,
                        key,
                        range.first(),
                        watermark,
                        copy -> copy.coveredFrom() <= range.first())
                : null;
    }

    /** Returns a fill for a version lookup that is about to start, or null if none is wanted. */
    public @Nullable ReadCacheLoader loaderForVersionLookup(
            int partitionId, StreamId id, PartitionKey key, long watermark) {
        return fill(
                partitionId,
                id,
                key,
                Long.MAX_VALUE,
                watermark,
                copy -> copy.lastSequence() != CachedEvents.UNKNOWN);
    }

    private @Nullable ReadCacheLoader fill(
            int partitionId,
            StreamId id,
            PartitionKey key,
            long from,
            long watermark,
            Predicate<CachedEvents> isSufficient) {
        ReadCacheTable current = table;
        if (current == null) {
            return null;
        }
        StreamKey stream = StreamKey.of(id, partitionId);
        Entry entry = current.find(stream.high(), stream.low(), ReadCacheTable.STREAM);
        if (entry == null
                || (entry.events != null && isSufficient.test(entry.events))
                || entry.backoff-- > 0) {
            return null;
        }
        CachedEvents empty = CachedEvents.empty(id, key, partitionId, watermark, from);
        return new ReadCacheLoader(current, entry, erasures, empty);
    }

    /** Stores the cursor's event, which was found by its id, if a lookup has asked for it. */
    public void offer(FrameCursor cursor) {
        ReadCacheTable current = table;
        Entry entry =
                current == null
                        ? null
                        : current.find(
                                cursor.eventIdMostSignificantBits(),
                                cursor.eventIdLeastSignificantBits(),
                                generation());
        if (current != null && entry != null && entry.events == null) {
            PartitionKey key = cursor.frame().partitionKey();
            CachedEvents empty =
                    CachedEvents.empty(cursor.frame().streamId(), key, cursor.partitionId(), 0, 0);
            ReadCacheLoader fill = new ReadCacheLoader(current, entry, erasures, empty);
            fill.add(cursor);
            fill.endEventLookup();
        }
    }

    /** Drops the copies that a new tombstone may cover. */
    public void onTombstone(Tombstone tombstone) {
        ReadCacheTable current = table;
        if (tombstone.expiry() instanceof Expiry.Prefix) {
            table = null;
        } else if (current != null) {
            for (Tombstone part : tombstone.splitByStream()) {
                StreamKey stream = StreamKey.of(part.streamId(), part.partitionId());
                update(current, stream.high(), stream.low(), _ -> null);
            }
        }
    }

    /** Returns true if a log entry that was just indexed must be passed to {@link #onCommit}. */
    public boolean needsCommitNotification() {
        VarHandle.fullFence(); // orders the writes to the index before the reads of the table
        return table != null;
    }

    /** Adds a committed event of a segment to the copy of its stream. */
    public void onCommit(
            IndexInputSink.Item item,
            int segmentNumber,
            int frameBytes,
            Supplier<FrameCursor> cursors) {
        ReadCacheTable current = table;
        if (item instanceof IndexInputSink.Loss) {
            table = null; // a replica learns of expired events without their tombstone
        } else if (current != null && item instanceof IndexInputSink.Event event) {
            long location = FrameLocation.pack(segmentNumber, event.frameFileOffset());
            update(
                    current,
                    event.streamKeyHigh(),
                    event.streamKeyLow(),
                    entry -> {
                        // A stream that is written more often than read is not worth the copying.
                        boolean isRead =
                                entry.unreadFrame == FrameLocation.NONE
                                        || entry.unreadFrame == location;
                        entry.unreadFrame = location;
                        return entry.events == null || !isRead || frameBytes > MAX_FRAME_BYTES
                                ? null
                                : extend(
                                        entry.events,
                                        event,
                                        location,
                                        cursors,
                                        current.maxEntryBytes());
                    });
        }
    }

    /** Reads the event back from the page cache, to which the bucket has just written it. */
    private @Nullable CachedEvents extend(
            CachedEvents copy,
            IndexInputSink.Event event,
            long location,
            Supplier<FrameCursor> cursors,
            int maxBytes) {
        try (FrameCursor cursor = cursors.get()) {
            return MappedPageGuard.<@Nullable CachedEvents>read(() -> {
                FrameReader frame = cursor.moveTo(location);
                frame.moveToEvent((int) (event.partitionSequence() - frame.firstSequence()));
                return ReadCacheLoader.extend(copy, cursor, erasures, maxBytes);
            });
        } catch (IOException _) {
            return null; // the next read of the stream reports the problem
        }
    }

    /** Replaces every entry of a stream, even if a fill replaces that entry at the same time. */
    private static void update(
            ReadCacheTable table,
            long high,
            long low,
            Function<Entry, @Nullable CachedEvents> change) {
        int first = table.firstSlotOf(high, low);
        for (int slot = first; slot < first + ReadCacheTable.WAYS; slot++) {
            Entry entry = table.at(slot);
            while (entry != null
                    && entry.hasKey(high, low, ReadCacheTable.STREAM)
                    && !table.replace(entry, change.apply(entry))) {
                entry = table.at(slot);
            }
        }
    }
}
