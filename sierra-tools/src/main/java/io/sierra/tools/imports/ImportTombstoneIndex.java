package io.sierra.tools.imports;

import io.sierra.storage.erase.Expiry;
import io.sierra.storage.erase.Tombstone;
import io.sierra.storage.erase.TombstonePayload;
import io.sierra.tools.format.BadLineException;
import io.sierra.tools.format.EventLine;
import io.sierra.tools.format.SnapshotLine;
import io.sierra.tools.format.TombstoneEventIds;
import io.sierra.tools.remote.StreamRef;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.UUID;
import java.util.stream.Stream;
import org.agrona.collections.Long2LongHashMap;
import org.agrona.collections.LongHashSet;
import org.jspecify.annotations.Nullable;

/**
 * Applies the erasures and trims that an import file shows to the file's own events. A file has
 * both an event and its removal if the event was removed during the export, or if exports were
 * concatenated.
 */
final class ImportTombstoneIndex {
    private record ImportedTombstone(long lineNumber, @Nullable Long millis, Tombstone erasure) {
        boolean covers(ImportFileReader.Location location, EventLine line) {
            if (!coversVersion(line.streamVersion())) {
                return false;
            }
            if (erasure.partitionId() < 0) { // not exported, so it can only mean the lines above
                return erasure.expiry() == null && location.lineNumber() < lineNumber;
            }
            return coversSequence(line.partitionSequence())
                    && (follows(location, line) || erasesLaterLine(line));
        }

        /** A later line can also be from a restored store that has reused the position. */
        private boolean erasesLaterLine(EventLine line) {
            return erasure.expiry() == null
                    && line.partitionId() == erasure.partitionId()
                    && millis != null
                    && line.eventId() != null
                    && line.timestampMillis() != null
                    && !EventAge.isAfter(millis, line.eventId(), line.timestampMillis());
        }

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

    /** The line of an erased event. */
    private record Placeholder(long lineNumber, @Nullable UUID id) {}

    private final Map<StreamRef, List<ImportedTombstone>> byStream = new HashMap<>();
    private final Map<Integer, List<ImportedTombstone>> prefixesByPartition = new HashMap<>();

    private final Map<StreamRef, Placeholder> lastPlaceholders = new HashMap<>();

    /** Hashes of the erased events that another line may have with their contents. */
    private final LongHashSet erasedIds = new LongHashSet();

    /** By source partition. A sequence that does not rise is from a second export. */
    private final Long2LongHashMap highestSequences = new Long2LongHashMap(-1);

    /** Records any line but a deadline, in the order of the file. */
    void addEvent(ImportFileReader.Location location, EventLine line) {
        boolean mayRepeat =
                line.isExported()
                        && highestSequences.get(line.partitionId()) >= line.partitionSequence();
        if (line.isExported() && !mayRepeat) {
            highestSequences.put(line.partitionId(), line.partitionSequence());
        }
        if (line.isErased()) {
            UUID id = line.eventId();
            lastPlaceholders.put(line.streamRef(), new Placeholder(location.lineNumber(), id));
            if (mayRepeat && id != null) {
                erasedIds.add(hashOf(line.streamHash(), id));
            }
        }
    }

    private static long hashOf(long streamHash, UUID id) {
        return LineConflictDetector.mix(streamHash, id);
    }

    /** Records a tombstone line, unless it is invalid. */
    void add(ImportFileReader.Location location, EventLine line, PartitionKeyMapper keyMapper) {
        Tombstone erasure = Tombstone.parse(line.partitionId(), 0, 0, 0, line.payload());
        if (erasure == null) {
            return;
        }
        if (erasure.expiry() instanceof Expiry.Prefix) {
            prefixesByPartition
                    .computeIfAbsent(line.partitionId(), _ -> new ArrayList<>())
                    .add(
                            new ImportedTombstone(
                                    location.lineNumber(), line.timestampMillis(), erasure));
        }
        for (Tombstone part : erasure.splitByStream()) {
            String stream = part.streamId().toString();
            try {
                UUID key =
                        keyMapper.remap(
                                stream, Tombstone.parsePartitionKey(line.payload()).toUuid());
                StreamRef ref = new StreamRef(stream, key);
                ImportedTombstone tombstone =
                        new ImportedTombstone(
                                location.lineNumber(),
                                line.timestampMillis(),
                                TombstonePayload.extendToRequestedRange(part, line.payload()));
                byStream.computeIfAbsent(ref, _ -> new ArrayList<>()).add(tombstone);
                TombstoneEventIds.read(line.metadata())
                        .forEach((version, id) -> {
                            if (tombstone.coversVersion(version)) {
                                erasedIds.add(hashOf(ref.hash(), id));
                            }
                        });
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
        if (byStream.isEmpty() && prefixesByPartition.isEmpty() && erasedIds.isEmpty()) {
            return line;
        }
        if (isExpiredByPrefix(location, line) || isSnapshotOfDeletedStream(line)) {
            return null;
        }
        UUID id = line.eventId();
        boolean isErased = id != null && erasedIds.contains(hashOf(line.streamHash(), id));
        EventLine result = isErased ? line.erased() : line;
        for (ImportedTombstone tombstone : of(line.streamRef())) {
            if (tombstone.covers(location, line)) {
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
                surviving.add(item.withEvent(line));
            }
        }
        return surviving;
    }

    private boolean isExpiredByPrefix(ImportFileReader.Location location, EventLine line) {
        for (ImportedTombstone prefix :
                prefixesByPartition.getOrDefault(line.partitionId(), List.of())) {
            if (prefix.follows(location, line)
                    && prefix.coversSequence(line.partitionSequence())
                    && prefix.erasure().mayCoverStream(line.streamId())) {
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
                        erasure.deletesStream()
                                && erasure.partitionId() == line.partitionId()
                                && snapshot.coveredVersion() <= erasure.lastVersion());
    }

    /** Returns true if the file has an erasure tombstone for this stream. */
    boolean erasesFrom(StreamRef stream) {
        return of(stream).stream().anyMatch(tombstone -> tombstone.erasure().expiry() == null);
    }

    /** Returns true if the file has an erased event, or any tombstone of a stream. */
    boolean mayShowErasures() {
        return !lastPlaceholders.isEmpty() || !byStream.isEmpty();
    }

    /** Returns true if the event that a deadline follows was erased before the deadline's line. */
    boolean endsErasedBefore(ImportFileReader.Location location, EventLine deadline) {
        Placeholder last = lastPlaceholders.get(deadline.streamRef());
        return last != null
                && last.lineNumber() < location.lineNumber()
                && Objects.equals(last.id(), deadline.afterEventId());
    }

    /** Returns true if the source has trimmed or deleted a deadline's stream before its line. */
    boolean trimsBefore(ImportFileReader.Location location, EventLine deadline) {
        return Stream.concat(
                        of(deadline.streamRef()).stream(),
                        prefixesByPartition.values().stream().flatMap(List::stream))
                .anyMatch(tombstone ->
                        tombstone.erasure().expiry() != null
                                && tombstone.lineNumber() < location.lineNumber()
                                && tombstone.erasure().mayCoverStream(deadline.streamId()));
    }

    /** Returns true if a later line erases from the stream of a deadline, or deletes the stream. */
    boolean erasesAfter(ImportFileReader.Location location, EventLine deadline) {
        return of(deadline.streamRef()).stream()
                .filter(tombstone -> tombstone.lineNumber() > location.lineNumber())
                .map(ImportedTombstone::erasure)
                .anyMatch(erasure -> erasure.expiry() == null || erasure.deletesStream());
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
