package io.sierra.storage.write;

import io.sierra.protocol.id.PartitionKey;
import io.sierra.protocol.id.SystemStreams;

/**
 * The kinds of write that are still allowed on a nearly full disk, and may use the space reserved
 * for that case: deletions, and log entries that were accepted before the disks filled. Each kind
 * has a minimum of free space that it must leave.
 */
public enum ReservedSpaceWriteKind {
    /** Tombstones and retention policies, which are needed to free a full disk. */
    DELETION(SegmentPreallocator.STEP_BYTES),

    /** Entries accepted before most replicas became full. They must commit before any tombstone. */
    BACKLOG(SegmentPreallocator.RESERVED_BYTES / 2);

    private final long floorBytes;

    ReservedSpaceWriteKind(long floorBytes) {
        this.floorBytes = floorBytes;
    }

    /** Returns true if this partition key is reserved for tombstones or retention policies. */
    public static boolean isForDeletion(PartitionKey key) {
        return SystemStreams.isKeyOfOrders(key) || key.equals(SystemStreams.KEY_OF_RULES);
    }

    /** Returns true if a disk with this much free space can take a write of this kind. */
    public boolean allows(long usableBytes, long lengthBytes) {
        return usableBytes - lengthBytes >= floorBytes;
    }
}
