package io.sierra.storage.segment;

import io.sierra.storage.io.Device;
import io.sierra.storage.io.DeviceFile;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.UUID;

/**
 * The first {@value #LENGTH_BYTES} bytes of a {@code data.evts} file, written once. See
 * docs/reference/file-format.md#segment-header for the fields.
 */
public record SegmentHeader(
        SegmentId segment,
        long createdAtNanos,
        long previousDataEnd,
        long storeIdMostSignificantBits,
        long storeIdLeastSignificantBits,
        long lossAcceptedNanos,
        long lostNumbers) {
    /** Offset of the first frame. */
    public static final int LENGTH_BYTES = 64;

    static final int MAGIC = 0x53545645;
    static final int VERSION = 1;

    private static final int MAGIC_OFFSET = 0;
    private static final int VERSION_OFFSET = MAGIC_OFFSET + Integer.BYTES;
    private static final int BUCKET_ID_OFFSET = VERSION_OFFSET + Short.BYTES;
    private static final int SEGMENT_NUMBER_OFFSET = BUCKET_ID_OFFSET + Short.BYTES;
    private static final int CHECKSUM_OFFSET = SEGMENT_NUMBER_OFFSET + Integer.BYTES;
    private static final int CREATED_AT_OFFSET = CHECKSUM_OFFSET + Integer.BYTES;
    private static final int PREVIOUS_DATA_END_OFFSET = CREATED_AT_OFFSET + Long.BYTES;
    private static final int STORE_ID_OFFSET = PREVIOUS_DATA_END_OFFSET + Long.BYTES;
    private static final int LOSS_ACCEPTED_OFFSET = STORE_ID_OFFSET + 2 * Long.BYTES;
    private static final int LOST_NUMBERS_OFFSET = LOSS_ACCEPTED_OFFSET + Long.BYTES;

    /** Returns the header of a segment without accepted losses. */
    public static SegmentHeader of(
            SegmentId segment, UUID storeId, long createdAtNanos, long previousDataEnd) {
        return new SegmentHeader(
                segment,
                createdAtNanos,
                previousDataEnd,
                storeId.getMostSignificantBits(),
                storeId.getLeastSignificantBits(),
                /* lossAcceptedNanos= */ 0,
                /* lostNumbers= */ 0);
    }

    /** Returns a copy that records the accepted loss of {@code numbers} sequences or entries. */
    public SegmentHeader withLossAcceptedAt(long nowNanos, long numbers) {
        return new SegmentHeader(
                segment,
                createdAtNanos,
                previousDataEnd,
                storeIdMostSignificantBits,
                storeIdLeastSignificantBits,
                nowNanos,
                lostNumbers + numbers);
    }

    /**
     * Returns a copy that includes the sequences of jumps, so that a repair can bound the loss of
     * their frames.
     */
    public SegmentHeader withSkippedSequences(long sequences) {
        return withLossAcceptedAt(lossAcceptedNanos, sequences);
    }

    /** Returns a copy that includes the losses of a segment copy from which frames are restored. */
    public SegmentHeader withLossesOf(SegmentHeader copy) {
        if (copy.lossAcceptedNanos == lossAcceptedNanos) {
            return withSkippedSequences(
                    Math.max(0, copy.lostNumbers - lostNumbers)); // the losses are counted
        }
        // Change the timestamp, or a backup would mistake an older copy for this version.
        long now = Math.max(lossAcceptedNanos + 1, copy.lossAcceptedNanos);
        return withLossAcceptedAt(now, copy.lostNumbers);
    }

    public boolean hasAcceptedLoss() {
        return lossAcceptedNanos != 0;
    }

    /** Encodes this header for writing at offset 0. */
    public ByteBuffer encode() {
        ByteBuffer buffer = ByteBuffer.allocate(LENGTH_BYTES).order(ByteOrder.LITTLE_ENDIAN);
        buffer.putInt(MAGIC_OFFSET, MAGIC)
                .putShort(VERSION_OFFSET, (short) VERSION)
                .putShort(BUCKET_ID_OFFSET, (short) segment.bucketId())
                .putInt(SEGMENT_NUMBER_OFFSET, segment.segmentNumber())
                .putLong(CREATED_AT_OFFSET, createdAtNanos)
                .putLong(PREVIOUS_DATA_END_OFFSET, previousDataEnd)
                .putLong(STORE_ID_OFFSET, storeIdMostSignificantBits)
                .putLong(STORE_ID_OFFSET + Long.BYTES, storeIdLeastSignificantBits)
                .putLong(LOSS_ACCEPTED_OFFSET, lossAcceptedNanos)
                .putLong(LOST_NUMBERS_OFFSET, lostNumbers);
        return buffer.putInt(CHECKSUM_OFFSET, checksum(buffer, segment));
    }

    /**
     * Reads and validates the header of a segment file.
     *
     * @throws CorruptSegmentException if it is corrupt, unreadable, or that of another segment
     */
    public static SegmentHeader read(DeviceFile file, SegmentId segment)
            throws CorruptSegmentException {
        ByteBuffer head = ByteBuffer.allocate(LENGTH_BYTES);
        try {
            file.read(head, 0);
        } catch (IOException _) {
            readAgain(file, head.clear());
        }
        return decode(head, segment, file.name());
    }

    /**
     * Reads and validates a segment's header, including its store id.
     *
     * @throws CorruptSegmentException if it is invalid or belongs to another store
     */
    public static SegmentHeader read(Device device, SegmentId segment, UUID storeId)
            throws IOException {
        try (DeviceFile file = device.openForReading(segment.dataFile())) {
            SegmentHeader header = read(file, segment);
            if (!header.belongsToStore(storeId)) {
                throw new CorruptSegmentException(
                        file.name(), 0, "store id", storeId, "the id of another store");
            }
            return header;
        }
    }

    /** Rereads the header once, so that a transient error does not take the bucket offline. */
    private static void readAgain(DeviceFile file, ByteBuffer head) throws CorruptSegmentException {
        try {
            file.read(head, 0);
        } catch (IOException e) {
            throw new CorruptSegmentException(String.valueOf(e.getMessage()));
        }
    }

    /**
     * Decodes and validates the header at index 0 of a buffer.
     *
     * @throws CorruptSegmentException if it is corrupt, or that of another segment
     */
    public static SegmentHeader decode(ByteBuffer buffer, SegmentId segment, String file)
            throws CorruptSegmentException {
        buffer.order(ByteOrder.LITTLE_ENDIAN);
        check(file, MAGIC_OFFSET, "magic", MAGIC, buffer.getInt(MAGIC_OFFSET));
        check(file, VERSION_OFFSET, "format version", VERSION, buffer.getShort(VERSION_OFFSET));
        int checksum = buffer.getInt(CHECKSUM_OFFSET);
        check(file, CHECKSUM_OFFSET, "header checksum", checksum(buffer, segment), checksum);
        int bucketId = Short.toUnsignedInt(buffer.getShort(BUCKET_ID_OFFSET));
        int segmentNumber = buffer.getInt(SEGMENT_NUMBER_OFFSET);
        check(file, BUCKET_ID_OFFSET, "bucket id", segment.bucketId(), bucketId);
        check(file, SEGMENT_NUMBER_OFFSET, "segment", segment.segmentNumber(), segmentNumber);
        return new SegmentHeader(
                segment,
                buffer.getLong(CREATED_AT_OFFSET),
                buffer.getLong(PREVIOUS_DATA_END_OFFSET),
                buffer.getLong(STORE_ID_OFFSET),
                buffer.getLong(STORE_ID_OFFSET + Long.BYTES),
                buffer.getLong(LOSS_ACCEPTED_OFFSET),
                buffer.getLong(LOST_NUMBERS_OFFSET));
    }

    /**
     * Decodes the header at index 0 of a buffer, deriving the segment id and salt from it.
     *
     * @throws CorruptSegmentException if the header is corrupt
     */
    public static SegmentHeader decode(ByteBuffer buffer, String file)
            throws CorruptSegmentException {
        buffer.order(ByteOrder.LITTLE_ENDIAN);
        int bucketId = Short.toUnsignedInt(buffer.getShort(BUCKET_ID_OFFSET));
        int segmentNumber = buffer.getInt(SEGMENT_NUMBER_OFFSET);
        UUID storeId =
                new UUID(
                        buffer.getLong(STORE_ID_OFFSET),
                        buffer.getLong(STORE_ID_OFFSET + Long.BYTES));
        return decode(
                buffer, new SegmentId(bucketId, segmentNumber, SegmentId.saltOf(storeId)), file);
    }

    public boolean belongsToStore(UUID storeId) {
        return storeIdMostSignificantBits == storeId.getMostSignificantBits()
                && storeIdLeastSignificantBits == storeId.getLeastSignificantBits();
    }

    private static int checksum(ByteBuffer buffer, SegmentId segment) {
        int afterChecksum = CHECKSUM_OFFSET + Integer.BYTES;
        return new SegmentChecksum()
                .startAt(segment.withoutSalt(), 0) // the salt derives from the header
                .add(buffer, 0, CHECKSUM_OFFSET)
                .add(buffer, afterChecksum, LENGTH_BYTES - afterChecksum)
                .value();
    }

    private static void check(String file, int offset, String what, int expected, int actual)
            throws CorruptSegmentException {
        if (expected != actual) {
            throw new CorruptSegmentException(
                    file, offset, what, Integer.toHexString(expected), Integer.toHexString(actual));
        }
    }
}
