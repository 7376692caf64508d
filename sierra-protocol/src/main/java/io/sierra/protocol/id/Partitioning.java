package io.sierra.protocol.id;

import java.util.List;
import java.util.stream.IntStream;

/** The partition and bucket counts of a store, which never change. Ids of both start at 0. */
public record Partitioning(int partitionCount, int bucketCount) {
    /** Maximum number of partitions or buckets, whose ids are unsigned 16-bit numbers. */
    public static final int MAX_COUNT = 65_535;

    public Partitioning {
        if (partitionCount < 1 || partitionCount > MAX_COUNT) {
            throw new IllegalArgumentException(
                    "partition count must be 1 to 65535, not " + partitionCount);
        }
        if (bucketCount < 1 || bucketCount > partitionCount) {
            throw new IllegalArgumentException(
                    "bucket count must be 1 to the partition count of "
                            + partitionCount
                            + ", not "
                            + bucketCount);
        }
    }

    /** Returns the id of the partition that holds all streams with this key. */
    public int partitionOf(PartitionKey key) {
        return key.hash() % partitionCount;
    }

    /** Returns the partition of a generated event id; only a guess for a client-chosen id. */
    public int partitionNamedBy(EventId id) {
        return id.hash() % partitionCount;
    }

    /** Bucket whose files hold this partition. */
    public int bucketOf(int partitionId) {
        return partitionId % bucketCount;
    }

    /** Returns the ids of the partitions in a bucket, in ascending order. */
    public List<Integer> partitionsOf(int bucketId) {
        return IntStream.iterate(bucketId, id -> id < partitionCount, id -> id + bucketCount)
                .boxed()
                .toList();
    }

    public boolean hasPartition(int partitionId) {
        return partitionId >= 0 && partitionId < partitionCount;
    }
}
