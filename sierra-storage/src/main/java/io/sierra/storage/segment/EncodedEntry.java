package io.sierra.storage.segment;

import java.lang.foreign.MemorySegment;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;

/**
 * An entry of a partition's log as its frame holds it, on its way from one replica to another. The
 * fields about the frame's place, checksums included, are valid only where it comes from.
 */
public final class EncodedEntry {
    /** First sequence of a run that {@link #isCut}. */
    private static final long CUT = -1;

    private static final SegmentId NOWHERE = new SegmentId(0, 0);

    private final ByteBuffer frame;

    /**
     * An entry in these bytes.
     *
     * @param frame belongs to the entry from now on
     * @throws IllegalArgumentException if they are no entry of a log
     */
    public EncodedEntry(byte[] frame) {
        this.frame = ByteBuffer.wrap(frame).order(ByteOrder.LITTLE_ENDIAN);
        boolean isFrame =
                frame.length >= FrameLayout.HEADER_LENGTH
                        && this.frame.getInt(FrameLayout.MAGIC_OFFSET) == FrameLayout.MAGIC
                        && frame.length
                                == FrameLayout.align(this.frame.getInt(FrameLayout.LENGTH_OFFSET));
        FrameKind kind =
                isFrame ? FrameKind.ofCode(this.frame.getShort(FrameLayout.KIND_OFFSET)) : null;
        if (kind == null || !kind.isLogEntry()) {
            throw new IllegalArgumentException("invalid log entry of " + frame.length + " bytes");
        }
    }

    /** A copy of the entry whose frame is in a buffer, from this index to its position. */
    public static EncodedEntry copyOf(ByteBuffer buffer, int start) {
        byte[] frame = new byte[buffer.position() - start];
        buffer.get(start, frame);
        return new EncodedEntry(frame);
    }

    /** A run of expired entries, as short as it can be. */
    public static EncodedEntry ofGone(LostEntries run) {
        int length = (int) run.lengthBytes();
        ByteBuffer bytes = ByteBuffer.allocate(length).order(ByteOrder.LITTLE_ENDIAN);
        new FrameEncoder().encodeGone(bytes, new FrameStamp(NOWHERE, 0, 0, 0), run, length);
        return new EncodedEntry(bytes.array());
    }

    /**
     * The rest of a run from a later index on (X5). Only the log that takes it knows the sequence
     * and the chain there.
     */
    public EncodedEntry from(long logIndex) {
        return ofGone(run().from(logIndex, CUT, /* newChain= */ 0));
    }

    /** Whether this is the rest of a run, see {@link #from}. */
    public boolean isCut() {
        return firstSequence() == CUT;
    }

    /** The entries that a run stands for. */
    public LostEntries run() {
        FrameReader reader = new FrameReader(NOWHERE, "a run", MemorySegment.NULL);
        reader.standAt(NOWHERE, MemorySegment.ofArray(frame()), 0);
        return reader.hole();
    }

    /** Its frame, the gap to the next one included. Not to be changed. */
    public byte[] frame() {
        return frame.array();
    }

    public int lengthBytes() {
        return frame.capacity();
    }

    public FrameKind kind() {
        FrameKind kind = FrameKind.ofCode(frame.getShort(FrameLayout.KIND_OFFSET));
        if (kind == null) {
            throw new IllegalStateException("the entry was changed");
        }
        return kind;
    }

    public int partitionId() {
        return Short.toUnsignedInt(frame.getShort(FrameLayout.PARTITION_ID_OFFSET));
    }

    /** 1-based index in the log. */
    public long logIndex() {
        return frame.getLong(FrameLayout.LOG_INDEX_OFFSET);
    }

    /** Index of the last entry that it stands for. */
    public long lastLogIndex() {
        return kind().isHole() ? frame.getLong(FrameLayout.TRANSACTION_ID_OFFSET) : logIndex();
    }

    /** Term of the leader that made it. */
    public long term() {
        return frame.getLong(FrameLayout.TERM_OFFSET);
    }

    /** Sequence of its first event, or of the next one if it has none. */
    public long firstSequence() {
        return frame.getLong(FrameLayout.FIRST_SEQUENCE_OFFSET);
    }

    /** Body of the frame, read-only. */
    public ByteBuffer body() {
        int length = frame.getInt(FrameLayout.LENGTH_OFFSET) - FrameLayout.HEADER_LENGTH;
        return frame.slice(FrameLayout.HEADER_LENGTH, length)
                .asReadOnlyBuffer()
                .order(ByteOrder.LITTLE_ENDIAN);
    }
}
