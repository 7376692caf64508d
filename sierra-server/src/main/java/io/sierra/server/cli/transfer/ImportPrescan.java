package io.sierra.server.cli.transfer;

import io.sierra.server.groups.PositionStreams;
import java.util.HashSet;
import java.util.Set;

/**
 * The snapshots, tombstones and checkpoints that the validation found, which determine the further
 * checks of an import. Stays empty for a pipe that is read only once.
 */
final class ImportPrescan {

    private final ImportTombstoneIndex tombstones = new ImportTombstoneIndex();
    private final Set<StreamRef> snapshots = new HashSet<>();
    private boolean hasCheckpoints;
    private long lines;

    void add(EventFile.Location location, EventLine event, PartitionKeyMapper keyMapper) {
        lines = location.lineNumber();
        hasCheckpoints |= PositionStreams.hasPositions(event.stream(), event.name());
        SnapshotLine snapshot = SnapshotLine.of(event);
        if (snapshot != null) {
            snapshots.add(snapshot.base());
        } else if ((ErasureImporter.isErasureTombstone(event)
                        || ErasureImporter.isExpiryTombstone(event))
                && !ForgedSystemEventDetector.isStray(event)) {
            tombstones.add(location, event, keyMapper);
        }
    }

    ImportTombstoneIndex tombstones() {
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
