package io.sierra.server.groups;

/**
 * What a group stores about a stream that a rejection has parked.
 *
 * @param sequence the partition sequence of the rejected event
 * @param retryAtMillis when the stream is redelivered; 0 if it waits for an operator
 * @param isExhausted true if the delivery limit has parked the stream, and not the member's choice
 * @param reasonSequence the sequence of the reason's record in the event's partition
 */
record RejectionNote(
        long sequence,
        int deliveries,
        long retryAtMillis,
        boolean isExhausted,
        long reasonSequence) {
    static final long NO_REASON = -1;

    /** Identifies one parking of a stream, so that a note never describes a later parking. */
    static String keyOf(int partitionId, AsideStream stream) {
        return partitionId + "/" + stream.atMillis() + "/" + stream.id();
    }

    RejectionNote retriedAt(long millis) {
        return new RejectionNote(
                sequence, deliveries, millis, /* isExhausted= */ false, reasonSequence);
    }
}
