package io.sierra.storage.write;

import io.sierra.storage.io.Device;
import io.sierra.storage.io.DeviceFile;
import io.sierra.storage.io.MappingCache;
import io.sierra.storage.log.SegmentEnd;
import io.sierra.storage.segment.FrameEncoder;
import io.sierra.storage.segment.FrameStamp;
import io.sierra.storage.segment.SegmentCheckpoint;
import io.sierra.storage.segment.SegmentHeader;
import io.sierra.storage.segment.SegmentId;
import io.sierra.storage.segment.ValidFrameFinder;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.time.InstantSource;
import java.util.Collection;
import java.util.UUID;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/**
 * Opens and creates the segment files of a store's buckets.
 *
 * @param storeId from meta.json; segments of another store are rejected
 * @param segmentSizeBytes maximum size of a segment file
 * @param lengths thresholds for preparing and rolling segments
 * @param background runs the preallocation of disk space
 * @param features consulted before writing anything that older releases cannot read
 * @param secrets thread-safe source of unpredictable numbers
 * @param eraseDelayMillis delay between a tombstone and the compaction that applies it
 */
public record BucketFiles(
        Device device,
        MappingCache mappings,
        UUID storeId,
        long segmentSizeBytes,
        SegmentSizeThresholds lengths,
        Executor background,
        InstantSource clock,
        FormatFeatureGate features,
        RandomGenerator secrets,
        long eraseDelayMillis) {

    /** Returns the same settings for the files on another device. */
    public BucketFiles withDevice(Device other, int maxMappings) {
        return new BucketFiles(
                other,
                new MappingCache(other, maxMappings),
                storeId,
                segmentSizeBytes,
                lengths,
                background,
                clock,
                features,
                secrets,
                eraseDelayMillis);
    }

    public SegmentId segmentId(int bucketId, int segmentNumber) {
        return new SegmentId(bucketId, segmentNumber, SegmentId.saltOf(storeId));
    }

    /** Returns the end of a sealed segment, or null if the next segment has no file. */
    public @Nullable SegmentEnd endOf(SegmentId segment) throws IOException {
        return SegmentEnd.of(device, segment, storeId);
    }

    /** Opens a segment to read a few frames, without first scanning its trailing zeros. */
    public ValidFrameFinder openForLookup(SegmentId segment) throws IOException {
        return new ValidFrameFinder(segment, device.openForReading(segment.dataFile()));
    }

    /** Opens a segment that is not being written, to scan its frames. */
    public ValidFrameFinder openFrameFinder(SegmentId segment) throws IOException {
        return ValidFrameFinder.forImmutableFile(
                segment, device.openForReading(segment.dataFile()));
    }

    /**
     * Durably creates a segment with a header and a checkpoint. Replaces a partial file that a
     * crash or an error left behind.
     *
     * @param previousDataEnd end of the frames in the previous segment; 0 if there is none
     * @param carriedBytes length of the frames that will follow the checkpoint
     * @param spare preallocated file, which is used if it is ready
     * @param reserve provides the space on a full disk; null if the reserve must not be used
     */
    public SegmentWriter createSegment(
            SegmentId segment,
            long previousDataEnd,
            Collection<SegmentCheckpoint.Position> positions,
            long carriedBytes,
            PreallocatedSegmentFile spare,
            ByteBuffer batch,
            @Nullable ReservedSpaceWriteKind reserve)
            throws IOException {
        String path = segment.dataFile();
        device.createDirectories(segment.directory());
        device.delete(path);
        mappings.invalidate(path);
        long allocatedEnd = spare.giveTo(path);
        DeviceFile file = allocatedEnd > 0 ? device.open(path) : device.create(path);
        SegmentPreallocator allocator = null;
        try {
            int checkpointLength = (int) FrameEncoder.lengthOfCheckpoint(positions.size());
            long end = SegmentHeader.LENGTH_BYTES + (long) checkpointLength;
            allocator = allocator(path, allocatedEnd);
            if (!allocator.allocate(end + carriedBytes)
                    && (reserve == null
                            || !allocator.allocateInReserve(end + carriedBytes, reserve))) {
                throw new IOException(
                        "%s: cannot allocate disk space for a new segment: %s"
                                .formatted(device.describe(path), allocator.shortage()));
            }
            ByteBuffer head = ByteBuffer.allocate((int) end).order(ByteOrder.LITTLE_ENDIAN);
            head.put(header(segment, previousDataEnd).encode());
            new FrameEncoder()
                    .encodeCheckpoint(
                            head,
                            new FrameStamp(segment, SegmentHeader.LENGTH_BYTES, 0, 0),
                            positions,
                            carriedBytes,
                            /* lengthBytes= */ 0);
            file.write(head.flip(), 0);
            file.sync();
            if (allocatedEnd > 0) {
                device.syncDirectory(SegmentId.bucketDirectory(segment.bucketId()));
            }
            device.syncDirectory(segment.directory());
            SegmentWriter writer =
                    new SegmentWriter(segment, file, allocator, end, segmentSizeBytes, batch);
            if (allocatedEnd > 0) {
                writer.setZeroedEnd(spare.zeroedEnd());
            }
            return writer;
        } catch (IOException e) {
            if (allocator != null) {
                allocator.close();
            }
            file.close();
            throw e;
        }
    }

    public PreallocatedSegmentFile newPreallocatedFile(int bucketId) {
        return new PreallocatedSegmentFile(device, bucketId, segmentSizeBytes, background);
    }

    /** Returns true if the disk has enough free space for {@link #createSegment}. */
    boolean hasSpaceForSegment() throws IOException {
        return SegmentPreallocator.hasDiskSpace(
                device, Math.min(segmentSizeBytes, SegmentPreallocator.STEP_BYTES));
    }

    /** Opens a segment for appending at {@code end}. The file holds only zeros after that. */
    public SegmentWriter reopenSegment(SegmentId segment, long end, ByteBuffer batch)
            throws IOException {
        String path = segment.dataFile();
        DeviceFile file = device.open(path);
        try {
            return new SegmentWriter(
                    segment, file, allocator(path, end), end, segmentSizeBytes, batch);
        } catch (IOException e) {
            file.close();
            throw e;
        }
    }

    private SegmentPreallocator allocator(String path, long allocatedEnd) throws IOException {
        return new SegmentPreallocator(
                device, mappings, path, allocatedEnd, segmentSizeBytes, background);
    }

    /** Truncates the unused preallocated space of a sealed segment. */
    void releaseUnusedSpace(SegmentId segment, long dataEnd) throws IOException {
        try (DeviceFile file = device.open(segment.dataFile())) {
            file.setSize(dataEnd);
        }
        mappings.invalidate(segment.dataFile());
    }

    private SegmentHeader header(SegmentId segment, long previousDataEnd) {
        long nowNanos = TimeUnit.MILLISECONDS.toNanos(clock.millis());
        return SegmentHeader.of(segment, storeId, nowNanos, previousDataEnd);
    }
}
