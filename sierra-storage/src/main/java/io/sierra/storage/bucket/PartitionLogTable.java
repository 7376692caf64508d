package io.sierra.storage.bucket;

import io.sierra.protocol.id.Partitioning;
import io.sierra.storage.log.PartitionLog;
import java.util.Collection;
import java.util.Comparator;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.Stream;

/** Finds the logs of a bucket by partition id. Thread-safe. */
final class PartitionLogTable {
    private final int bucketId;
    private final int bucketCount;

    /** Indexed by partition id / {@link #bucketCount}. */
    private final PartitionLog[] logs;

    private final AtomicBoolean isAnyCorrupt = new AtomicBoolean();

    PartitionLogTable(int bucketId, Partitioning partitioning, Collection<PartitionLog> logs) {
        this.bucketId = bucketId;
        this.bucketCount = partitioning.bucketCount();
        this.logs =
                logs.stream()
                        .sorted(Comparator.comparingInt(PartitionLog::partitionId))
                        .toArray(PartitionLog[]::new);
        logs.forEach(log -> log.reportCorruptionTo(isAnyCorrupt));
    }

    boolean isAnyCorrupt() {
        return isAnyCorrupt.get();
    }

    PartitionLog get(int partitionId) {
        int slot = partitionId / bucketCount;
        if (slot >= logs.length || logs[slot].partitionId() != partitionId) {
            throw new IllegalArgumentException(
                    "partition " + partitionId + " is not in bucket " + bucketId);
        }
        return logs[slot];
    }

    /** Returns the exclusive end of a partition's committed sequences. */
    long committedEnd(int partitionId) {
        return get(partitionId).watermark().endSequence();
    }

    Stream<PartitionLog> stream() {
        return Stream.of(logs);
    }
}
