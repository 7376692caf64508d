package io.sierra.consumers.groups.state;

/**
 * A record of how far a consumer has processed a partition, which stays usable after the partition
 * is reassigned. The consumer has handled all events before {@code next}, except those of the
 * streams that were parked when it read them.
 *
 * @param withheldStreamsDigest the result of {@link #digestOf} when the events were read
 */
public record PartitionAck(int partitionId, long next, long withheldStreamsDigest) {
    /**
     * Returns a digest of the withheld streams, or 0 if there are none. The digest is in the high
     * 32 bits. Only the tokens of older releases use the low 32 bits.
     */
    public static long digestOf(FailedStreams streams) {
        return (long) streams.digest() << Integer.SIZE;
    }

    /** Returns true if the streams that the consumer skipped still have their own cursors. */
    public boolean areSkippedStreamsTrackedIn(FailedStreams streams) {
        return withheldStreamsDigest >> Integer.SIZE == 0
                || withheldStreamsDigest == digestOf(streams);
    }
}
