package io.sierra.backup;

import io.sierra.protocol.id.PartitionKey;
import io.sierra.protocol.id.StreamId;

/**
 * Identifies a stream in the store that is being restored, by partition, stream id and partition
 * key.
 */
public record RestoredStreamId(int partitionId, StreamId id, PartitionKey key) {}
