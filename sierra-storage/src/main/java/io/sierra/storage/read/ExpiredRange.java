package io.sierra.storage.read;

import io.sierra.storage.index.BucketIndex;
import io.sierra.storage.index.FoundEvent;
import io.sierra.storage.index.StreamKey;
import io.sierra.storage.segment.FrameKind;
import io.sierra.storage.segment.FrameReader;
import io.sierra.storage.segment.LostEntries;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.BooleanSupplier;

/**
 * Describes the events that are missing from a range of a partition because they have expired or
 * were lost to corruption. A scan does not return them, but a copy of the partition, such as a
 * backup, has to record their absence.
 *
 * @param endSequence exclusive end of the examined part, which may be less than was requested
 * @param lostSequence the first sequence that is lost and not expired, or {@link #NONE}
 * @param lastVersions the last version of each stream whose last event in the range has expired and
 *     may have no successor, sorted by sequence
 * @param lostMillis from {@link EventReader#findLoss}: a time by which the loss at {@code
 *     lostSequence} had been accepted. It can be earlier, or 0, if release 0.11.0 has replicated
 *     the loss
 */
public record ExpiredRange(
        long endSequence, long lostSequence, List<LastVersion> lastVersions, long lostMillis) {
    /** Sentinel for an absent sequence. */
    public static final long NONE = -1;

    /** Maximum number of index lookups in one read. */
    private static final int MAX_LOOKUPS = ScanSkipBudget.SLICE_STEPS;

    /** A read stops at this many last versions, so that the result fits into one message. */
    private static final int MAX_VERSIONS = 2_000;

    /**
     * The last version of a stream, identified by key because compaction may have removed its name.
     *
     * @param sequence the event's sequence, or the first sequence of the marker frame that lists it
     */
    public record LastVersion(long sequence, StreamKey stream, long version) {}

    public ExpiredRange {
        lastVersions = List.copyOf(lastVersions);
    }

    /** Creates a range without the time of its loss. */
    public ExpiredRange(long endSequence, long lostSequence, List<LastVersion> lastVersions) {
        this(endSequence, lostSequence, lastVersions, /* lostMillis= */ 0);
    }

    /** Examines the committed sequences from {@code first} to at most {@code end}, exclusive. */
    static ExpiredRange read(
            BucketIndex index,
            FrameCursor cursor,
            int partitionId,
            BooleanSupplier isOffline,
            long first,
            long end)
            throws IOException {
        Map<StreamKey, LastVersion> last = new LinkedHashMap<>();
        FoundEvent found = new FoundEvent();
        long lost = NONE;
        long next = first;
        for (int lookups = 0;
                next < end && lookups < MAX_LOOKUPS && last.size() < MAX_VERSIONS;
                lookups++) {
            long indexed = index.lastSequenceUpTo(partitionId, next, found);
            if (indexed < next) {
                cursor.close(); // the mapped file may be older than the index
            }
            FrameReader frame = indexed < 0 ? null : cursor.moveToUnlessCompacted(found.location());
            if (frame == null && indexed >= 0 && !isOffline.getAsBoolean()) {
                // Merged into an earlier expired range; see PartitionScanner.skipMissing.
                next = indexed == next ? next + 1 : index.firstSequenceFrom(partitionId, next);
            } else if (frame == null
                    || next < frame.firstSequence()
                    || frame.endSequence() <= next) {
                throw PartitionScanner.missingFromIndex(partitionId, next);
            } else {
                if (frame.kind() == FrameKind.LOST) {
                    lost = lost == NONE ? next : lost;
                } else if (frame.kind().hasEvents()) {
                    collectFromEvents(cursor, next, end, last);
                } else if (frame.firstSequence() >= first) {
                    collectFromMarker(frame, last);
                }
                next = frame.endSequence();
            }
        }
        List<LastVersion> versions = new ArrayList<>(last.values());
        versions.sort(Comparator.comparingLong(LastVersion::sequence));
        return new ExpiredRange(next < 0 ? end : Math.min(next, end), lost, versions);
    }

    private static void collectFromEvents(
            FrameCursor cursor, long first, long end, Map<StreamKey, LastVersion> last) {
        FrameReader frame = cursor.frame();
        frame.rewindEvents();
        while (frame.nextEvent()) {
            long sequence = frame.partitionSequence();
            if (first <= sequence && sequence < end && (cursor.isExpired() || !last.isEmpty())) {
                StreamKey stream = StreamKey.of(frame.streamId(), frame.partitionId());
                if (cursor.isExpired()) {
                    last.put(stream, new LastVersion(sequence, stream, frame.streamVersion()));
                } else {
                    last.remove(stream);
                }
            }
        }
    }

    private static void collectFromMarker(FrameReader marker, Map<StreamKey, LastVersion> last) {
        for (LostEntries.Versions listed : marker.lostStreamVersions()) {
            StreamKey stream = new StreamKey(listed.keyHigh(), listed.keyLow());
            last.put(
                    stream, new LastVersion(marker.firstSequence(), stream, listed.firstVersion()));
        }
    }
}
