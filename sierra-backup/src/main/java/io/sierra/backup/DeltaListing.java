package io.sierra.backup;

import java.io.IOException;

/**
 * The listing of a base's deltas at the time of their verification. The next verification reads
 * only the later deltas, unless the listing has changed.
 *
 * @param first the number of the base's entry
 * @param end the number after the last listed entry
 */
public record DeltaListing(long first, long end, DeltaLog.Summary objects) {
    /** Call before the deltas are read, so that a later listing shows any change since the read. */
    public static DeltaListing of(DeltaLog log, long first, long end) throws IOException {
        return new DeltaListing(first, end, log.summarize(first, end));
    }

    /** Returns the number of the first delta after a base that needs a verification. */
    public long firstUnverifiedNumber(DeltaLog log, long baseNumber) throws IOException {
        boolean isUnchanged = first == baseNumber && equals(of(log, first, end));
        return isUnchanged ? Math.max(baseNumber + 1, end) : baseNumber + 1;
    }
}
