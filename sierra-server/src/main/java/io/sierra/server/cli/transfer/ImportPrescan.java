package io.sierra.server.cli.transfer;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import io.sierra.storage.erase.Erasure;
import io.sierra.storage.erase.Expiry;
import java.util.HashSet;
import java.util.Set;

/**
 * A fast first pass over an import file that parses only snapshots and tombstones, to determine
 * which further checks the import needs. The result stays empty for a pipe that is read only once.
 */
final class ImportPrescan {
    /** Lines longer than this are always parsed, without a text search for snapshots first. */
    private static final int MAX_SEARCHED_BYTES = 1 << 20;

    private static final String SNAPSHOT_MARKER = Expiry.SNAPSHOTS_SUFFIX + '"';
    private static final String TOMBSTONE_MARKER = Erasure.STREAM.toString();

    private final TombstoneIndex tombstones = new TombstoneIndex();
    private final Set<StreamRef> snapshots = new HashSet<>();
    private boolean hasCheckpoints;
    private long lines;

    /** Reads the whole file. Invalid lines are left for the import to report. */
    void read(EventFile file, PartitionKeyMapper keyMapper) {
        for (ChunkedBuffer line = CheckpointImporter.nextLineOrNull(file);
                line != null;
                line = CheckpointImporter.nextLineOrNull(file)) {
            lines = file.location().lineNumber();
            hasCheckpoints |= CheckpointImporter.isCheckpointLine(line);
            if (mayBeSnapshotOrTombstone(line)) {
                try {
                    EventLine event = EventLineReader.read(line, TimestampUnit.MILLISECONDS);
                    add(file.location(), keyMapper.remap(event), keyMapper);
                } catch (BadLineException _) {
                    // The import itself reports the line.
                }
            }
        }
    }

    private static boolean mayBeSnapshotOrTombstone(ChunkedBuffer line) {
        if (line.lengthBytes() > MAX_SEARCHED_BYTES) {
            return true;
        }
        String text = new String(line.copy(0, line.lengthBytes()), ISO_8859_1);
        return text.contains(SNAPSHOT_MARKER) || text.contains(TOMBSTONE_MARKER);
    }

    private void add(EventFile.Location location, EventLine event, PartitionKeyMapper keyMapper) {
        SnapshotLine snapshot = SnapshotLine.of(event);
        if (snapshot != null) {
            snapshots.add(snapshot.base());
        } else if ((ErasureImporter.isErasureTombstone(event)
                        || ErasureImporter.isExpiryTombstone(event))
                && !ForgedSystemEventDetector.isStray(event)) {
            tombstones.add(location, event, keyMapper);
        }
    }

    TombstoneIndex tombstones() {
        return tombstones;
    }

    boolean hasSnapshots() {
        return !snapshots.isEmpty();
    }

    boolean hasSnapshotsOf(StreamRef stream) {
        return snapshots.contains(stream);
    }

    boolean hasCheckpoints() {
        return hasCheckpoints;
    }

    /** Returns true if this pass read the line, which is false if the file has grown since. */
    boolean includes(EventFile.Location location) {
        return location.lineNumber() <= lines;
    }
}
