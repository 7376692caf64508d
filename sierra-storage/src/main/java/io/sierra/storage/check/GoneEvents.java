package io.sierra.storage.check;

import io.sierra.storage.erase.Erasure;
import io.sierra.storage.index.FrameLocation;
import io.sierra.storage.log.UnconfirmedEntry;
import io.sierra.storage.segment.FrameKind;
import io.sierra.storage.segment.FrameReader;
import io.sierra.storage.segment.SegmentId;
import java.io.IOException;
import java.util.BitSet;
import java.util.HashMap;
import java.util.Map;
import java.util.TreeMap;

/** Follows the expired events of a bucket, and the orders that account for them. */
final class GoneEvents {
    /**
     * Numbers of expired events in the frames of this segment that are not confirmed, by offset.
     */
    private final Map<Long, Long> unconfirmed = new HashMap<>();

    /** {@link FrameLocation} of a partition's first gone frame after its last order to expire. */
    private final Map<Integer, Long> unordered = new TreeMap<>();

    /** Sequence of each partition's last order to expire. */
    private final Map<Integer, Long> lastOrders = new HashMap<>();

    /** Segments with gone frames or trims. */
    private final BitSet withSurplusEntries = new BitSet();

    /** Segments with keys in their index that stand for no live event. */
    private final BitSet withDeadKeys = new BitSet();

    /** Time of its last rewrite, by segment, as the file that was read tells. */
    private final Map<Integer, Long> rewriteNanos = new HashMap<>();

    private long count;
    private long marked;

    /** Takes the next valid frame. */
    void onFrame(FrameReader frame) {
        int segment = frame.segment().segmentNumber();
        long events = 0;
        if (frame.kind() == FrameKind.CHECKPOINT) {
            unconfirmed.clear();
            rewriteNanos.put(segment, frame.erasedNanos());
        } else if (frame.kind() == FrameKind.GONE) {
            withSurplusEntries.set(segment);
            events = frame.endSequence() - frame.firstSequence();
        } else if (frame.kind() == FrameKind.ERASED) {
            for (frame.rewindEvents(); frame.nextEvent(); ) {
                events += frame.isExpired() ? 1 : 0;
            }
            frame.rewindEvents();
        }
        if (events > 0) {
            withDeadKeys.set(segment);
            unconfirmed.put(frame.fileOffset(), events);
        }
    }

    /** Takes an entry that stays in its log. */
    void onConfirmed(int partitionId, UnconfirmedEntry entry) {
        Long events = unconfirmed.isEmpty() ? null : unconfirmed.remove(entry.fileOffset());
        Erasure order = entry.erasure();
        if (events != null) {
            count += events;
            if (entry.lost() == null) {
                marked += events;
            } else {
                unordered.putIfAbsent(
                        partitionId, FrameLocation.pack(entry.segmentNumber(), entry.fileOffset()));
            }
        } else if (order != null && order.expiry() != null) {
            unordered.remove(partitionId);
            lastOrders.put(partitionId, entry.firstSequence());
            withDeadKeys.set(entry.segmentNumber());
            withSurplusEntries.set(entry.segmentNumber());
        }
    }

    /** Number of expired events. */
    long count() {
        return count;
    }

    /** Number of those that are still in their frames, empty and marked. */
    long marked() {
        return marked;
    }

    /**
     * Whether an index of a segment may have optional entries: for expired events, or for trims.
     */
    boolean mayHaveSurplusEntries(int segment) {
        return withSurplusEntries.get(segment);
    }

    /** Whether a key in the index of a segment may be of no stream with events. */
    boolean mayHaveDeadKeys(int segment) {
        return withDeadKeys.get(segment);
    }

    /** Whether an event has an order to expire behind it. */
    boolean mayHaveExpired(int partitionId, long sequence) {
        return sequence < lastOrders.getOrDefault(partitionId, 0L);
    }

    /** Whether a server has written a segment again since it was read. */
    boolean isRewritten(StoreFiles files, SegmentId segment) throws IOException {
        Long read = rewriteNanos.get(segment.segmentNumber());
        return read != null && files.erasedNanos(segment) != read;
    }

    /** {@link FrameLocation}s of gone frames without a later order, by partition. */
    Map<Integer, Long> withoutOrder() {
        return unordered;
    }
}
