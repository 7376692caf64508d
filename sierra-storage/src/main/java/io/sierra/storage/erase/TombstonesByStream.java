package io.sierra.storage.erase;

import io.sierra.protocol.id.StreamId;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Indexes tombstones by stream. Most streams have one or two, for which a list takes far less
 * memory than {@link TombstoneRangeIndex}. Only one thread at a time may modify the index.
 */
final class TombstonesByStream {
    private static final int MAX_LISTED = 8;

    private final Map<StreamIdKey, StreamTombstones> streams = new ConcurrentHashMap<>();

    /**
     * Map key that avoids the SHA-1 in the stream id's own hash, because readers look up every
     * event. Being comparable keeps the map fast if names are chosen to collide.
     */
    private record StreamIdKey(StreamId id) implements Comparable<StreamIdKey> {
        @Override
        public boolean equals(Object other) {
            return other instanceof StreamIdKey name && id.equals(name.id);
        }

        @Override
        public int hashCode() {
            return Arrays.hashCode(id.utf8());
        }

        @Override
        public int compareTo(StreamIdKey other) {
            return Arrays.compare(id.utf8(), other.id.utf8());
        }
    }

    /** One stream's tombstones: the first few in {@code listed}, and any others in {@code more}. */
    private record StreamTombstones(List<Tombstone> listed, @Nullable TombstoneRangeIndex more) {
        static final StreamTombstones NONE = new StreamTombstones(List.of(), null);
    }

    /** Returns true if the tombstone was not yet present. */
    boolean add(Tombstone tombstone) {
        StreamIdKey name = new StreamIdKey(tombstone.streamId());
        StreamTombstones known = streams.getOrDefault(name, StreamTombstones.NONE);
        if (known.listed.stream().anyMatch(other -> isSame(other, tombstone))) {
            return false;
        }
        if (known.more != null) {
            return known.more.add(tombstone);
        }
        if (known.listed.size() < MAX_LISTED) {
            List<Tombstone> listed =
                    Stream.concat(known.listed.stream(), Stream.of(tombstone)).toList();
            streams.put(name, new StreamTombstones(listed, null));
        } else {
            TombstoneRangeIndex more = new TombstoneRangeIndex();
            more.add(tombstone);
            streams.put(name, new StreamTombstones(known.listed, more));
        }
        return true;
    }

    /** Returns true if the tombstone was present. */
    boolean remove(Tombstone tombstone) {
        StreamIdKey name = new StreamIdKey(tombstone.streamId());
        StreamTombstones known = streams.getOrDefault(name, StreamTombstones.NONE);
        List<Tombstone> listed =
                known.listed.stream().filter(other -> !isSame(other, tombstone)).toList();
        boolean isFound =
                listed.size() < known.listed.size()
                        || (known.more != null && known.more.remove(tombstone));
        if (listed.isEmpty() && (known.more == null || known.more.isEmpty())) {
            streams.remove(name);
        } else {
            streams.put(name, new StreamTombstones(listed, known.more));
        }
        return isFound;
    }

    /** Returns true if number and versions match; a new leader may reuse a dropped number. */
    private static boolean isSame(Tombstone a, Tombstone b) {
        return a.partitionId() == b.partitionId()
                && a.number() == b.number()
                && a.firstVersion() == b.firstVersion()
                && a.lastVersion() == b.lastVersion();
    }

    boolean isEmpty() {
        return streams.isEmpty();
    }

    boolean has(StreamId stream) {
        return streams.containsKey(new StreamIdKey(stream));
    }

    List<StreamId> streams(int limit) {
        return streams.keySet().stream().limit(limit).map(StreamIdKey::id).toList();
    }

    /**
     * Returns true if a tombstone with a number below {@code endNumber} hides this event from a
     * reader with the given start.
     */
    boolean concern(
            StreamId stream,
            int partitionId,
            long version,
            long sequence,
            long endNumber,
            long startMillis) {
        StreamTombstones known =
                streams.getOrDefault(new StreamIdKey(stream), StreamTombstones.NONE);
        for (int i = 0; i < known.listed.size(); i++) {
            Tombstone tombstone = known.listed.get(i);
            if (tombstone.number() < endNumber
                    && !tombstone.isDeliveredSince(startMillis)
                    && tombstone.concerns(partitionId, version, sequence)) {
                return true;
            }
        }
        return known.more != null
                && known.more.concern(partitionId, version, sequence, endNumber, startMillis);
    }
}
