package io.sierra.storage.segment;

import io.sierra.storage.io.FrameLayout;
import java.lang.foreign.MemorySegment;
import java.lang.invoke.MethodHandles;
import java.lang.invoke.VarHandle;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * A log entry in its on-disk frame encoding, as sent between replicas. The position-dependent
 * fields, including the checksums, are valid only on the sending replica.
 *
 * <p>Of a large transaction, replication keeps only the header on the heap. The sender has a {@link
 * #isReference reference} to the frame in its segment, and the receiver a {@link #viewOf view} of
 * the received message.
 */
public final class EncodedEntry {
    /** A transaction is large if its frame is longer than this. */
    public static final int LARGE_BYTES = 1 << 20;

    /** Placeholder for the first sequence of a range that {@link #isRangeSuffix}. */
    private static final long UNKNOWN_SEQUENCE = -1;

    /** Replaces the durable end, which the receivers of all releases overwrite. */
    private static final long VERSION_CHECK = -1;

    private static final SegmentId PLACEHOLDER_SEGMENT = new SegmentId(0, 0);

    private static final VarHandle SHORT =
            MethodHandles.byteArrayViewVarHandle(short[].class, ByteOrder.LITTLE_ENDIAN);
    private static final VarHandle INT =
            MethodHandles.byteArrayViewVarHandle(int[].class, ByteOrder.LITTLE_ENDIAN);
    private static final VarHandle LONG =
            MethodHandles.byteArrayViewVarHandle(long[].class, ByteOrder.LITTLE_ENDIAN);

    /** The whole frame, or only the header of a reference or a view. */
    private final byte[] frame;

    private final FrameKind kind;
    private final int lengthBytes;
    private final @Nullable Place place;

    /** Where the whole frame of a large transaction is. */
    private sealed interface Place {}

    private record InSegment(int segmentNumber, long fileOffset) implements Place {}

    private record InBuffer(MemorySegment bytes) implements Place {}

    /**
     * Wraps an encoded frame, taking ownership of the array.
     *
     * @throws IllegalArgumentException if the bytes are not a log entry
     */
    public EncodedEntry(byte[] frame) {
        this(frame, frame.length, /* place= */ null);
    }

    private EncodedEntry(byte[] frame, int lengthBytes, @Nullable Place place) {
        this.frame = frame;
        this.lengthBytes = lengthBytes;
        this.place = place;
        boolean isFrame =
                frame.length >= FrameLayout.HEADER_LENGTH
                        && (int) INT.get(frame, FrameLayout.MAGIC_OFFSET) == FrameLayout.MAGIC
                        && lengthBytes
                                == FrameLayout.align(
                                        (int) INT.get(frame, FrameLayout.LENGTH_OFFSET));
        FrameKind kind =
                isFrame
                        ? FrameKind.ofCode((short) SHORT.get(frame, FrameLayout.KIND_OFFSET))
                        : null;
        if (kind == null || !kind.isLogEntry()) {
            throw new IllegalArgumentException("invalid log entry of " + lengthBytes + " bytes");
        }
        this.kind = kind;
    }

    /**
     * Returns the entry that fills a buffer. A large transaction is not copied, and is valid only
     * as long as the buffer.
     */
    public static EncodedEntry viewOf(ByteBuffer bytes) {
        EncodedEntry view =
                new EncodedEntry(
                        headerAt(bytes, bytes.position()),
                        bytes.remaining(),
                        new InBuffer(MemorySegment.ofBuffer(bytes)));
        return view.isLarge() ? view : view.onHeap();
    }

    /** Like {@link #copyOf(ByteBuffer, int)}, but returns a reference to a large transaction. */
    public static EncodedEntry ofStaged(ByteBuffer buffer, int start, FrameStamp stamp) {
        int length = buffer.position() - start;
        return length > LARGE_BYTES
                ? viewOf(buffer.slice(start, length))
                        .storedAt(stamp.segment().segmentNumber(), stamp.fileOffset())
                : copyOf(buffer, start);
    }

    /** Like {@link #copyOf(FrameReader)}, but returns a reference to a large transaction. */
    public static EncodedEntry ofStored(FrameReader frame) {
        if (!isLarge(frame.kind(), frame.storedBytes())) {
            return copyOf(frame);
        }
        ByteBuffer header = ByteBuffer.allocate(FrameLayout.HEADER_LENGTH);
        frame.copyHeader(header);
        return new EncodedEntry(
                header.array(),
                frame.storedBytes(),
                new InSegment(frame.segment().segmentNumber(), frame.fileOffset()));
    }

    private static byte[] headerAt(ByteBuffer buffer, int start) {
        byte[] header = new byte[FrameLayout.HEADER_LENGTH];
        buffer.get(start, header);
        return header;
    }

    private static boolean isLarge(FrameKind kind, int lengthBytes) {
        return lengthBytes > LARGE_BYTES && kind.hasEvents();
    }

    public boolean isLarge() {
        return isLarge(kind, lengthBytes);
    }

    /** Returns a reference to this large transaction, which the local log has at this position. */
    public EncodedEntry storedAt(int segmentNumber, long fileOffset) {
        return new EncodedEntry(header(), lengthBytes, new InSegment(segmentNumber, fileOffset));
    }

    /** Returns true if this entry has only the header and the position of its frame. */
    public boolean isReference() {
        return place instanceof InSegment;
    }

    /** Requires {@link #isReference}. */
    public int segmentNumber() {
        return ((InSegment) Objects.requireNonNull(place)).segmentNumber();
    }

    /** Requires {@link #isReference}. */
    public long fileOffset() {
        return ((InSegment) Objects.requireNonNull(place)).fileOffset();
    }

    /** Returns this entry, or a copy of a view that outlives the view's buffer. */
    public EncodedEntry onHeap() {
        if (!(place instanceof InBuffer)) {
            return this;
        }
        ByteBuffer copy = ByteBuffer.allocate(lengthBytes);
        copyTo(copy);
        return new EncodedEntry(copy.array());
    }

    /** Adds the frame to a buffer. Not for a reference. */
    public void copyTo(ByteBuffer target) {
        target.put(frame);
        if (place != null) {
            target.put(bytes().asSlice(frame.length).asByteBuffer());
        }
    }

    /** Returns the frame for a {@link FrameReader}. Not for a reference. */
    public MemorySegment bytes() {
        return place instanceof InBuffer(MemorySegment bytes)
                ? bytes
                : MemorySegment.ofArray(frame());
    }

    /** Returns a copy of the frame's header. */
    public byte[] header() {
        return headerAt(ByteBuffer.wrap(frame), 0);
    }

    /** Returns the bytes that this entry occupies on the heap. */
    public int heapBytes() {
        return frame.length;
    }

    /** Copies the frame that lies between {@code start} and the buffer's position. */
    public static EncodedEntry copyOf(ByteBuffer buffer, int start) {
        byte[] frame = new byte[buffer.position() - start];
        buffer.get(start, frame);
        return new EncodedEntry(frame);
    }

    /** Copies the reader's current entry, without the padding of a run. */
    public static EncodedEntry copyOf(FrameReader frame) {
        if (frame.kind().isGapMarker()) {
            return ofHole(frame.kind(), frame.decodeRange());
        }
        ByteBuffer bytes = ByteBuffer.allocate(frame.storedBytes()).order(ByteOrder.LITTLE_ENDIAN);
        frame.copyFrame(bytes);
        return new EncodedEntry(bytes.array());
    }

    /** Encodes a range of expired entries as a frame of minimal length. */
    public static EncodedEntry ofExpiredRange(LostEntries run) {
        return ofHole(FrameKind.GONE, run);
    }

    /** Encodes a range of lost entries as a frame of minimal length. */
    public static EncodedEntry ofLostRange(LostEntries run) {
        return ofHole(FrameKind.LOST, run);
    }

    private static EncodedEntry ofHole(FrameKind kind, LostEntries run) {
        int length = (int) run.lengthBytes();
        ByteBuffer bytes = ByteBuffer.allocate(length).order(ByteOrder.LITTLE_ENDIAN);
        new FrameEncoder()
                .encodeGapMarker(
                        kind, bytes, new FrameStamp(PLACEHOLDER_SEGMENT, 0, 0, 0), run, length);
        return new EncodedEntry(bytes.array());
    }

    /**
     * Returns the suffix of this range from {@code logIndex} on. The receiving log must fill in the
     * first sequence and the chain digest, which only it knows.
     */
    public EncodedEntry suffixFrom(long logIndex) {
        if (kind() == FrameKind.LOST) { // the receiver needs the other fields of the whole range
            LostEntries run = decodeRange();
            return ofLostRange(
                    run.suffixFrom(logIndex, run.firstSequence(), run.chain())
                            .withVersions(run.versions()));
        }
        return ofExpiredRange(
                decodeRange().suffixFrom(logIndex, UNKNOWN_SEQUENCE, /* newChain= */ 0));
    }

    /** Returns true if this entry is the suffix of an expired range; see {@link #suffixFrom}. */
    public boolean isRangeSuffix() {
        return firstSequence() == UNKNOWN_SEQUENCE;
    }

    /** See {@link FrameReader#isAcceptedLoss}. */
    public boolean isAcceptedLoss() {
        return kind() == FrameKind.LOST && reader().isAcceptedLoss();
    }

    /** Decodes the range of lost or expired entries that this frame stands for. */
    public LostEntries decodeRange() {
        return reader().decodeRange();
    }

    /** Returns a new reader that is positioned on this entry. */
    public FrameReader reader() {
        FrameReader reader =
                new FrameReader(PLACEHOLDER_SEGMENT, "a log entry", MemorySegment.NULL);
        reader.moveToUnverified(PLACEHOLDER_SEGMENT, bytes(), 0);
        return reader;
    }

    /** Returns a copy for which {@link #needsVersionCheck} is true. The mark is never stored. */
    public EncodedEntry withVersionCheck() {
        EncodedEntry copy = new EncodedEntry(frame.clone(), lengthBytes, place);
        LONG.set(copy.frame, FrameLayout.DURABLE_END_OFFSET, VERSION_CHECK);
        return copy;
    }

    /** Returns true if the sender has lost events, whose stream versions it may not know. */
    public boolean needsVersionCheck() {
        return (long) LONG.get(frame, FrameLayout.DURABLE_END_OFFSET) == VERSION_CHECK;
    }

    /** Returns true if the entry stands for, or has, an expired event. */
    public boolean hasExpiredEvent() {
        return kind == FrameKind.GONE || (kind == FrameKind.ERASED && reader().hasExpiredEvent());
    }

    /**
     * Returns a copy with the sender's trim horizon. It is negated and replaces the watermark,
     * which the receivers of all releases overwrite.
     */
    public EncodedEntry withTrimHorizon(long millis) {
        EncodedEntry copy = new EncodedEntry(frame.clone(), lengthBytes, place);
        LONG.set(copy.frame, FrameLayout.WATERMARK_OFFSET, -millis);
        return copy;
    }

    /** Returns the time of {@link #withTrimHorizon}, or 0. */
    public long trimHorizonMillis() {
        return Math.max(0, -(long) LONG.get(frame, FrameLayout.WATERMARK_OFFSET));
    }

    /** Returns the frame's bytes, including alignment padding. Callers must not modify them. */
    public byte[] frame() {
        if (place != null) {
            throw new IllegalStateException("the frame of a large transaction is not on the heap");
        }
        return frame;
    }

    public int lengthBytes() {
        return lengthBytes;
    }

    public FrameKind kind() {
        return kind;
    }

    public int partitionId() {
        return Short.toUnsignedInt((short) SHORT.get(frame, FrameLayout.PARTITION_ID_OFFSET));
    }

    /** Returns the 1-based log index. */
    public long logIndex() {
        return (long) LONG.get(frame, FrameLayout.LOG_INDEX_OFFSET);
    }

    /** Returns the last log index that this frame covers; a lost or expired range has several. */
    public long lastLogIndex() {
        return kind().isGapMarker()
                ? (long) LONG.get(frame, FrameLayout.TRANSACTION_ID_OFFSET)
                : logIndex();
    }

    /** Returns the term of the leader that created the entry. */
    public long term() {
        return (long) LONG.get(frame, FrameLayout.TERM_OFFSET);
    }

    /** Returns the sequence of the entry's first event, or the next sequence if it has none. */
    public long firstSequence() {
        return (long) LONG.get(frame, FrameLayout.FIRST_SEQUENCE_OFFSET);
    }

    /** Returns a read-only view of the frame's body. */
    public ByteBuffer body() {
        int length = (int) INT.get(frame, FrameLayout.LENGTH_OFFSET) - FrameLayout.HEADER_LENGTH;
        return ByteBuffer.wrap(frame)
                .slice(FrameLayout.HEADER_LENGTH, length)
                .asReadOnlyBuffer()
                .order(ByteOrder.LITTLE_ENDIAN);
    }
}
