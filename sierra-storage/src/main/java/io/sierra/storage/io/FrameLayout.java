package io.sierra.storage.io;

/**
 * Field offsets of a frame header. A frame is one log entry, usually one transaction. See
 * docs/reference/file-format.md#frame-header for the meaning of the fields.
 *
 * <p>The checksums, {@code durableEnd} and {@code watermark} differ between replicas. All other
 * fields are identical everywhere and covered by the digest. A loss marker redefines the fields
 * from offset 72 ({@code LostEntries}). An erased frame stores the original digest in the salt
 * field ({@code FrameEraser}).
 */
public final class FrameLayout {
    public static final int MAGIC = 0x454D5246;
    public static final int ALIGNMENT_BYTES = 8;

    public static final int HEADER_CHECKSUM_OFFSET = 0;
    public static final int BODY_CHECKSUM_OFFSET = HEADER_CHECKSUM_OFFSET + Integer.BYTES;
    public static final int MAGIC_OFFSET = BODY_CHECKSUM_OFFSET + Integer.BYTES;
    public static final int LENGTH_OFFSET = MAGIC_OFFSET + Integer.BYTES;
    public static final int KIND_OFFSET = LENGTH_OFFSET + Integer.BYTES;
    public static final int PARTITION_ID_OFFSET = KIND_OFFSET + Short.BYTES;
    public static final int EVENT_COUNT_OFFSET = PARTITION_ID_OFFSET + Short.BYTES;
    public static final int LOG_INDEX_OFFSET = EVENT_COUNT_OFFSET + Integer.BYTES;
    public static final int TERM_OFFSET = LOG_INDEX_OFFSET + Long.BYTES;
    public static final int FIRST_SEQUENCE_OFFSET = TERM_OFFSET + Long.BYTES;
    public static final int CHAIN_OFFSET = FIRST_SEQUENCE_OFFSET + Long.BYTES;
    public static final int SALT_OFFSET = CHAIN_OFFSET + Integer.BYTES;
    public static final int DURABLE_END_OFFSET = SALT_OFFSET + Integer.BYTES;
    public static final int WATERMARK_OFFSET = DURABLE_END_OFFSET + Long.BYTES;
    public static final int TRANSACTION_ID_OFFSET = WATERMARK_OFFSET + Long.BYTES;
    public static final int PARTITION_KEY_OFFSET = TRANSACTION_ID_OFFSET + 2 * Long.BYTES;
    public static final int HEADER_LENGTH = PARTITION_KEY_OFFSET + 2 * Long.BYTES;

    private FrameLayout() {}

    /** Rounds an offset up to a multiple of {@link #ALIGNMENT_BYTES}. */
    public static long align(long offset) {
        return (offset + ALIGNMENT_BYTES - 1) & -ALIGNMENT_BYTES;
    }
}
