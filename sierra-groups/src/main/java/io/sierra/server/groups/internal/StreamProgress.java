package io.sierra.server.groups.internal;

/**
 * A member's report that the events of a {@link FailedStream} are handled before a sequence.
 * Applying a report twice, or after a later failure of the stream, has no effect.
 *
 * @param rejoins true if the member's partition reader delivers the stream from {@code next} on
 */
public record StreamProgress(
        int partitionId, String stream, long epoch, long next, long version, boolean rejoins) {
    public static StreamProgress of(int partitionId, FailedStream stream, long next, long version) {
        return new StreamProgress(
                partitionId, stream.id(), stream.epoch(), next, version, /* rejoins= */ false);
    }

    /** Also covers the stream's new events before a position. */
    public StreamProgress extendedTo(long position) {
        return new StreamProgress(
                partitionId, stream, epoch, Math.max(next, position), version, rejoins);
    }

    public StreamProgress rejoining() {
        return new StreamProgress(partitionId, stream, epoch, next, version, /* rejoins= */ true);
    }

    /** Returns the report of a member that has acknowledged a position, and reads no further. */
    public StreamProgress endingAt(long position) {
        return new StreamProgress(
                partitionId,
                stream,
                epoch,
                rejoins ? Math.max(next, position) : next,
                version,
                /* rejoins= */ false);
    }
}
