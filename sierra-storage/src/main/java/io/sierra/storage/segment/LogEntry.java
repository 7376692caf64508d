package io.sierra.storage.segment;

import io.sierra.protocol.id.PartitionKey;

/**
 * The header fields of a log entry that are identical on every replica.
 *
 * @param logIndex 1-based
 * @param firstSequence sequence of the entry's first event, or the next sequence if it has none
 * @param chain digest of the previous entry; 0 for the first entry
 * @param salt secret that keeps the digest from revealing erased contents; 0 if there is none
 */
public record LogEntry(
        FrameKind kind,
        int partitionId,
        int eventCount,
        long logIndex,
        long term,
        long firstSequence,
        int chain,
        long transactionIdMostSignificantBits,
        long transactionIdLeastSignificantBits,
        PartitionKey partitionKey,
        int salt) {
    private static final PartitionKey NO_KEY = new PartitionKey(0, 0);

    /** Returns the header fields for a frame that is not a log entry. */
    static LogEntry none(FrameKind kind) {
        return new LogEntry(kind, 0, 0, 0, 0, 0, 0, 0, 0, NO_KEY, /* salt= */ 0);
    }

    /** Returns the header fields for a checkpoint frame. */
    static LogEntry checkpoint(long carriedBytes) {
        return new LogEntry(
                FrameKind.CHECKPOINT, 0, 0, 0, 0, 0, 0, carriedBytes, 0, NO_KEY, /* salt= */ 0);
    }
}
