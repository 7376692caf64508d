package io.sierra.storage.read;

import io.sierra.storage.erase.Tombstone;
import io.sierra.storage.index.BucketIndex;
import io.sierra.storage.index.FoundEvent;
import io.sierra.storage.index.StreamKey;
import io.sierra.storage.io.MappedPageGuard;
import io.sierra.storage.segment.FrameReader;
import io.sierra.storage.selection.TombstoneRanges;
import java.io.IOException;
import java.lang.ref.SoftReference;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Computes from the log, and caches, the ranges of sequences that tombstones may have changed in
 * each partition of a bucket ({@link TombstoneRanges}). Thread-safe.
 */
final class TombstoneRangeCache {
    /** The most tombstones that one lookup reads, which bounds the delay of a page. */
    private static final int MAX_READS = 256;

    private final BucketIndex index;
    private final Supplier<FrameCursor> cursors;

    /** By partition id. A race or a cleared reference only repeats reads. */
    private final Map<Integer, SoftReference<Known>> known = new ConcurrentHashMap<>();

    /** The sequences that tombstones {@code first} to {@code end} (exclusive) cover. */
    private record Known(long first, long end, TombstoneRanges ranges) {}

    TombstoneRangeCache(BucketIndex index, Supplier<FrameCursor> cursors) {
        this.index = index;
        this.cursors = cursors;
    }

    /**
     * Returns the ranges of all tombstones from a sequence on, because earlier tombstones cover
     * only earlier events. Returns null if tombstones remain for the next call, or cannot be read.
     */
    @Nullable TombstoneRanges from(int partitionId, long sequence) throws IOException {
        StreamKey stream = StreamKey.of(Tombstone.STREAM, partitionId);
        long end = index.lastStreamVersion(stream.high(), stream.low()) + 1;
        if (end == 0) {
            return TombstoneRanges.NONE;
        }
        FoundEvent found = new FoundEvent();
        long start =
                index.lastSequenceUpTo(partitionId, sequence, found) < 0 ? 0 : found.location();
        SoftReference<Known> cached = known.get(partitionId);
        Known read =
                Objects.requireNonNullElse(
                        cached == null ? null : cached.get(),
                        new Known(end, end, TombstoneRanges.NONE));
        try (FrameCursor cursor = cursors.get()) {
            for (int reads = 0; reads < MAX_READS; reads++) {
                boolean isNew = read.end < end;
                long number = isNew ? read.end : read.first - 1;
                boolean exists =
                        index.lastStreamVersionUpTo(stream.high(), stream.low(), number, found)
                                >= 0;
                if (!isNew && (!exists || found.location() < start)) {
                    return read.ranges;
                }
                FrameReader frame = exists ? cursor.moveToUnlessCompacted(found.location()) : null;
                TombstoneRanges ranges =
                        add(frame == null ? null : Tombstone.readFrom(frame), read.ranges, cursor);
                MappedPageGuard.throwPendingError();
                read =
                        new Known(
                                Math.min(read.first, number),
                                Math.max(read.end, number + 1),
                                ranges);
                known.put(partitionId, new SoftReference<>(read));
            }
        } catch (ReaderPoolGuard.InArchiveException e) {
            throw e;
        } catch (IOException _) {
            // The scan reports the error if the scan reaches the tombstone.
        }
        return null;
    }

    private TombstoneRanges add(
            @Nullable Tombstone tombstone, TombstoneRanges before, FrameCursor cursor)
            throws IOException {
        if (tombstone == null) {
            return before;
        }
        if (tombstone.expiry() == null && tombstone.firstSequence() == 0) {
            return before.withErasure(firstSequenceOf(tombstone, cursor), tombstone.lastSequence());
        }
        TombstoneRanges ranges = before.withTombstone(tombstone);
        // The range for a deleted stream's snapshots starts at 0, but most streams have none.
        for (Tombstone part : tombstone.splitByStream()) {
            StreamKey stream = StreamKey.of(part.streamId(), part.partitionId());
            if (!part.equals(tombstone)
                    && index.lastStreamVersion(stream.high(), stream.low()) >= 0) {
                ranges = ranges.withTombstone(part);
            }
        }
        return ranges;
    }

    /** Narrows an erasure of trimmed events, whose range starts with the partition. */
    private long firstSequenceOf(Tombstone erasure, FrameCursor cursor) throws IOException {
        StreamKey key = StreamKey.of(erasure.streamId(), erasure.partitionId());
        long version = index.firstStreamVersionFrom(key.high(), key.low(), erasure.firstVersion());
        FoundEvent found = new FoundEvent();
        FrameReader frame =
                version >= 0
                                && index.lastStreamVersionUpTo(
                                                key.high(), key.low(), version, found)
                                        == version
                        ? cursor.moveToHeader(found.location())
                        : null;
        return frame == null ? 0 : frame.firstSequence();
    }
}
