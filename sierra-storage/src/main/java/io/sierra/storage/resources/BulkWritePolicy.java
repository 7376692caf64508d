package io.sierra.storage.resources;

import io.sierra.storage.io.Device;
import java.io.IOException;

/**
 * Decides from the free disk space whether a bulk write may proceed: a log copy to a replica, a
 * restore, a repair or a compaction. A bulk writer waits for compression and cold storage to free
 * space, instead of filling the disk.
 *
 * <pre>
 * free space below      consequence
 * {@link #isLowOnDiskSpace}      the oldest segments move to cold storage, whatever their age
 * the working space     bulk writers wait while the compressor or the archiver can free space
 * {@link #minFreeBytes}   bulk writers stop; the rest of the disk belongs to live appends
 * </pre>
 *
 * @param totalBytes capacity of the volume; 0 if unknown
 */
public record BulkWritePolicy(long totalBytes, long segmentSizeBytes) {
    /** Free space that even live appends leave, for indexes, votes, deletion and the operator. */
    public static final long RESERVED_BYTES = 32L << 20;

    /** Appends are rejected unless this much can be allocated besides the reserve. */
    private static final long ALLOCATION_BYTES = 1L << 20;

    private static final long MIN_LIVE_BYTES = 8L << 20;

    /** The compressor's output, the next segment, and the indexes that are being written. */
    private static final int WORKING_SEGMENTS = 3;

    /** About what a fast copy writes during the grace period of cold storage. */
    private static final int MAX_HEAD_START_SEGMENTS = 32;

    /** What a bulk writer does next. */
    public enum Decision {
        WRITE,

        /** Let the compressor or the archiver work, and then ask again. */
        WAIT,

        /** The write does not fit, and nothing is about to free space. */
        FULL
    }

    /** Returns the rule for the volume of a data directory. */
    public static BulkWritePolicy of(Device device, long segmentSizeBytes) throws IOException {
        return new BulkWritePolicy(device.totalBytes(), segmentSizeBytes);
    }

    /**
     * Decides on one write.
     *
     * @param lengthBytes the space that this write and the writer's unfinished writes will take
     * @param canFreeSpace whether a segment is waiting to be compressed or moved to cold storage
     */
    public Decision decide(long usableBytes, long lengthBytes, boolean canFreeSpace) {
        long leftBytes = usableBytes - lengthBytes;
        if (canFreeSpace && leftBytes < workingBytes()) {
            return Decision.WAIT;
        }
        return leftBytes < minFreeBytes() ? Decision.FULL : Decision.WRITE;
    }

    /**
     * Like {@link #decide}, for history that a quorum may be waiting for. Such a writer gets one
     * segment of the working space, and may use the space of live appends as a last resort.
     */
    public Decision decideUrgent(long usableBytes, boolean canFreeSpace) {
        boolean mustWait = canFreeSpace && usableBytes < workingBytes() - segmentSizeBytes;
        return mustWait ? Decision.WAIT : Decision.WRITE;
    }

    /** Returns the free space that bulk writers never use: the reserve, and at most a segment. */
    public long minFreeBytes() {
        long liveBytes = Math.min(segmentSizeBytes, Math.max(MIN_LIVE_BYTES, totalBytes / 100));
        return RESERVED_BYTES + ALLOCATION_BYTES + liveBytes;
    }

    /** Returns true if segments should be compressed and archived without regard to their age. */
    public boolean isLowOnDiskSpace(long usableBytes) {
        return usableBytes < workingBytes() + headStartBytes();
    }

    /** Returns how many bytes should be on their way to cold storage; 0 unless space is short. */
    public long bytesToArchive(long usableBytes) {
        return isLowOnDiskSpace(usableBytes)
                ? workingBytes() + 2 * headStartBytes() - usableBytes
                : 0;
    }

    long bytesToRewriteSegment() {
        return RESERVED_BYTES + ALLOCATION_BYTES + segmentSizeBytes;
    }

    private long workingBytes() {
        return minFreeBytes() + WORKING_SEGMENTS * segmentSizeBytes;
    }

    /** The archiver starts before writers wait, because a move frees its space with a delay. */
    private long headStartBytes() {
        return Math.min(totalBytes / 10, MAX_HEAD_START_SEGMENTS * segmentSizeBytes);
    }
}
