package io.sierra.storage.index;

import org.jspecify.annotations.Nullable;

/**
 * State of a bucket's indexes.
 *
 * @param pendingSeals sealed segments, or parts, whose index is still in memory only; while there
 *     are many, segments should not be rolled over
 * @param openIndexes indexes in memory, pending ones included
 * @param openMemoryBytes their approximate size
 * @param segmentTables sealed segments that no run covers
 * @param runs merged indexes
 * @param rebuilds indexes rebuilt since the start because they were missing or bad
 * @param lastError last failure in the background, null once that work has succeeded
 * @param parts tables of parts of segments, which are joined when their segment has ended
 * @param areMergesLate whether so many tables or files of the catalogue wait to be merged that
 *     merges do not rest any more
 */
public record IndexStatus(
        int pendingSeals,
        int openIndexes,
        long openMemoryBytes,
        int segmentTables,
        int runs,
        long rebuilds,
        @Nullable String lastError,
        int parts,
        boolean areMergesLate) {
    /** Indexes without parts, whose merges keep up. */
    public IndexStatus(
            int pendingSeals,
            int openIndexes,
            long openMemoryBytes,
            int segmentTables,
            int runs,
            long rebuilds,
            @Nullable String lastError) {
        this(
                pendingSeals,
                openIndexes,
                openMemoryBytes,
                segmentTables,
                runs,
                rebuilds,
                lastError,
                /* parts= */ 0,
                /* areMergesLate= */ false);
    }
}
