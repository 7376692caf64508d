package io.sierra.storage.read;

import io.sierra.storage.index.BucketIndex;
import io.sierra.storage.index.FoundEvent;
import io.sierra.storage.segment.FrameKind;
import io.sierra.storage.segment.FrameReader;
import io.sierra.storage.segment.LostEntries;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/**
 * What a copy of a partition's events has to know about a range of sequences beyond the events that
 * a scan shows.
 *
 * @param endSequence exclusive end of what was looked at; the range may go on
 * @param lostSequence first one that was lost and has not expired, or {@link #NONE}
 * @param lastVersions of all streams whose last event in the range has expired and may have no
 *     successor, by sequence
 */
public record ExpiredRange(long endSequence, long lostSequence, List<LastVersion> lastVersions) {
    /** In the place of a sequence. */
    public static final long NONE = -1;

    /** Places that one read looks at. */
    private static final int MAX_LOOKS = 100_000;

    /** Versions after which a read ends: they fit into a message. */
    private static final int MAX_VERSIONS = 2_000;

    /**
     * A version of a stream whose name may be gone.
     *
     * @param sequence of its event, or the first one of the gone frame that names it
     */
    public record LastVersion(long sequence, StreamKey stream, long version) {}

    public ExpiredRange {
        lastVersions = List.copyOf(lastVersions);
    }

    /** Looks at confirmed sequences, up to an exclusive end at most. */
    static ExpiredRange read(
            BucketIndex index, FrameCursor cursor, int partitionId, long first, long end)
            throws IOException {
        Map<StreamKey, LastVersion> last = new LinkedHashMap<>();
        FoundEvent found = new FoundEvent();
        long lost = NONE;
        long next = first;
        for (int looks = 0;
                next < end && looks < MAX_LOOKS && last.size() < MAX_VERSIONS;
                looks++) {
            long indexed = index.lastSequenceUpTo(partitionId, next, found);
            if (indexed < next) {
                cursor.close(); // its file may be older than the index
            }
            FrameReader frame = indexed < 0 ? null : cursor.moveToUnlessGone(found.location());
            if (frame == null && indexed >= 0) { // within a run that begins earlier
                next = indexed == next ? next + 1 : index.firstSequenceFrom(partitionId, next);
            } else if (frame == null
                    || next < frame.firstSequence()
                    || frame.endSequence() <= next) {
                throw new IOException(
                        "partition %d: the index has no sequence %d".formatted(partitionId, next));
            } else {
                if (frame.kind() == FrameKind.LOST) {
                    lost = lost == NONE ? next : lost;
                } else if (frame.kind().hasEvents()) {
                    noteEvents(cursor, next, end, last);
                } else if (frame.firstSequence() >= first) {
                    noteNamed(frame, last);
                }
                next = frame.endSequence();
            }
        }
        List<LastVersion> versions = new ArrayList<>(last.values());
        versions.sort(Comparator.comparingLong(LastVersion::sequence));
        return new ExpiredRange(next < 0 ? end : Math.min(next, end), lost, versions);
    }

    private static void noteEvents(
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

    private static void noteNamed(FrameReader gone, Map<StreamKey, LastVersion> last) {
        for (LostEntries.Versions named : gone.lostVersions()) {
            StreamKey stream = new StreamKey(named.keyHigh(), named.keyLow());
            last.put(stream, new LastVersion(gone.firstSequence(), stream, named.firstVersion()));
        }
    }
}
