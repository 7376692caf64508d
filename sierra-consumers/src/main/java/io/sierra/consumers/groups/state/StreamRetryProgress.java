package io.sierra.consumers.groups.state;

/**
 * A consumer group member's report that it has processed the retried events of a {@link
 * FailedStream} up to a sequence. Applying a report twice, or after a later failure of the stream,
 * has no effect.
 *
 * @param rejoins true if the member's partition reader delivers the stream from {@code next} on
 */
public record StreamRetryProgress(
        int partitionId, String stream, long epoch, long next, long version, boolean rejoins) {
    public static StreamRetryProgress of(
            int partitionId, FailedStream stream, long next, long version) {
        return new StreamRetryProgress(
                partitionId, stream.id(), stream.epoch(), next, version, /* rejoins= */ false);
    }

    /** Also covers the stream's new events before a position. */
    public StreamRetryProgress extendedTo(long position) {
        return new StreamRetryProgress(
                partitionId, stream, epoch, Math.max(next, position), version, rejoins);
    }

    public StreamRetryProgress withRejoin() {
        return new StreamRetryProgress(
                partitionId, stream, epoch, next, version, /* rejoins= */ true);
    }

    /** Returns the report of a member that has acknowledged a position, and reads no further. */
    public StreamRetryProgress withFinalPosition(long position) {
        return new StreamRetryProgress(
                partitionId,
                stream,
                epoch,
                rejoins ? Math.max(next, position) : next,
                version,
                /* rejoins= */ false);
    }
}
