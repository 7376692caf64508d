package io.sierra.storage.index;

import org.jspecify.annotations.Nullable;

/**
 * Statistics of a bucket's indexes.
 *
 * @param pendingSeals sealed indexes not yet flushed; segment rolls should wait if there are many
 * @param openIndexes number of in-memory indexes, including those waiting for a flush
 * @param openMemoryBytes approximate heap size of the in-memory indexes
 * @param segmentTables number of sealed segments that no run covers
 * @param runs number of merged indexes
 * @param rebuilds number of missing or corrupt indexes rebuilt since startup
 * @param lastError last background failure, or null once that work has succeeded
 * @param parts number of part tables, which are joined after their segment is sealed
 * @param areMergesLate true if the index or catalogue merge backlog has disabled throttling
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
    /** Creates a status with no part tables and no merge backlog. */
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
