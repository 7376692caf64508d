package io.sierra.storage.selection;

import io.sierra.storage.segment.SequenceSet.Range;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * A bounded in-memory summary of one partition's index chunks that are no longer on the heap
 * (<i>retired</i>). For each event name or stream category, it holds the sequence ranges of the
 * chunks that list it, so a read skips any number of other chunks in one step. Immutable.
 */
final class EvictedIndexChunkSummary {
    private static final int MAX_RANGES = 16;

    /** The most terms with their own ranges. Further names and categories count as overflow. */
    private static final int MAX_TERMS = 128;

    private static final ApproximateSequenceSet NOWHERE = ApproximateSequenceSet.none(MAX_RANGES);

    static final EvictedIndexChunkSummary EMPTY =
            new EvictedIndexChunkSummary(Map.of(), NOWHERE.with(0, Long.MAX_VALUE));

    private final Map<Integer, ApproximateSequenceSet> byTerm;

    /** The sequences outside the retired chunks, which may have any term. */
    private final ApproximateSequenceSet unknown;

    private EvictedIndexChunkSummary(
            Map<Integer, ApproximateSequenceSet> byTerm, ApproximateSequenceSet unknown) {
        this.byTerm = byTerm;
        this.unknown = unknown;
    }

    /** Returns this outline with a chunk's terms, which replace any earlier terms of its range. */
    EvictedIndexChunkSummary with(SelectionIndexChunk chunk, Set<Integer> terms) {
        long first = chunk.first();
        long last = chunk.end() - 1;
        Map<Integer, ApproximateSequenceSet> changed = new HashMap<>(byTerm);
        Set<Integer> listed = new HashSet<>();
        for (int term : terms) {
            boolean fits =
                    changed.containsKey(term)
                            || changed.size() < MAX_TERMS
                            || IndexTerms.overflowOf(term) == IndexTerms.NONE;
            int key = fits ? term : IndexTerms.overflowOf(term);
            if (listed.add(key)) {
                changed.put(key, changed.getOrDefault(key, NOWHERE).with(first, last));
            }
        }
        changed.replaceAll(
                (term, ranges) -> listed.contains(term) ? ranges : ranges.without(first, last));
        changed.values().removeIf(ApproximateSequenceSet::isEmpty);
        return new EvictedIndexChunkSummary(Map.copyOf(changed), unknown.without(first, last));
    }

    /** Returns true if the outline is known to include the chunk of a sequence. */
    boolean includes(long sequence) {
        return unknown.gapAt(sequence) != null;
    }

    /**
     * Returns a range around a sequence in which the chunks list nothing for a query, or null if
     * the chunk of that sequence must be searched. Ignores tombstones.
     */
    @Nullable Range gapAt(long sequence, IndexQuery query) {
        Range known = unknown.gapAt(sequence);
        if (known == null) {
            return null;
        }
        Range unnamed = query.names().isEmpty() ? null : gapAt(sequence, query.names(), known);
        Range uncategorized =
                query.categories().isEmpty() ? null : gapAt(sequence, query.categories(), known);
        Range unselected = union(unnamed, uncategorized);
        return unselected == null ? null : gapAt(sequence, query.additional(), unselected);
    }

    /** Narrows a range around a sequence until no term occurs in it; null if nothing remains. */
    private @Nullable Range gapAt(long sequence, Set<Integer> terms, Range within) {
        Range gap = within;
        for (int term : terms) {
            gap = byTerm.getOrDefault(term, NOWHERE).gapAt(sequence, gap);
            if (gap == null) {
                return null;
            }
        }
        return gap;
    }

    /** Joins two ranges that share a sequence. */
    private static @Nullable Range union(@Nullable Range a, @Nullable Range b) {
        if (a == null || b == null) {
            return a == null ? b : a;
        }
        return new Range(Math.min(a.first(), b.first()), Math.max(a.end(), b.end()));
    }
}
