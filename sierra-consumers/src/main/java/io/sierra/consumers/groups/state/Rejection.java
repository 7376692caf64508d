package io.sierra.consumers.groups.state;

/**
 * A consumer group member's negative acknowledgement of one event: processing has failed, or was
 * never begun.
 *
 * @param delayMillis the time until the next delivery, or {@link #BACKOFF}, {@link #PARK} or {@link
 *     #RELEASE}
 */
public record Rejection(int partitionId, long sequence, String reason, long delayMillis) {
    /** Applies the group's backoff and delivery limit. */
    public static final long BACKOFF = -1;

    /** Parks the event until an operator retries or skips it. */
    public static final long PARK = -2;

    /** Returns an event that the member has not begun. Counts toward nothing. */
    public static final long RELEASE = -3;

    /** Limits the size of a listing of parked streams. */
    public static final int MAX_REASON_BYTES = 256;

    public boolean isRelease() {
        return delayMillis == RELEASE;
    }

    /** Returns true if the member has chosen the delay, which the delivery limit ignores. */
    public boolean hasDelay() {
        return delayMillis >= 0;
    }

    /** Returns the error text for a position that the acknowledged page does not contain. */
    public String notInPageError() {
        return "REJECT %d %d names no event of the page that ACK acknowledges: pass the event's partition_id and partition_sequence"
                .formatted(partitionId, sequence);
    }

    public Rejection withPosition(int newPartitionId, long newSequence) {
        return new Rejection(newPartitionId, newSequence, reason, delayMillis);
    }
}
