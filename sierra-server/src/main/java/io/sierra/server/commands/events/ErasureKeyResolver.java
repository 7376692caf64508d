package io.sierra.server.commands.events;

import io.sierra.cluster.Node;
import io.sierra.protocol.event.Deadline;
import io.sierra.protocol.id.PartitionKey;
import io.sierra.protocol.id.StreamId;
import io.sierra.protocol.id.SystemStreamKind;
import io.sierra.protocol.version.ErasureErrors;
import io.sierra.server.commands.ArgumentCursor;
import io.sierra.server.commands.LatestEnd;
import io.sierra.storage.erase.SnapshotStreamNaming;
import io.sierra.storage.read.StreamErasure;
import io.sierra.storage.read.StreamTrimOperation;
import io.sierra.storage.read.UnerasedEventCheck;
import java.io.IOException;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.stream.Stream;

/**
 * Chooses the partition keys under which {@code EERASE} erases, and rejects an erasure that would
 * miss its stream. An erasure never follows the stream to another key, because an unrelated stream
 * may have the same id. All methods block.
 */
record ErasureKeyResolver(Node node, StreamErasure erasure) {

    /** Rejects an explicit key that the stream has never used, if another key has its contents. */
    void checkExplicitKey() throws IOException {
        StreamId base = SnapshotStreamNaming.baseStreamOf(stream());
        boolean isKnownKey = base != null && exists(base, erasure.key());
        for (StreamId erased : erasedStreams()) {
            isKnownKey = isKnownKey || exists(erased, erasure.key());
        }
        if (!isKnownKey) {
            requireNoContentsOutside(List.of(erasure.key()));
        }
    }

    /**
     * Returns the keys of an erasure that names none: the default key and, for a snapshot stream,
     * the default key of its stream. The reply describes the erasure under the last key.
     */
    List<PartitionKey> impliedKeys() throws IOException {
        StreamId base = SnapshotStreamNaming.baseStreamOf(stream());
        PartitionKey usual = base == null ? erasure.key() : node.keyRule().keyOf(base);
        List<PartitionKey> keys = Stream.of(erasure.key(), usual).distinct().toList();
        requireNoContentsOutside(keys);
        if (keys.size() == 1 || !exists(stream(), erasure.key())) {
            return List.of(usual);
        }
        if (!exists(stream(), usual)) {
            return List.of(erasure.key());
        }
        if (!erasure.coversAllVersions()) {
            throw keyRequired(keys); // each key has its own versions
        }
        return keys;
    }

    private void requireNoContentsOutside(List<PartitionKey> keys) throws IOException {
        boolean isEmptyRange = erasure.firstVersion() > erasure.lastVersion();
        if (isEmptyRange || node.keyRule().fixesKeyOf(stream())) {
            return;
        }
        Set<PartitionKey> withContents = keysWithContents();
        if (!keys.containsAll(withContents)) {
            throw keyRequired(List.copyOf(withContents));
        }
    }

    private Set<PartitionKey> keysWithContents() throws IOException {
        StreamKeyLookup lookup = StreamKeyLookup.current(node);
        Set<PartitionKey> keys = new LinkedHashSet<>();
        for (StreamId erased : erasedStreams()) {
            for (PartitionKey key : lookup.keysWithEvents(erased)) {
                // The snapshots under their own key are erased with their stream.
                boolean isIncluded =
                        Objects.equals(erased, SnapshotStreamNaming.snapshotStreamOf(stream()))
                                && key.equals(node.keyRule().keyOf(erased));
                if (!isIncluded
                        && !StreamTrimOperation.isReserved(erased, key)
                        && UnerasedEventCheck.hasUnerasedEvent(
                                node.reader(), erased, key, LatestEnd.awaitWatermark(node, key))) {
                    keys.add(key);
                }
            }
        }
        keys.addAll(lookup.keysWithUnerasedTrims(stream()));
        return keys;
    }

    /** Returns the stream, and those that hold its snapshots and deadlines. */
    private List<StreamId> erasedStreams() {
        List<StreamId> streams = new ArrayList<>(List.of(stream()));
        StreamId snapshots = SnapshotStreamNaming.snapshotStreamOf(stream());
        if (snapshots != null && SystemStreamKind.of(stream().toString()) == null) {
            streams.add(snapshots);
        }
        if (Deadline.isAllowedOn(stream())) {
            streams.add(Deadline.recordStreamOf(stream()));
        }
        return streams;
    }

    private boolean exists(StreamId id, PartitionKey key) throws IOException {
        return node.reader().streamVersion(id, key, LatestEnd.awaitWatermark(node, key)) >= 0;
    }

    private RuntimeException keyRequired(List<PartitionKey> keys) {
        return ArgumentCursor.invalidArgument(ErasureErrors.keyRequired(stream().toString(), keys));
    }

    private StreamId stream() {
        return erasure.streamId();
    }
}
