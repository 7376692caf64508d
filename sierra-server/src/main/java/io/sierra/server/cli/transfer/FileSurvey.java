package io.sierra.server.cli.transfer;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import io.sierra.storage.erase.Erasure;
import io.sierra.storage.erase.Expiry;
import java.util.HashSet;
import java.util.Set;

/**
 * A quick pass over a file that parses only snapshots and tombstones. It tells which further checks
 * an import needs. The survey of a pipe is empty.
 */
final class FileSurvey {
    /** Longer lines are parsed without a search for markers. */
    private static final int MAX_SEARCHED_BYTES = 1 << 20;

    private static final String SNAPSHOT_MARKER = Expiry.SNAPSHOTS_SUFFIX + '"';
    private static final String TOMBSTONE_MARKER = Erasure.STREAM.toString();

    private final Tombstones tombstones = new Tombstones();
    private final Set<StreamRef> snapshots = new HashSet<>();
    private boolean hasPositions;
    private long lines;

    /** Reads the whole file. Invalid lines are left for the import to report. */
    void read(EventFile file, TaggedStreams taggedStreams) {
        for (ByteBlocks line = OldPositions.next(file);
                line != null;
                line = OldPositions.next(file)) {
            lines = file.place().lineNumber();
            hasPositions |= OldPositions.areIn(line);
            if (mayMatter(line)) {
                try {
                    EventLine event = EventLineReader.read(line, TimestampUnit.MILLISECONDS);
                    add(file.place(), taggedStreams.moved(event), taggedStreams);
                } catch (BadLineException _) {
                    // reported later
                }
            }
        }
    }

    private static boolean mayMatter(ByteBlocks line) {
        if (line.lengthBytes() > MAX_SEARCHED_BYTES) {
            return true;
        }
        String text = new String(line.copy(0, line.lengthBytes()), ISO_8859_1);
        return text.contains(SNAPSHOT_MARKER) || text.contains(TOMBSTONE_MARKER);
    }

    private void add(EventFile.Place place, EventLine event, TaggedStreams taggedStreams) {
        SnapshotLine snapshot = SnapshotLine.of(event);
        if (snapshot != null) {
            snapshots.add(snapshot.base());
        } else if ((EraseOrders.isOrder(event) || EraseOrders.isOfExpiry(event))
                && !StrayLines.isOne(event)) {
            tombstones.add(place, event, taggedStreams);
        }
    }

    Tombstones tombstones() {
        return tombstones;
    }

    boolean hasSnapshots() {
        return !snapshots.isEmpty();
    }

    boolean hasSnapshotsOf(StreamRef stream) {
        return snapshots.contains(stream);
    }

    boolean hasPositions() {
        return hasPositions;
    }

    /** Whether the survey has seen a line. It has not if the file has grown since. */
    boolean includes(EventFile.Place place) {
        return place.lineNumber() <= lines;
    }
}
