package io.sierra.server.cli.transfer;

import io.sierra.protocol.id.StreamId;
import io.sierra.storage.erase.Erasure;
import io.sierra.storage.erase.Expiry;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/**
 * The tombstones in a file, applied to the earlier lines of the same file. A file has both an event
 * and its tombstone if the event was deleted during the export, or if exports were concatenated.
 */
final class Tombstones {
    private record Tombstone(long lineNumber, Erasure erasure) {
        boolean follows(EventFile.Place place, EventLine line) {
            return place.lineNumber() < lineNumber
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

    /** Records a tombstone line. Ignores an invalid one. */
    void add(EventFile.Place place, EventLine line, TaggedStreams taggedStreams) {
        Erasure erasure = Erasure.parse(line.partitionId(), 0, 0, 0, line.payload());
        if (erasure == null) {
            return;
        }
        if (erasure.expiry() instanceof Expiry.Prefix) {
            prefixesByPartition
                    .computeIfAbsent(line.partitionId(), _ -> new ArrayList<>())
                    .add(new Tombstone(place.lineNumber(), erasure));
        }
        for (Erasure part : erasure.byStream()) {
            String stream = part.streamId().toString();
            try {
                UUID key = taggedStreams.moved(stream, Erasure.keyIn(line.payload()).toUuid());
                byStream.computeIfAbsent(new StreamRef(stream, key), _ -> new ArrayList<>())
                        .add(new Tombstone(place.lineNumber(), part));
            } catch (IOException | BadLineException | IllegalArgumentException _) {
                // It names no stream that is imported.
            }
        }
    }

    /** Returns the line, without contents if it was erased; null if it has expired. */
    @Nullable EventLine apply(EventFile.Place place, EventLine line) {
        if (isExpiredByPrefix(place, line) || isSnapshotOfDeletedStream(line)) {
            return null;
        }
        EventLine result = line;
        for (Tombstone tombstone : of(StreamRef.of(line))) {
            if (tombstone.follows(place, line)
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

    private boolean isExpiredByPrefix(EventFile.Place place, EventLine line) {
        for (Tombstone prefix : prefixesByPartition.getOrDefault(line.partitionId(), List.of())) {
            if (prefix.follows(place, line)
                    && prefix.coversSequence(line.partitionSequence())
                    && prefix.erasure().isAbout(StreamId.of(line.stream()))) {
                return true;
            }
        }
        return false;
    }

    /** A client can store a snapshot just after its stream was deleted. */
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

    /** Whether the file has an erasure of events of this stream. */
    boolean erasesFrom(StreamRef stream) {
        return of(stream).stream().anyMatch(tombstone -> tombstone.erasure().expiry() == null);
    }

    /** The last version that was trimmed from a stream, or -1. */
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
