package io.sierra.server.groups.internal;

/**
 * A member's report that the event at a position has failed.
 *
 * @param delayMillis the time until the next delivery, or {@link #BACKOFF} or {@link #PARK}
 */
public record Rejection(int partitionId, long sequence, String reason, long delayMillis) {
    /** Applies the group's backoff and delivery limit. */
    public static final long BACKOFF = -1;

    /** Parks the event until an operator retries or skips it. */
    public static final long PARK = -2;

    /** Limits the size of a listing of parked streams. */
    public static final int MAX_REASON_BYTES = 256;

    /** Returns the error text for a position that the acknowledged page does not contain. */
    public String notInPage() {
        return "REJECT %d %d names no event of the page that ACK acknowledges: pass the event's partition_id and partition_sequence"
                .formatted(partitionId, sequence);
    }

    public Rejection at(int newPartitionId, long newSequence) {
        return new Rejection(newPartitionId, newSequence, reason, delayMillis);
    }
}
