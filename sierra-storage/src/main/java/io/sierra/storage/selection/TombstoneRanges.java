package io.sierra.storage.selection;

import io.sierra.storage.erase.Expiry;
import io.sierra.storage.erase.Tombstone;
import io.sierra.storage.segment.SequenceSet.Range;
import java.nio.charset.StandardCharsets;
import java.util.HashSet;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * The ranges of a partition's sequences whose events tombstones (deletion records) may have erased
 * or expired. Queries to the {@link SelectionIndex} add these ranges where necessary, so an index
 * file stays valid after deletions and compaction, until it is rebuilt.
 *
 * @param trimmed the sequences in which application events may have expired
 * @param lastExpired the last sequence that any trim covers, including the server's bookkeeping
 * @param categories the terms that list all expired events; includes {@link IndexTerms#NONE} if
 *     unknown
 */
public record TombstoneRanges(
        ApproximateSequenceSet trimmed,
        ApproximateSequenceSet erased,
        long lastExpired,
        Set<Integer> categories) {
    private static final ApproximateSequenceSet NOWHERE =
            ApproximateSequenceSet.none(/* maxRanges= */ 64);

    public static final TombstoneRanges NONE =
            new TombstoneRanges(NOWHERE, NOWHERE, -1, Set.of(IndexTerms.OTHER_CATEGORIES));

    private static final int MAX_CATEGORIES = 32;

    public TombstoneRanges withTombstone(Tombstone tombstone) {
        long first = tombstone.firstSequence();
        long last = tombstone.lastSequence();
        if (tombstone.expiry() == null) {
            return withErasure(first, last);
        }
        return new TombstoneRanges(
                tombstone.coversOnlySystemRecords() ? trimmed : trimmed.with(first, last),
                erased,
                Math.max(lastExpired, last),
                categoriesWith(tombstone));
    }

    /** Adds an inclusive range of sequences in which events may be erased. */
    public TombstoneRanges withErasure(long first, long last) {
        return new TombstoneRanges(trimmed, erased.with(first, last), lastExpired, categories);
    }

    /**
     * Narrows a range around a sequence until the tombstones add nothing to a query's result in it.
     * Returns null if nothing remains.
     */
    @Nullable Range gapAt(long sequence, IndexQuery query, Range within) {
        Range gap = within;
        if (query.additional().contains(IndexTerms.GAPS)) {
            gap = trimmed.gapAt(sequence, gap);
        }
        if (gap != null && query.names().contains(IndexTerms.ERASED)) {
            gap = erased.gapAt(sequence, gap);
        }
        return gap;
    }

    /** Includes bookkeeping, because a feed reports every gap within a trimmed range. */
    private Set<Integer> categoriesWith(Tombstone trim) {
        byte[] start =
                trim.expiry() instanceof Expiry.Prefix prefix
                        ? prefix.prefix().getBytes(StandardCharsets.UTF_8)
                        : trim.streamId().utf8();
        Set<Integer> all = new HashSet<>(categories);
        all.add(IndexTerms.ofCategory(start, start.length));
        return all.size() > MAX_CATEGORIES ? Set.of(IndexTerms.NONE) : Set.copyOf(all);
    }
}
