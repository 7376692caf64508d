package io.sierra.storage.read;

import io.sierra.protocol.id.PartitionKey;
import io.sierra.protocol.id.StreamId;

/**
 * One entry of a stream listing.
 *
 * @param lastNanos timestamp of the stream's last event, since the Unix epoch
 * @param events number of remaining events, which may be less than {@code lastVersion + 1}
 */
public record ListedStream(
        StreamId streamId,
        PartitionKey partitionKey,
        int partitionId,
        long lastVersion,
        long lastNanos,
        long events) {
    /** Creates the entry of a stream that still has all its versions. */
    public ListedStream(
            StreamId streamId,
            PartitionKey partitionKey,
            int partitionId,
            long lastVersion,
            long lastNanos) {
        this(streamId, partitionKey, partitionId, lastVersion, lastNanos, lastVersion + 1);
    }
}
