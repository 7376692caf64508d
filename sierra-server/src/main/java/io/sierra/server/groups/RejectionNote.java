package io.sierra.server.groups;

/**
 * What a group stores about a stream that a rejection has parked.
 *
 * @param sequence the partition sequence of the rejected event
 * @param retryAtMillis when the stream is redelivered; 0 if it waits for an operator
 * @param isExhausted true if the delivery limit has parked the stream, and not the member's choice
 */
record RejectionNote(long sequence, int deliveries, long retryAtMillis, boolean isExhausted) {
    /** Identifies one parking of a stream, so that a note never describes a later parking. */
    static String keyOf(int partitionId, AsideStream stream) {
        return partitionId + "/" + stream.atMillis() + "/" + stream.id();
    }

    RejectionNote retriedAt(long millis) {
        return new RejectionNote(sequence, deliveries, millis, /* isExhausted= */ false);
    }
}
