package io.sierra.storage.erase;

import java.util.Comparator;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentNavigableMap;
import java.util.concurrent.ConcurrentSkipListMap;

/**
 * Indexes one stream's tombstones by version. There can be one tombstone for each event.
 *
 * <p>Tombstones are grouped by the length of their range, in powers of two. Within a group, only
 * tombstones that start shortly before a version can cover it. Only one thread at a time may modify
 * the index.
 */
final class TombstoneRangeIndex {
    private final Map<Integer, ConcurrentNavigableMap<Key, Tombstone>> byMagnitude =
            new ConcurrentHashMap<>();

    private record Key(long firstVersion, int partitionId, long number) implements Comparable<Key> {
        private static final Comparator<Key> ORDER =
                Comparator.comparingLong(Key::firstVersion)
                        .thenComparingInt(Key::partitionId)
                        .thenComparingLong(Key::number);

        static Key of(Tombstone erasure) {
            return new Key(erasure.firstVersion(), erasure.partitionId(), erasure.number());
        }

        @Override
        public int compareTo(Key other) {
            return ORDER.compare(this, other);
        }
    }

    /** Returns the bit length of the distance between the first and the last version. */
    private static int magnitudeOf(Tombstone erasure) {
        return Long.SIZE
                - Long.numberOfLeadingZeros(
                        Math.max(0, erasure.lastVersion() - erasure.firstVersion()));
    }

    /** Returns true if the tombstone was not yet present. */
    boolean add(Tombstone erasure) {
        return byMagnitude
                        .computeIfAbsent(magnitudeOf(erasure), _ -> new ConcurrentSkipListMap<>())
                        .putIfAbsent(Key.of(erasure), erasure)
                == null;
    }

    /** Returns true if the tombstone was present. */
    boolean remove(Tombstone erasure) {
        int magnitude = magnitudeOf(erasure);
        Map<Key, Tombstone> group =
                byMagnitude.getOrDefault(magnitude, new ConcurrentSkipListMap<>());
        boolean isFound = group.remove(Key.of(erasure)) != null;
        if (isFound && group.isEmpty()) {
            byMagnitude.remove(magnitude);
        }
        return isFound;
    }

    boolean isEmpty() {
        return byMagnitude.isEmpty();
    }

    /**
     * Returns true if a tombstone with a number below {@code endNumber} hides this event from a
     * reader with the given start.
     */
    boolean concern(
            int partitionId, long version, long sequence, long endNumber, long startMillis) {
        Key end = new Key(version, Integer.MAX_VALUE, Long.MAX_VALUE);
        for (Map.Entry<Integer, ConcurrentNavigableMap<Key, Tombstone>> group :
                byMagnitude.entrySet()) {
            long longest = (1L << group.getKey()) - 1;
            Key start = new Key(version - longest, Integer.MIN_VALUE, Long.MIN_VALUE);
            for (Tombstone erasure : group.getValue().subMap(start, end).values()) {
                if (erasure.number() < endNumber
                        && !erasure.isDeliveredSince(startMillis)
                        && erasure.concerns(partitionId, version, sequence)) {
                    return true;
                }
            }
        }
        return false;
    }
}
