package io.sierra.storage.index;

import org.jspecify.annotations.Nullable;

/**
 * Statistics of a bucket's indexes.
 *
 * @param pendingSeals sealed indexes not yet flushed; segment rolls should wait if there are many
 * @param openIndexes number of in-memory indexes, including those waiting for a flush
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
        int segmentTables,
        int runs,
        long rebuilds,
        @Nullable String lastError,
        int parts,
        boolean areMergesLate) {}
