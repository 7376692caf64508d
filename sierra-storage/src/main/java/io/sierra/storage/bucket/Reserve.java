package io.sierra.storage.bucket;

import io.sierra.protocol.id.OwnStreams;
import io.sierra.protocol.id.PartitionKey;

/**
 * Writes that may use the disk space that appends must leave free, and how much each must leave
 * itself.
 */
enum Reserve {
    /** Tombstones and retention policies: deleting is the way out of a full disk. */
    DELETION(SegmentAllocator.STEP_BYTES),

    /**
     * Entries that a leader accepted before most of its replicas became full. A tombstone cannot be
     * committed before them.
     */
    BACKLOG(SegmentAllocator.RESERVED_BYTES / 2);

    private final long floorBytes;

    Reserve(long floorBytes) {
        this.floorBytes = floorBytes;
    }

    /** Whether transactions under this partition key are tombstones or retention policies. */
    static boolean isForDeletion(PartitionKey key) {
        return OwnStreams.isKeyOfOrders(key) || key.equals(OwnStreams.KEY_OF_RULES);
    }

    /** Whether a disk with this much free space can take a write of this kind. */
    boolean allows(long usableBytes, long lengthBytes) {
        return usableBytes - lengthBytes >= floorBytes;
    }
}
