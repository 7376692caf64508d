package io.sierra.storage.selection.internal;

import io.sierra.storage.erase.Erasure;

/**
 * The sequences that the tombstones of a partition may have changed. Queries add these sequences
 * where necessary, so an index file stays valid after trims, erasures and compaction.
 *
 * @param trimmed the sequences in which application events may have expired
 * @param lastExpired the last sequence that any trim covers, including the server's bookkeeping
 */
public record TombstoneRanges(SequenceRanges trimmed, SequenceRanges erased, long lastExpired) {
    public static final TombstoneRanges NONE =
            new TombstoneRanges(SequenceRanges.NONE, SequenceRanges.NONE, -1);

    public TombstoneRanges with(Erasure tombstone) {
        long first = tombstone.firstSequence();
        long last = tombstone.lastSequence();
        if (tombstone.expiry() == null) {
            return new TombstoneRanges(trimmed, erased.with(first, last), lastExpired);
        }
        return new TombstoneRanges(
                tombstone.isBookkeeping() ? trimmed : trimmed.with(first, last),
                erased,
                Math.max(lastExpired, last));
    }
}
