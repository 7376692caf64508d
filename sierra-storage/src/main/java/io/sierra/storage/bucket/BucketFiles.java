package io.sierra.storage.bucket;

import io.sierra.storage.io.Device;
import io.sierra.storage.io.DeviceFile;
import io.sierra.storage.io.MappingCache;
import io.sierra.storage.log.SegmentEnd;
import io.sierra.storage.segment.Checkpoint;
import io.sierra.storage.segment.FrameEncoder;
import io.sierra.storage.segment.FrameSearch;
import io.sierra.storage.segment.FrameStamp;
import io.sierra.storage.segment.SegmentHeader;
import io.sierra.storage.segment.SegmentId;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.security.SecureRandom;
import java.time.InstantSource;
import java.util.Collection;
import java.util.UUID;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/**
 * Access to the segment files of a bucket, and creation of new ones.
 *
 * @param storeId from meta.json; a segment of another store is refused
 * @param segmentSizeBytes size that a segment's file may grow to
 * @param lengths from which on a next segment is prepared, or begun though there is room left
 * @param background allocates room ahead of the writer
 * @param features asked before anything is written that older programs cannot read
 * @param secrets makes numbers that nobody can guess; for several threads
 * @param eraseDelayMillis time from an order to erase events until files are written again
 */
public record BucketFiles(
        Device device,
        MappingCache mappings,
        UUID storeId,
        long segmentSizeBytes,
        SegmentLengths lengths,
        Executor background,
        InstantSource clock,
        FeatureGate features,
        RandomGenerator secrets,
        long eraseDelayMillis) {

    /** A segment of this store. */
    SegmentId segment(int bucketId, int segmentNumber) {
        return new SegmentId(bucketId, segmentNumber, SegmentId.saltOf(storeId));
    }

    /** End of a sealed segment; null if the next one has no file. */
    @Nullable SegmentEnd endOf(SegmentId segment) throws IOException {
        return SegmentEnd.of(device, segment, storeId);
    }

    /** Search for a few frames, which does not begin by reading the zeros at the file's end. */
    FrameSearch lookInto(SegmentId segment) throws IOException {
        return new FrameSearch(segment, device.openForReading(segment.dataFile()));
    }

    /** Search for the frames of a segment that has no writer. */
    FrameSearch search(SegmentId segment) throws IOException {
        return FrameSearch.inQuietFile(segment, device.openForReading(segment.dataFile()));
    }

    /**
     * Creates a segment that holds a header and a checkpoint, both durable, name included. A file
     * that a crash or an error left behind in the middle of this is replaced.
     *
     * @param previousDataEnd end of the frames in the segment before; 0 if there is none
     * @param carriedBytes length of the frames that are written next, after the checkpoint
     * @param spare file that is used for it, if it is ready
     * @param reserve provides the space on a full disk; null if the reserve must not be used
     */
    SegmentWriter create(
            SegmentId segment,
            long previousDataEnd,
            Collection<Checkpoint.Position> positions,
            long carriedBytes,
            SpareSegment spare,
            ByteBuffer batch,
            @Nullable Reserve reserve)
            throws IOException {
        String path = segment.dataFile();
        device.createDirectories(segment.directory());
        device.delete(path);
        mappings.invalidate(path);
        long allocatedEnd = spare.giveTo(path);
        DeviceFile file = allocatedEnd > 0 ? device.open(path) : device.create(path);
        SegmentAllocator allocator = null;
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
            return new SegmentWriter(segment, file, allocator, end, segmentSizeBytes, batch);
        } catch (IOException e) {
            if (allocator != null) {
                allocator.close();
            }
            file.close();
            throw e;
        }
    }

    /** Makes a file for the next segment of a bucket in the background. */
    SpareSegment spare(int bucketId) {
        return new SpareSegment(device, bucketId, segmentSizeBytes, background);
    }

    /** Whether {@link #create} would find room. */
    boolean hasRoomForSegment() throws IOException {
        return SegmentAllocator.hasRoom(
                device, Math.min(segmentSizeBytes, SegmentAllocator.STEP_BYTES));
    }

    /** Continues an existing segment at {@code end}, from where on its file is zero. */
    SegmentWriter resume(SegmentId segment, long end, ByteBuffer batch) throws IOException {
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

    private SegmentAllocator allocator(String path, long allocatedEnd) throws IOException {
        return new SegmentAllocator(
                device, mappings, path, allocatedEnd, segmentSizeBytes, background);
    }

    /** Cuts the allocated and unused room of an ended segment. */
    void giveBackRoom(SegmentId segment, long dataEnd) throws IOException {
        try (DeviceFile file = device.open(segment.dataFile())) {
            file.setSize(dataEnd);
        }
        mappings.invalidate(segment.dataFile());
    }

    private SegmentHeader header(SegmentId segment, long previousDataEnd) {
        return SegmentHeader.of(
                segment, storeId, clock.millis() * BucketStore.NANOS_PER_MILLI, previousDataEnd);
    }

    /**
     * @deprecated Use the canonical constructor. This one records no features in {@code meta.json}.
     */
    @Deprecated
    public BucketFiles(
            Device device,
            MappingCache mappings,
            UUID storeId,
            long segmentSizeBytes,
            SegmentLengths lengths,
            Executor background,
            InstantSource clock) {
        this(
                device,
                mappings,
                storeId,
                segmentSizeBytes,
                lengths,
                background,
                clock,
                FeatureGate.OPEN,
                new SecureRandom(),
                TimeUnit.HOURS.toMillis(1));
    }
}
