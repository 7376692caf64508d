package io.sierra.storage.index;

/**
 * Packs the position of a frame into a long: the segment number in the upper 32 bits, the file
 * offset in 8-byte units in the lower 32. Within a bucket, locations sort in write order.
 */
public final class FrameLocation {
    /** Sentinel for a missing location. */
    public static final long NONE = -1;

    /** Frames start at multiples of this many bytes. */
    public static final int ALIGNMENT_BYTES = 8;

    /** Exclusive upper bound of the file offsets that a location can encode: 32 GiB. */
    public static final long FILE_OFFSET_END = ALIGNMENT_BYTES * (1L << Integer.SIZE);

    /** {@link #FILE_OFFSET_END} in 8-byte units. */
    static final long UNITS_END = 1L << Integer.SIZE;

    private FrameLocation() {}

    /** Packs a segment number and an 8-byte-aligned offset below {@link #FILE_OFFSET_END}. */
    public static long pack(int segmentNumber, long fileOffset) {
        return ofUnits(segmentNumber, units(fileOffset));
    }

    public static int segmentNumber(long location) {
        return (int) (location >>> Integer.SIZE);
    }

    /** Offset of the frame's first byte in its segment's data file. */
    public static long fileOffset(long location) {
        return (location & 0xFFFF_FFFFL) * ALIGNMENT_BYTES;
    }

    /** Converts a file offset to an unsigned int in units of {@link #ALIGNMENT_BYTES}. */
    static int units(long fileOffset) {
        if (fileOffset < 0 || fileOffset >= FILE_OFFSET_END || fileOffset % ALIGNMENT_BYTES != 0) {
            throw new IllegalArgumentException("no frame can start at file offset " + fileOffset);
        }
        return (int) (fileOffset / ALIGNMENT_BYTES);
    }

    static long ofUnits(int segmentNumber, int units) {
        return (long) segmentNumber << Integer.SIZE | Integer.toUnsignedLong(units);
    }
}
