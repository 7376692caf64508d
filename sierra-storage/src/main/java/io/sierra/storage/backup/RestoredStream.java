package io.sierra.storage.backup;

import io.sierra.protocol.id.PartitionKey;
import io.sierra.protocol.id.StreamId;

/** A stream in the store that a restore creates. */
record RestoredStream(int partitionId, StreamId id, PartitionKey key) {}
