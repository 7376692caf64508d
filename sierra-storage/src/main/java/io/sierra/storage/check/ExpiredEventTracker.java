package io.sierra.storage.check;

import io.sierra.storage.erase.Tombstone;
import io.sierra.storage.index.FrameLocation;
import io.sierra.storage.log.UncommittedEntry;
import io.sierra.storage.segment.FrameReader;
import io.sierra.storage.segment.SegmentId;
import java.io.IOException;
import java.util.BitSet;
import java.util.HashMap;
import java.util.Map;
import java.util.TreeMap;

/**
 * Tracks the events that compaction has removed from a bucket as expired, during an integrity check
 * of the store. The check uses it to confirm that a tombstone (a deletion record) explains each
 * removal, and to know which indexes may legitimately still list the events.
 */
final class ExpiredEventTracker {
    /** The expired event count of each uncommitted frame in the current segment, by offset. */
    private final Map<Long, Long> uncommitted = new HashMap<>();

    /** By partition, the location of the first GONE frame after the last expiry tombstone. */
    private final Map<Integer, Long> withoutTombstone = new TreeMap<>();

    /** The sequence of each partition's last expiry tombstone. */
    private final Map<Integer, Long> lastTombstones = new HashMap<>();

    /** Segments whose indexes may have extra entries for expired events or trims. */
    private final BitSet withSurplusEntries = new BitSet();

    /** Segments whose index has stream keys without a live event. */
    private final BitSet withDeadKeys = new BitSet();

    /** The time of each segment's last compaction, according to the file that was read. */
    private final Map<Integer, Long> rewriteNanos = new HashMap<>();

    private long count;
    private long marked;

    void onFrame(FrameReader frame) {
        int segment = frame.segment().segmentNumber();
        long events = 0;
        switch (frame.kind()) {
            case CHECKPOINT -> {
                uncommitted.clear();
                rewriteNanos.put(segment, frame.lastCompactionNanos());
            }
            case GONE -> {
                withSurplusEntries.set(segment);
                events = frame.endSequence() - frame.firstSequence();
            }
            case ERASED -> {
                for (frame.rewindEvents(); frame.nextEvent(); ) {
                    events += frame.isExpired() ? 1 : 0;
                }
                frame.rewindEvents();
            }
            default -> {}
        }
        if (events > 0) {
            withDeadKeys.set(segment);
            uncommitted.put(frame.fileOffset(), events);
        }
    }

    /** Processes a log entry once it is known to be committed. */
    void onCommitted(int partitionId, UncommittedEntry entry) {
        Long events = uncommitted.isEmpty() ? null : uncommitted.remove(entry.fileOffset());
        Tombstone tombstone = entry.erasure();
        if (events != null) {
            count += events;
            if (entry.lost() == null) {
                marked += events;
            } else {
                withoutTombstone.putIfAbsent(
                        partitionId, FrameLocation.pack(entry.segmentNumber(), entry.fileOffset()));
            }
        } else if (tombstone != null && tombstone.expiry() != null) {
            withoutTombstone.remove(partitionId);
            lastTombstones.put(partitionId, entry.firstSequence());
            withDeadKeys.set(entry.segmentNumber());
            withSurplusEntries.set(entry.segmentNumber());
        }
    }

    long count() {
        return count;
    }

    /** Returns the number of expired events that remain in their frames as empty markers. */
    long marked() {
        return marked;
    }

    /** Returns true if a segment's index may have optional entries for expired events or trims. */
    boolean mayHaveSurplusEntries(int segment) {
        return withSurplusEntries.get(segment);
    }

    /** Returns true if a segment's index may have a key of a stream without events. */
    boolean mayHaveDeadKeys(int segment) {
        return withDeadKeys.get(segment);
    }

    /** Returns true if an expiry tombstone follows the event in its partition. */
    boolean mayHaveExpired(int partitionId, long sequence) {
        return sequence < lastTombstones.getOrDefault(partitionId, 0L);
    }

    /** Returns true if a server compacted the segment after this check read it. */
    boolean isRewritten(StoreFiles files, SegmentId segment) throws IOException {
        Long read = rewriteNanos.get(segment.segmentNumber());
        return read != null && files.lastCompactionNanos(segment) != read;
    }

    /** Returns, by partition, the {@link FrameLocation} of a GONE frame with no later tombstone. */
    Map<Integer, Long> uncoveredGoneFrames() {
        return withoutTombstone;
    }
}
