package io.sierra.tools.imports;

import io.sierra.storage.erase.Expiry;
import io.sierra.storage.erase.Tombstone;
import io.sierra.storage.erase.TombstonePayload;
import io.sierra.tools.format.BadLineException;
import io.sierra.tools.format.EventLine;
import io.sierra.tools.format.SnapshotLine;
import io.sierra.tools.remote.StreamRef;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/**
 * Applies the tombstones (records of erasures and trims) in an import file to the events on earlier
 * lines of that file. A file has both an event and its tombstone if the event was deleted during
 * the export, or if exports were concatenated.
 */
final class ImportTombstoneIndex {
    private record ImportedTombstone(long lineNumber, Tombstone erasure) {
        boolean follows(ImportFileReader.Location location, EventLine line) {
            return location.lineNumber() < lineNumber
                    && line.partitionId() >= 0
                    && line.partitionId() == erasure.partitionId();
        }

        boolean coversSequence(long sequence) {
            return erasure.firstSequence() <= sequence && sequence <= erasure.lastSequence();
        }

        boolean coversVersion(long version) {
            return erasure.firstVersion() <= version && version <= erasure.lastVersion();
        }
    }

    private final Map<StreamRef, List<ImportedTombstone>> byStream = new HashMap<>();
    private final Map<Integer, List<ImportedTombstone>> prefixesByPartition = new HashMap<>();

    /** Records a tombstone line, unless it is invalid. */
    void add(ImportFileReader.Location location, EventLine line, PartitionKeyMapper keyMapper) {
        Tombstone erasure = Tombstone.parse(line.partitionId(), 0, 0, 0, line.payload());
        if (erasure == null) {
            return;
        }
        if (erasure.expiry() instanceof Expiry.Prefix) {
            prefixesByPartition
                    .computeIfAbsent(line.partitionId(), _ -> new ArrayList<>())
                    .add(new ImportedTombstone(location.lineNumber(), erasure));
        }
        for (Tombstone part : erasure.byStream()) {
            String stream = part.streamId().toString();
            try {
                UUID key = keyMapper.remap(stream, Tombstone.keyIn(line.payload()).toUuid());
                byStream.computeIfAbsent(new StreamRef(stream, key), _ -> new ArrayList<>())
                        .add(
                                new ImportedTombstone(
                                        location.lineNumber(),
                                        TombstonePayload.asRequested(part, line.payload())));
            } catch (IOException | BadLineException | IllegalArgumentException _) {
                // The tombstone names no stream that is imported.
            }
        }
    }

    /** Returns the line, without contents if it was erased; null if it has expired. */
    @Nullable EventLine apply(
            ImportFileReader.Location location, EventLine line, Runnable onDeleted) {
        EventLine surviving = remainderOf(location, line);
        if (surviving == null || surviving.isErased() != line.isErased()) {
            onDeleted.run();
        }
        return surviving;
    }

    private @Nullable EventLine remainderOf(ImportFileReader.Location location, EventLine line) {
        if (byStream.isEmpty() && prefixesByPartition.isEmpty()) {
            return line;
        }
        if (isExpiredByPrefix(location, line) || isSnapshotOfDeletedStream(line)) {
            return null;
        }
        EventLine result = line;
        for (ImportedTombstone tombstone : of(line.streamRef())) {
            if (tombstone.follows(location, line)
                    && tombstone.coversSequence(line.partitionSequence())
                    && tombstone.coversVersion(line.streamVersion())) {
                if (tombstone.erasure().expiry() != null) {
                    return null;
                }
                result = line.erased();
            }
        }
        return result;
    }

    /** Applies the tombstones to a batch; runs {@code onDeleted} for each line that they change. */
    List<ImportBatch.Item> applyAll(List<ImportBatch.Item> items, Runnable onDeleted) {
        List<ImportBatch.Item> surviving = new ArrayList<>(items.size());
        for (ImportBatch.Item item : items) {
            EventLine line = apply(item.location(), item.event(), onDeleted);
            if (line != null) {
                surviving.add(
                        new ImportBatch.Item(
                                item.location(),
                                line,
                                item.isAdjusted(),
                                item.fraction(),
                                item.hasDerivedId()));
            }
        }
        return surviving;
    }

    private boolean isExpiredByPrefix(ImportFileReader.Location location, EventLine line) {
        for (ImportedTombstone prefix :
                prefixesByPartition.getOrDefault(line.partitionId(), List.of())) {
            if (prefix.follows(location, line)
                    && prefix.coversSequence(line.partitionSequence())
                    && prefix.erasure().isAbout(line.streamId())) {
                return true;
            }
        }
        return false;
    }

    /** Detects a snapshot that a client stored just after its stream was deleted. */
    private boolean isSnapshotOfDeletedStream(EventLine line) {
        SnapshotLine snapshot = SnapshotLine.of(line);
        if (snapshot == null || !snapshot.hasVersion()) {
            return false;
        }
        return of(snapshot.base()).stream()
                .map(ImportedTombstone::erasure)
                .anyMatch(erasure ->
                        erasure.endsLife()
                                && erasure.partitionId() == line.partitionId()
                                && snapshot.coveredVersion() <= erasure.lastVersion());
    }

    /** Returns true if the file has an erasure tombstone for this stream. */
    boolean erasesFrom(StreamRef stream) {
        return of(stream).stream().anyMatch(tombstone -> tombstone.erasure().expiry() == null);
    }

    /** Returns the last version that was trimmed from the stream, or -1. */
    long lastTrimmedVersion(StreamRef stream) {
        return of(stream).stream()
                .map(ImportedTombstone::erasure)
                .filter(erasure -> erasure.expiry() != null)
                .mapToLong(Tombstone::lastVersion)
                .max()
                .orElse(-1);
    }

    private List<ImportedTombstone> of(StreamRef stream) {
        return byStream.getOrDefault(stream, List.of());
    }
}
