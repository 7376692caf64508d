package io.sierra.storage.bucket;

import io.sierra.protocol.id.OwnStreams;
import io.sierra.protocol.id.PartitionKey;

/** Kinds of writes that may use the disk reserve, each with the free space that it must leave. */
enum DiskReserve {
    /** Tombstones and retention policies, which are needed to free a full disk. */
    DELETION(SegmentAllocator.STEP_BYTES),

    /** Entries accepted before most replicas became full. They must commit before any tombstone. */
    BACKLOG(SegmentAllocator.RESERVED_BYTES / 2);

    private final long floorBytes;

    DiskReserve(long floorBytes) {
        this.floorBytes = floorBytes;
    }

    /** Returns true if this partition key is reserved for tombstones or retention policies. */
    static boolean isForDeletion(PartitionKey key) {
        return OwnStreams.isKeyOfOrders(key) || key.equals(OwnStreams.KEY_OF_RULES);
    }

    /** Returns true if a disk with this much free space can take a write of this kind. */
    boolean allows(long usableBytes, long lengthBytes) {
        return usableBytes - lengthBytes >= floorBytes;
    }
}
