package io.sierra.tools.imports;

import io.sierra.storage.read.CheckpointStreamNaming;
import io.sierra.tools.format.EventLine;
import io.sierra.tools.format.SnapshotLine;
import io.sierra.tools.remote.StreamRef;
import java.util.HashSet;
import java.util.Set;
import org.agrona.collections.Long2LongHashMap;
import org.agrona.collections.LongHashSet;

/**
 * What the validation pass learned about an import file: whether it has versions, snapshots,
 * tombstones and checkpoints. This determines which further checks the import runs. Stays empty for
 * a pipe that is read only once.
 */
final class ImportFileSummary {

    private final ImportTombstoneIndex tombstones = new ImportTombstoneIndex();
    private final Set<StreamRef> snapshots = new HashSet<>();
    private final SourceTrims trims = new SourceTrims();
    private final LongHashSet streamsWithDeadlines = new LongHashSet();
    private long linesWithoutId;
    private boolean hasCheckpoints;
    private boolean hasExportedEvents;
    private long lines;
    private long lowestVersion = Long.MAX_VALUE;

    /** A sparse bit set of the numbers of the lines that are stored under another event id. */
    private final Long2LongHashMap storedLines = new Long2LongHashMap(0);

    /** The versions of these lines in the store, only for streams with snapshots. */
    private final Long2LongHashMap positions = new Long2LongHashMap(-1);

    void add(ImportFileReader.Location location, EventLine event, PartitionKeyMapper keyMapper) {
        lines = location.lineNumber();
        if (event.isDeadline()) {
            streamsWithDeadlines.add(event.streamHash());
            return;
        }
        linesWithoutId += event.eventId() == null ? 1 : 0;
        if (event.streamVersion() >= 0 && !event.isExported()) {
            lowestVersion = Math.min(lowestVersion, event.streamVersion());
        }
        hasExportedEvents |= event.isExported();
        hasCheckpoints |= CheckpointStreamNaming.isCheckpoint(event.stream(), event.name());
        tombstones.addEvent(location, event);
        SnapshotLine snapshot = SnapshotLine.of(event);
        if (snapshot != null) {
            snapshots.add(snapshot.base());
        } else if ((TombstoneLines.isErasure(event) || TombstoneLines.isExpiry(event))
                && !ForgedSystemEventDetector.isStray(event)) {
            tombstones.add(location, event, keyMapper);
            if (TombstoneLines.isExpiry(event)) {
                trims.add(event, keyMapper);
            }
        }
    }

    ImportTombstoneIndex tombstones() {
        return tombstones;
    }

    boolean hasExportedEvents() {
        return hasExportedEvents;
    }

    boolean hasVersions() {
        return lowestVersion != Long.MAX_VALUE;
    }

    /** Returns true if a line from another system has version 0. */
    boolean hasVersionZero() {
        return lowestVersion == 0;
    }

    long linesWithoutId() {
        return linesWithoutId;
    }

    SourceTrims trims() {
        return trims;
    }

    boolean hasDeadlineOf(StreamRef stream) {
        return streamsWithDeadlines.contains(stream.hash());
    }

    void markStored(long line) {
        storedLines.put(line / Long.SIZE, storedLines.get(line / Long.SIZE) | 1L << line);
    }

    boolean isStoredUnderOtherId(ImportBatch.Item item) {
        long line = item.location().lineNumber();
        return (storedLines.get(line / Long.SIZE) & 1L << line) != 0;
    }

    /** Records the version of the stored event that has a line's contents, unless it is -1. */
    void recordPosition(ImportBatch.Item item, long position) {
        if (position >= 0 && hasSnapshotsOf(item.event().streamRef())) {
            positions.put(item.location().lineNumber(), position);
        }
    }

    /** Returns the recorded version of a line that is stored under another id, or -1. */
    long positionOf(ImportBatch.Item item) {
        return isStoredUnderOtherId(item) ? positions.get(item.location().lineNumber()) : -1;
    }

    boolean hasDeadlines() {
        return !streamsWithDeadlines.isEmpty();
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
    boolean includes(ImportFileReader.Location location) {
        return location.lineNumber() <= lines;
    }
}
