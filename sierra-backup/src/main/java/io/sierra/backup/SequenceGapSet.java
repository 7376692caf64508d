package io.sierra.backup;

import io.sierra.storage.erase.Tombstone;
import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;
import java.util.stream.Stream;

/**
 * The ranges of sequences that a backup found missing while it read a partition, because their
 * events had expired. Tells whether a given tombstone may have caused one of these gaps.
 */
final class SequenceGapSet {
    /** Maximum number of gaps; beyond it, the oldest gaps are merged into one. */
    private static final int MAX_GAPS = 10_000;

    /** The exclusive end of each gap, by its first sequence. */
    private final NavigableMap<Long, Long> gaps = new TreeMap<>();

    /** Adds a gap after all earlier ones. */
    void add(long firstSequence, long endSequence) {
        gaps.put(firstSequence, endSequence);
        if (gaps.size() > MAX_GAPS) {
            long first = gaps.pollFirstEntry().getKey();
            gaps.put(first, gaps.pollFirstEntry().getValue());
        }
    }

    boolean isEmpty() {
        return gaps.isEmpty();
    }

    /** Returns true if the sequences that the tombstone names overlap a gap. */
    boolean mayResultFrom(Tombstone tombstone) {
        return Stream.concat(Stream.of(tombstone), tombstone.splitByStream().stream())
                .anyMatch(part -> overlaps(part.firstSequence(), part.lastSequence()));
    }

    private boolean overlaps(long firstSequence, long lastSequence) {
        Map.Entry<Long, Long> gap = gaps.floorEntry(lastSequence);
        return gap != null && gap.getValue() > firstSequence;
    }
}
