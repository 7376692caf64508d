package io.sierra.storage.read;

import io.sierra.protocol.id.PartitionKey;
import io.sierra.protocol.id.StreamId;

/**
 * A stream as lists show it.
 *
 * @param lastVersion of its last event
 * @param lastNanos time of that event since the Unix epoch
 * @param events number of those that are there: versions may have gaps
 */
public record ListedStream(
        StreamId streamId,
        PartitionKey partitionKey,
        int partitionId,
        long lastVersion,
        long lastNanos,
        long events) {
    /** A stream without gaps. */
    public ListedStream(
            StreamId streamId,
            PartitionKey partitionKey,
            int partitionId,
            long lastVersion,
            long lastNanos) {
        this(streamId, partitionKey, partitionId, lastVersion, lastNanos, lastVersion + 1);
    }
}
