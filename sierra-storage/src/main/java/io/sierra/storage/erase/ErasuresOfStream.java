package io.sierra.storage.erase;

import java.util.Comparator;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentNavigableMap;
import java.util.concurrent.ConcurrentSkipListMap;

/**
 * Erasures of one stream, found by version. There may be very many: somebody may erase each event
 * by itself.
 *
 * <p>They are kept by their length, in powers of two. Among those of about one length only the ones
 * that begin shortly before a version can concern it. One thread at a time may change them.
 */
final class ErasuresOfStream {
    private final Map<Integer, ConcurrentNavigableMap<Key, Erasure>> byMagnitude =
            new ConcurrentHashMap<>();

    private record Key(long firstVersion, int partitionId, long number) implements Comparable<Key> {
        private static final Comparator<Key> ORDER =
                Comparator.comparingLong(Key::firstVersion)
                        .thenComparingInt(Key::partitionId)
                        .thenComparingLong(Key::number);

        static Key of(Erasure erasure) {
            return new Key(erasure.firstVersion(), erasure.partitionId(), erasure.number());
        }

        @Override
        public int compareTo(Key other) {
            return ORDER.compare(this, other);
        }
    }

    /** Number of bits of the distance between the first and the last version. */
    private static int magnitudeOf(Erasure erasure) {
        return Long.SIZE
                - Long.numberOfLeadingZeros(
                        Math.max(0, erasure.lastVersion() - erasure.firstVersion()));
    }

    /** Returns whether it is new. */
    boolean add(Erasure erasure) {
        return byMagnitude
                        .computeIfAbsent(magnitudeOf(erasure), _ -> new ConcurrentSkipListMap<>())
                        .putIfAbsent(Key.of(erasure), erasure)
                == null;
    }

    /** Returns whether it was there. */
    boolean remove(Erasure erasure) {
        int magnitude = magnitudeOf(erasure);
        Map<Key, Erasure> alike =
                byMagnitude.getOrDefault(magnitude, new ConcurrentSkipListMap<>());
        boolean isFound = alike.remove(Key.of(erasure)) != null;
        if (isFound && alike.isEmpty()) {
            byMagnitude.remove(magnitude);
        }
        return isFound;
    }

    boolean isEmpty() {
        return byMagnitude.isEmpty();
    }

    /** Whether a tombstone with a number below {@code endNumber} covers this event. */
    boolean concern(int partitionId, long version, long sequence, long endNumber) {
        Key end = new Key(version, Integer.MAX_VALUE, Long.MAX_VALUE);
        for (Map.Entry<Integer, ConcurrentNavigableMap<Key, Erasure>> alike :
                byMagnitude.entrySet()) {
            long longest = (1L << alike.getKey()) - 1;
            Key start = new Key(version - longest, Integer.MIN_VALUE, Long.MIN_VALUE);
            for (Erasure erasure : alike.getValue().subMap(start, end).values()) {
                if (erasure.number() < endNumber
                        && erasure.concerns(partitionId, version, sequence)) {
                    return true;
                }
            }
        }
        return false;
    }
}
