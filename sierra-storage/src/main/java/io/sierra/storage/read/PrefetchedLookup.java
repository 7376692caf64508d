package io.sierra.storage.read;

import io.sierra.storage.index.FrameLocation;
import io.sierra.storage.index.IndexPrefetchBatch;

/**
 * The result of a prefetched index lookup, which saves a read or append from repeating the lookup.
 * A read must obtain its watermark before the prefetch.
 *
 * @param known false if no lookup was made, in which case the other fields are meaningless
 * @param number the version found, or -1; always -1 for a lookup by event id
 * @param location the frame's location (for an id, the newest candidate), or {@link
 *     FrameLocation#NONE} if the searched bucket has none
 * @param hasDefaultPartitionKey as in {@link io.sierra.storage.index.FoundEvent}
 * @param isSealed as in {@link io.sierra.storage.index.FoundEvent}
 */
public record PrefetchedLookup(
        boolean known,
        long number,
        long location,
        boolean hasDefaultPartitionKey,
        boolean isSealed) {
    /** The hint for a read that was not prefetched. */
    public static final PrefetchedLookup NONE =
            new PrefetchedLookup(false, -1, FrameLocation.NONE, false, false);

    /** Returns the result of the {@code n}th lookup of a prefetch. */
    public static PrefetchedLookup of(IndexPrefetchBatch fetched, int n) {
        return fetched.isLookupDone(n)
                ? new PrefetchedLookup(
                        true,
                        fetched.foundVersionOrSequence(n),
                        fetched.location(n),
                        fetched.hasDefaultPartitionKey(n),
                        fetched.isInFlushedIndex(n))
                : NONE;
    }

    boolean leadsToFrame() {
        return known && location != FrameLocation.NONE;
    }

    /** Returns true if the lookup was made and found nothing in the searched bucket. */
    public boolean isKnownAbsent() {
        return known && location == FrameLocation.NONE;
    }
}
