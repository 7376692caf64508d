package io.sierra.server.cli.transfer.internal.imports;

import io.sierra.server.cli.transfer.internal.format.BadLineException;
import io.sierra.server.cli.transfer.internal.format.EventLine;
import io.sierra.server.cli.transfer.internal.format.SnapshotLine;
import io.sierra.server.cli.transfer.internal.remote.StreamRef;
import io.sierra.storage.erase.Erasure;
import io.sierra.storage.erase.Expiry;
import io.sierra.storage.erase.OrderFields;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/**
 * Applies the tombstones in an import file to the earlier lines of that file. A file has both an
 * event and its tombstone if the event was deleted during the export, or if exports were
 * concatenated.
 */
final class ImportTombstoneIndex {
    private record Tombstone(long lineNumber, Erasure erasure) {
        boolean follows(EventFile.Location location, EventLine line) {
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

    private final Map<StreamRef, List<Tombstone>> byStream = new HashMap<>();
    private final Map<Integer, List<Tombstone>> prefixesByPartition = new HashMap<>();

    /** Records a tombstone line, unless it is invalid. */
    void add(EventFile.Location location, EventLine line, PartitionKeyMapper keyMapper) {
        Erasure erasure = Erasure.parse(line.partitionId(), 0, 0, 0, line.payload());
        if (erasure == null) {
            return;
        }
        if (erasure.expiry() instanceof Expiry.Prefix) {
            prefixesByPartition
                    .computeIfAbsent(line.partitionId(), _ -> new ArrayList<>())
                    .add(new Tombstone(location.lineNumber(), erasure));
        }
        for (Erasure part : erasure.byStream()) {
            String stream = part.streamId().toString();
            try {
                UUID key = keyMapper.remap(stream, Erasure.keyIn(line.payload()).toUuid());
                byStream.computeIfAbsent(new StreamRef(stream, key), _ -> new ArrayList<>())
                        .add(
                                new Tombstone(
                                        location.lineNumber(),
                                        OrderFields.asRequested(part, line.payload())));
            } catch (IOException | BadLineException | IllegalArgumentException _) {
                // The tombstone names no stream that is imported.
            }
        }
    }

    /** Returns the line, without contents if it was erased; null if it has expired. */
    @Nullable EventLine apply(EventFile.Location location, EventLine line, Runnable onDeleted) {
        EventLine surviving = remainderOf(location, line);
        if (surviving == null || surviving.isErased() != line.isErased()) {
            onDeleted.run();
        }
        return surviving;
    }

    private @Nullable EventLine remainderOf(EventFile.Location location, EventLine line) {
        if (byStream.isEmpty() && prefixesByPartition.isEmpty()) {
            return line;
        }
        if (isExpiredByPrefix(location, line) || isSnapshotOfDeletedStream(line)) {
            return null;
        }
        EventLine result = line;
        for (Tombstone tombstone : of(line.streamRef())) {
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

    private boolean isExpiredByPrefix(EventFile.Location location, EventLine line) {
        for (Tombstone prefix : prefixesByPartition.getOrDefault(line.partitionId(), List.of())) {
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
                .map(Tombstone::erasure)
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
                .map(Tombstone::erasure)
                .filter(erasure -> erasure.expiry() != null)
                .mapToLong(Erasure::lastVersion)
                .max()
                .orElse(-1);
    }

    private List<Tombstone> of(StreamRef stream) {
        return byStream.getOrDefault(stream, List.of());
    }
}
