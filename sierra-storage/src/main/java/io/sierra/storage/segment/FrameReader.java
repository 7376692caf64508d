package io.sierra.storage.segment;

import io.sierra.protocol.id.PartitionKey;
import io.sierra.protocol.id.StreamId;
import io.sierra.storage.io.EventLayout;
import io.sierra.storage.io.FrameLayout;
import io.sierra.storage.io.MappedPageGuard;
import io.sierra.storage.io.PagePreloader;
import java.io.UncheckedIOException;
import java.lang.foreign.MemorySegment;
import java.lang.foreign.ValueLayout;
import java.lang.invoke.MethodHandles;
import java.lang.invoke.VarHandle;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * A flyweight over one frame at a time, with a cursor over the frame's events. Checksums are
 * verified on every move to a frame. The header and a small body are copied once, and then verified
 * and parsed in the copy; a larger body is read in place. Not thread-safe.
 */
public final class FrameReader {
    static final ValueLayout.OfInt INT =
            ValueLayout.JAVA_INT_UNALIGNED.withOrder(ByteOrder.LITTLE_ENDIAN);
    static final ValueLayout.OfLong LONG =
            ValueLayout.JAVA_LONG_UNALIGNED.withOrder(ByteOrder.LITTLE_ENDIAN);

    public static final int HEADER_BYTES = FrameLayout.HEADER_LENGTH;

    private static final int INITIAL_OFFSET_CAPACITY = 16;

    /** For a longer frame, the copy would cost more than the cheaper accesses save. */
    private static final int MAX_COPIED_BYTES = 2 << 10;

    /** How much of a field is compared at a time. */
    private static final int COMPARED_BYTES = 8 << 10;

    private static final byte[] NO_BYTES = {};

    private static final VarHandle SHORTS =
            MethodHandles.byteArrayViewVarHandle(short[].class, ByteOrder.LITTLE_ENDIAN);
    private static final VarHandle INTS =
            MethodHandles.byteArrayViewVarHandle(int[].class, ByteOrder.LITTLE_ENDIAN);
    private static final VarHandle LONGS =
            MethodHandles.byteArrayViewVarHandle(long[].class, ByteOrder.LITTLE_ENDIAN);

    /** The result of validating the bytes at an offset where a frame could start. */
    public enum Verdict {
        /** Header and body are intact. */
        VALID,
        /** The header is intact, but the body is corrupt. */
        CORRUPT_BODY,
        /** There is no frame, or its header is corrupt. */
        NO_FRAME
    }

    private final SegmentChecksum checksum = new SegmentChecksum();

    /** Buffer for {@link MappedPageGuard#requireReadable}. */
    private final byte[] probe = new byte[1];

    /** Cache of decoded stream ids; created lazily, because most readers never need it. */
    private @Nullable StreamIdCache streamIds;

    /** Loads pages before they are read; null if the data is not a mapped file. */
    private @Nullable PagePreloader slowPages;

    private SegmentId segment;
    private String file;
    private MemorySegment data;

    /** Receives the parts of a field that is compared, if the frame's body is not copied. */
    private byte[] compared = NO_BYTES;

    /** A buffer over {@link #data} from {@link #viewStart} on, which includes the current frame. */
    private ByteBuffer view;

    private long viewStart;

    /** File offset at which {@link #data} starts. All other offset fields are relative to it. */
    private long base;

    /** True if the file logically continues with zeros after {@link #data}. */
    private boolean hasImplicitZeros;

    /** True between {@link #moveToHeader} and {@link #verifyBody}. */
    private boolean isBodyUnverified;

    /**
     * The header, followed by the body if that is copied, or else by the current event's fixed
     * fields.
     */
    private byte[] array = new byte[HEADER_BYTES + EventLayout.FIXED_LENGTH];

    private boolean isBodyCopied;

    /** The index of the current event's fixed fields in {@link #array}. */
    private int eventInArray;

    private int streamIdLengthBytes;
    private int nameLengthBytes;
    private int metadataLengthBytes;
    private int payloadLengthBytes;

    private long frame;
    private int eventIndex;
    private long event;
    private long nextEvent;

    /** Offsets, relative to the frame, of the first {@link #cachedEventCount} events. */
    private long[] eventOffsets = {};

    private int cachedEventCount;

    /** Creates a reader over a segment's bytes; {@code file} is the name for error messages. */
    public FrameReader(SegmentId segment, String file, MemorySegment data) {
        this.segment = segment;
        this.file = file;
        this.data = data;
        this.view = viewOf(data, 0);
    }

    private static ByteBuffer viewOf(MemorySegment data, long start) {
        long length = Math.min(data.byteSize() - start, Integer.MAX_VALUE);
        return data.asSlice(start, length).asByteBuffer().order(ByteOrder.LITTLE_ENDIAN);
    }

    /**
     * Switches to another window of the same segment, staying on the frame but rewinding it.
     *
     * @param fileOffset offset at which {@code part} starts; a multiple of 8
     */
    @SuppressWarnings({"MemorySegmentReferenceEquality", "ReferenceEquality"})
    void wrapPart(MemorySegment part, long fileOffset) {
        frame += base - fileOffset;
        base = fileOffset;
        rewindEvents();
        if (data != part || viewStart != 0) {
            data = part;
            moveView(0);
        }
    }

    /**
     * Switches to one extent of a packed segment. The bytes after the extent are implicitly zero,
     * so a frame that ends in zeros may extend beyond it.
     */
    public void wrapExtent(MemorySegment piece, long fileOffset) {
        wrapPart(piece, fileOffset);
        hasImplicitZeros = true;
    }

    /** Makes this reader fetch the pages of a mapped file before reading them. */
    public void setPagePreloader(PagePreloader pages) {
        slowPages = pages;
    }

    /** Returns the file name for use in messages. */
    public String fileName() {
        return file;
    }

    public SegmentId segment() {
        return segment;
    }

    /**
     * Moves to the frame at an offset, before its first event.
     *
     * @throws CorruptSegmentException if there is no valid frame at the offset
     */
    public void moveTo(long fileOffset) throws CorruptSegmentException {
        moveToHeader(fileOffset);
        verifyBody();
    }

    /**
     * Like {@link #moveTo}, but verifies only the header. Before reading the body, call {@link
     * #verifyBody} or select an event with a {@link FrameDirectory}.
     */
    public void moveToHeader(long fileOffset) throws CorruptSegmentException {
        try {
            if (lookAtHeader(fileOffset) < 0 || !viewBody()) {
                // An unreadable page can make a valid frame look corrupt, but never the reverse.
                MappedPageGuard.throwPendingError();
                throw noFrameError(fileOffset);
            }
            isBodyUnverified = true;
        } catch (InternalError e) {
            throw unreadableError(e);
        }
    }

    /** Verifies the body after {@link #moveToHeader}, unless the body is already verified. */
    public void verifyBody() throws CorruptSegmentException {
        try {
            if (isBodyUnverified && bodyChecksum() != storedBodyChecksum()) {
                MappedPageGuard.throwPendingError();
                throw corruptBodyError(fileOffset());
            }
            isBodyUnverified = false;
        } catch (InternalError e) {
            throw unreadableError(e);
        }
    }

    /** Verifies the body for a caller that reads beyond the event that a directory selected. */
    private void requireVerifiedBody() {
        if (isBodyUnverified) {
            try {
                verifyBody();
            } catch (CorruptSegmentException e) {
                throw new UncheckedIOException(e);
            }
        }
    }

    private CorruptSegmentException unreadableError(InternalError cause) {
        return new CorruptSegmentException(
                "%s: cannot read the frame at offset %d: %s"
                        .formatted(file, fileOffset(), cause.getMessage()));
    }

    /** Moves to an offset, and validates the frame there. */
    public Verdict validateAt(long fileOffset) {
        return lookAtHeader(fileOffset) < 0 ? Verdict.NO_FRAME : lookAtBody();
    }

    /** Validates the frame's body, after {@link #lookAtHeader} has found a valid header. */
    Verdict lookAtBody() {
        if (!viewBody()) {
            return Verdict.NO_FRAME;
        }
        return bodyChecksum() == storedBodyChecksum() ? Verdict.VALID : Verdict.CORRUPT_BODY;
    }

    /** Makes {@link #view} include the body; returns false if the file ends within the body. */
    private boolean viewBody() {
        long end = frame + lengthBytes();
        if (end > data.byteSize() && !hasImplicitZeros) {
            return false;
        }
        if (end > viewEnd()) {
            moveView(frame);
        }
        return true;
    }

    /** Moves to an offset and validates only the header; returns the frame length, or -1. */
    long lookAtHeader(long fileOffset) {
        seek(fileOffset);
        boolean isValid =
                frame + FrameLayout.HEADER_LENGTH <= data.byteSize()
                        && intAt(FrameLayout.MAGIC_OFFSET) == FrameLayout.MAGIC
                        && headerChecksum() == intAt(FrameLayout.HEADER_CHECKSUM_OFFSET)
                        && FrameKind.ofCode(shortAt(FrameLayout.KIND_OFFSET)) != null
                        && lengthBytes() >= FrameLayout.HEADER_LENGTH;
        return isValid ? lengthBytes() : -1;
    }

    /**
     * Creates the exception for a file that is truncated within a frame, or right after a log
     * entry. A writer always allocates space for one more frame after an entry, and a clean
     * shutdown writes a durable-end frame there before it shortens the file.
     */
    public CorruptSegmentException truncatedFileError(long fileOffset) {
        if (lookAtHeader(fileOffset) >= 0 && kind() == FrameKind.FILLER) {
            return new CorruptSegmentException(
                    file,
                    fileOffset,
                    "end of the log",
                    "known",
                    "unknown: a repair restored only the data before this offset from a backup");
        }
        return new CorruptSegmentException(
                file,
                fileOffset,
                "frame",
                "inside the file",
                "beyond its end: the file was truncated");
    }

    private void seek(long fileOffset) {
        frame = fileOffset - base;
        isBodyUnverified = false;
        isBodyCopied = false;
        cachedEventCount = 0;
        rewindEvents();
        if (frame + HEADER_BYTES <= data.byteSize()) {
            if (frame < viewStart || frame + HEADER_BYTES > viewEnd()) {
                moveView(frame);
            }
            fetch(frame, frame + HEADER_BYTES);
            array[FrameLayout.MAGIC_OFFSET] = 0; // an unreadable page leaves the previous header
            copy(frame, HEADER_BYTES, array, 0);
        }
    }

    /** Copies the body if it is small and stored whole. Its pages must have been fetched. */
    private void copyBodyIfSmall() {
        long length = lengthBytes();
        if (!isBodyCopied && length <= MAX_COPIED_BYTES && frame + length <= data.byteSize()) {
            if (array.length < length) {
                array = Arrays.copyOf(array, (int) (length + length / 2));
            }
            copy(frame + HEADER_BYTES, (int) length - HEADER_BYTES, array, HEADER_BYTES);
            isBodyCopied = true;
            eventInArray = (int) (event - frame);
        }
    }

    private long viewEnd() {
        return viewStart + view.capacity();
    }

    private void moveView(long start) {
        view = viewOf(data, start);
        viewStart = start;
    }

    /** Creates the exception for a frame whose body {@link #validateAt} found to be corrupt. */
    CorruptSegmentException corruptBodyError(long fileOffset) {
        seek(fileOffset);
        return new CorruptSegmentException(
                file,
                fileOffset,
                "checksum of the frame's body",
                Integer.toHexString(intAt(FrameLayout.BODY_CHECKSUM_OFFSET)),
                Integer.toHexString(bodyChecksum()));
    }

    /** Creates the exception for an offset at which {@link #validateAt} found no frame. */
    CorruptSegmentException noFrameError(long fileOffset) {
        seek(fileOffset);
        if (frame + FrameLayout.HEADER_LENGTH > data.byteSize()) {
            return new CorruptSegmentException(
                    file, fileOffset, "frame header", "inside the file", "beyond its end");
        }
        if (lookAtHeader(fileOffset) >= 0) {
            return new CorruptSegmentException(
                    file,
                    fileOffset,
                    "end of the frame",
                    "inside the file",
                    base + frame + lengthBytes());
        }
        return new CorruptSegmentException(
                file,
                fileOffset,
                "checksum of the frame's header",
                Integer.toHexString(intAt(FrameLayout.HEADER_CHECKSUM_OFFSET)),
                Integer.toHexString(headerChecksum()));
    }

    public long fileOffset() {
        return base + frame;
    }

    /** Returns the aligned offset after this frame, where the next frame would start. */
    public long nextFileOffset() {
        return FrameLayout.align(base + frame + lengthBytes());
    }

    /** Returns the size of the frame in its file, including alignment padding. */
    public int storedBytes() {
        return (int) FrameLayout.align(lengthBytes());
    }

    public FrameKind kind() {
        FrameKind kind = FrameKind.ofCode(shortAt(FrameLayout.KIND_OFFSET));
        return Objects.requireNonNull(kind);
    }

    public int partitionId() {
        return Short.toUnsignedInt(shortAt(FrameLayout.PARTITION_ID_OFFSET));
    }

    public int eventCount() {
        return intAt(FrameLayout.EVENT_COUNT_OFFSET);
    }

    public long logIndex() {
        return longAt(FrameLayout.LOG_INDEX_OFFSET);
    }

    /** Returns the last log index that the frame covers; a lost or expired range has several. */
    public long lastLogIndex() {
        return kind().isGapMarker() ? transactionIdMostSignificantBits() : logIndex();
    }

    /** Returns the exclusive end of the sequences that the frame's events or marker cover. */
    public long endSequence() {
        return kind().isGapMarker()
                ? transactionIdLeastSignificantBits()
                : firstSequence() + eventCount();
    }

    /** Returns the stream versions listed in a {@linkplain FrameKind#isGapMarker marker frame}. */
    public List<LostEntries.Versions> lostStreamVersions() {
        // A packed file does not store a body that is all zeros.
        long stored = Math.min(lengthBytes(), data.byteSize() - frame);
        return LostEntries.decodeBody(
                data, frame + FrameLayout.HEADER_LENGTH, stored - FrameLayout.HEADER_LENGTH);
    }

    public boolean isSequenceJump() {
        return kind() == FrameKind.LOST
                && SequenceJump.isJumpMarker(firstSequence(), endSequence(), lostStreamVersions());
    }

    public boolean isAcceptedLoss() {
        return kind() == FrameKind.LOST && !isSequenceJump();
    }

    /** Returns the entries that a {@linkplain FrameKind#isGapMarker marker frame} replaces. */
    public LostEntries decodeRange() {
        return new LostEntries(
                partitionId(),
                logIndex(),
                lastLogIndex(),
                term(),
                firstSequence(),
                endSequence(),
                chainDigest(),
                digest(),
                lostStreamVersions());
    }

    /** Returns the term of the leader that created the entry. */
    public long term() {
        return longAt(FrameLayout.TERM_OFFSET);
    }

    public long firstSequence() {
        return longAt(FrameLayout.FIRST_SEQUENCE_OFFSET);
    }

    /** Returns the digest of the partition's previous entry. */
    public int chainDigest() {
        return intAt(FrameLayout.CHAIN_OFFSET);
    }

    /** Returns the offset up to which the segment was durable when the frame was written. */
    public long durableEndOffset() {
        return longAt(FrameLayout.DURABLE_END_OFFSET);
    }

    /** Returns the partition's watermark at the time the frame was written. */
    public long watermark() {
        return longAt(FrameLayout.WATERMARK_OFFSET);
    }

    public long transactionIdMostSignificantBits() {
        return longAt(FrameLayout.TRANSACTION_ID_OFFSET);
    }

    public long transactionIdLeastSignificantBits() {
        return longAt(FrameLayout.TRANSACTION_ID_OFFSET + Long.BYTES);
    }

    public long partitionKeyMostSignificantBits() {
        return longAt(FrameLayout.PARTITION_KEY_OFFSET);
    }

    public long partitionKeyLeastSignificantBits() {
        return longAt(FrameLayout.PARTITION_KEY_OFFSET + Long.BYTES);
    }

    public PartitionKey partitionKey() {
        return new PartitionKey(
                partitionKeyMostSignificantBits(), partitionKeyLeastSignificantBits());
    }

    public boolean hasPartitionKey(PartitionKey key) {
        // Branch-free, because JIT-compiled code deoptimizes when a never-taken branch is taken.
        return ((partitionKeyMostSignificantBits() ^ key.mostSignificantBits())
                        | (partitionKeyLeastSignificantBits() ^ key.leastSignificantBits()))
                == 0;
    }

    public boolean hasDefaultPartitionKeyOf(StreamId streamId) {
        return hasPartitionKey(streamId.defaultPartitionKey());
    }

    /** Returns this entry's digest, which the partition's next entry stores as its chain. */
    public int digest() {
        if (kind().isGapMarker()) {
            return (int) partitionKeyMostSignificantBits();
        }
        if (kind() == FrameKind.ERASED) {
            return intAt(FrameLayout.SALT_OFFSET);
        }
        requireVerifiedBody();
        long body = frame + FrameLayout.HEADER_LENGTH;
        checksum.startUnseeded();
        addToChecksum(
                frame + FrameLayout.LENGTH_OFFSET,
                FrameLayout.DURABLE_END_OFFSET - FrameLayout.LENGTH_OFFSET);
        addToChecksum(
                frame + FrameLayout.TRANSACTION_ID_OFFSET,
                FrameLayout.HEADER_LENGTH - FrameLayout.TRANSACTION_ID_OFFSET);
        addToChecksum(body, lengthBytes() - FrameLayout.HEADER_LENGTH);
        return checksum.value();
    }

    /** Decodes the body of a {@link FrameKind#CHECKPOINT} frame. */
    public List<SegmentCheckpoint.Position> checkpoint() {
        return SegmentCheckpoint.decode(data, frame + FrameLayout.HEADER_LENGTH);
    }

    /** Decodes the body of a {@link FrameKind#REPLICAS} frame. */
    public List<ReplicaState> replicaStates() {
        return ReplicaState.decode(body());
    }

    /** A copy of the frame's body. */
    public byte[] body() {
        requireVerifiedBody();
        long offset = frame + FrameLayout.HEADER_LENGTH;
        return copyOf(offset, (int) lengthBytes() - FrameLayout.HEADER_LENGTH);
    }

    /** Moves to the newly encoded or decoded frame in {@code part}, without verifying it. */
    public void moveToUnverified(SegmentId newSegment, MemorySegment part, long fileOffset) {
        segment = newSegment;
        wrapPart(part, fileOffset);
        seek(fileOffset);
        copyBodyIfSmall();
    }

    /** For a checkpoint frame, returns the length of the uncommitted entries carried over. */
    public long carriedOverBytes() {
        return transactionIdMostSignificantBits();
    }

    /** For a checkpoint frame, returns the time of the segment's last erasure, or 0. */
    public long lastCompactionNanos() {
        return transactionIdLeastSignificantBits();
    }

    /** Copies the stored frame to {@code target}, without its alignment padding. */
    public void copyFrame(ByteBuffer target) {
        requireVerifiedBody();
        int end = target.position() + (int) lengthBytes();
        copy(frame, (int) Math.min(lengthBytes(), data.byteSize() - frame), target);
        FrameEncoder.putZeros(target, end); // a packed file omits a frame's trailing zeros
    }

    /** Returns a view of the verified frame, without the zeros that replace removed data. */
    public ByteBuffer contents() {
        long length =
                switch (kind()) {
                    case FILLER -> FrameLayout.HEADER_LENGTH;
                    case GONE, LOST -> Math.min(decodeRange().lengthBytes(), lengthBytes());
                    case ERASED -> {
                        moveToEvent(eventCount() - 1);
                        yield eventEndInFrame();
                    }
                    default -> lengthBytes();
                };
        return view.slice((int) (frame - viewStart), (int) length);
    }

    public int storedHeaderChecksum() {
        return intAt(FrameLayout.HEADER_CHECKSUM_OFFSET);
    }

    public int storedBodyChecksum() {
        return intAt(FrameLayout.BODY_CHECKSUM_OFFSET);
    }

    /** Moves to the frame's next event; returns false if there is none. */
    public boolean nextEvent() {
        if (eventIndex + 1 >= eventCount()) {
            return false;
        }
        requireVerifiedBody();
        eventIndex++;
        parseEventAt(nextEvent);
        return true;
    }

    private void parseEventAt(long offset) {
        event = offset;
        if (isBodyCopied) {
            eventInArray = (int) (offset - frame);
        } else {
            eventInArray = HEADER_BYTES;
            copy(offset, EventLayout.FIXED_LENGTH, array, HEADER_BYTES);
        }
        streamIdLengthBytes =
                Byte.toUnsignedInt(array[eventInArray + EventLayout.STREAM_ID_LENGTH_OFFSET]);
        nameLengthBytes = Byte.toUnsignedInt(array[eventInArray + EventLayout.NAME_LENGTH_OFFSET]);
        metadataLengthBytes = intAt(eventInArray + EventLayout.METADATA_LENGTH_OFFSET);
        payloadLengthBytes = intAt(eventInArray + EventLayout.PAYLOAD_LENGTH_OFFSET);
        nextEvent = metadataOffset() + metadataLengthBytes + payloadLengthBytes;
    }

    /** Moves before the frame's first event. */
    public void rewindEvents() {
        eventIndex = -1;
        nextEvent = frame + FrameLayout.HEADER_LENGTH;
    }

    /** Returns true if an event has a {@linkplain StreamId#isLong long} stream id. Rewinds. */
    public boolean hasLongStreamId() {
        boolean isFound = false;
        while (!isFound && kind().hasEvents() && nextEvent()) {
            isFound = streamIdLengthBytes() > StreamId.MAX_SHORT_LENGTH_BYTES;
        }
        rewindEvents();
        return isFound;
    }

    /** Returns true if any event of the frame {@link #isExpired}. Rewinds. */
    public boolean hasExpiredEvent() {
        boolean isFound = false;
        rewindEvents();
        while (!isFound && nextEvent()) {
            isFound = isExpired();
        }
        rewindEvents();
        return isFound;
    }

    /** Returns the zero-based index of the current event in the frame; -1 before the first. */
    public int eventIndex() {
        return eventIndex;
    }

    /**
     * Moves to the event at a zero-based index below {@link #eventCount}. Offsets of skipped events
     * are cached, so that reading a frame backwards is as fast as reading it forwards.
     */
    public void moveToEvent(int index) {
        if (index != eventIndex + 1) {
            int known = Math.min(index, Math.max(cachedEventCount - 1, 0));
            eventIndex = known - 1;
            nextEvent = frame + (known == 0 ? FrameLayout.HEADER_LENGTH : eventOffsets[known]);
            while (eventIndex + 1 < index) {
                cacheNextEventOffset();
                var _ = nextEvent();
            }
            cacheNextEventOffset();
        }
        if (!nextEvent()) {
            throw new IllegalArgumentException("event " + index + " of " + eventCount());
        }
    }

    /** Moves to the event that occupies a range of the frame, and verifies that range. */
    void moveToEvent(int index, int start, int end, int expectedChecksum)
            throws CorruptSegmentException {
        if (isBodyUnverified) {
            try {
                fetch(frame + start, frame + end);
                requirePages(frame + start, frame + end);
                if (checksumOf(start, end) != expectedChecksum) {
                    verifyBody(); // reports the corruption
                }
            } catch (InternalError e) {
                throw unreadableError(e);
            }
        }
        eventIndex = index;
        parseEventAt(frame + start);
    }

    /** Returns the checksum of a range of the frame, whose pages must be readable. */
    int checksumOf(int start, int end) {
        checksum.startUnseeded();
        addToChecksum(frame + start, end - start);
        return checksum.value();
    }

    int eventEndInFrame() {
        return (int) (nextEvent - frame);
    }

    private void cacheNextEventOffset() {
        if (eventIndex + 1 == cachedEventCount) {
            if (cachedEventCount == eventOffsets.length) {
                eventOffsets =
                        Arrays.copyOf(
                                eventOffsets,
                                Math.max(2 * cachedEventCount, INITIAL_OFFSET_CAPACITY));
            }
            eventOffsets[cachedEventCount] = nextEvent - frame;
            cachedEventCount++;
        }
    }

    public long partitionSequence() {
        return firstSequence() + eventIndex;
    }

    /** Offset of the event in the segment's file. */
    public long eventFileOffset() {
        return base + event;
    }

    public long eventIdMostSignificantBits() {
        return longAt(eventInArray + EventLayout.EVENT_ID_OFFSET);
    }

    public long eventIdLeastSignificantBits() {
        return longAt(eventInArray + EventLayout.EVENT_ID_OFFSET + Long.BYTES);
    }

    public long streamVersion() {
        return longAt(eventInArray + EventLayout.STREAM_VERSION_OFFSET);
    }

    /** Returns the event's timestamp in nanoseconds since the Unix epoch. */
    public long timestampNanos() {
        return longAt(eventInArray + EventLayout.TIMESTAMP_OFFSET);
    }

    /** Returns true if the event's metadata and payload have been erased. */
    public boolean isErased() {
        return (shortAt(eventInArray + EventLayout.FLAGS_OFFSET) & EventLayout.ERASED) != 0;
    }

    /** Returns true if the event has expired, but remains because its frame has live events. */
    public boolean isExpired() {
        return shortAt(eventInArray + EventLayout.FLAGS_OFFSET) == EventLayout.EXPIRED;
    }

    /** Copies the stored bytes of the current event to {@code target}. */
    void copyEvent(ByteBuffer target) {
        copy(event, (int) (nextEvent - event), target);
    }

    void copyHeader(ByteBuffer target) {
        copy(frame, FrameLayout.HEADER_LENGTH, target);
    }

    /** Returns true if the frame's digest covers a secret salt. */
    boolean hasSalt() {
        return intAt(FrameLayout.SALT_OFFSET) != 0;
    }

    public int streamIdLengthBytes() {
        return streamIdLengthBytes;
    }

    public int nameLengthBytes() {
        return nameLengthBytes;
    }

    public int metadataLengthBytes() {
        return metadataLengthBytes;
    }

    public int payloadLengthBytes() {
        return payloadLengthBytes;
    }

    public void copyStreamId(ByteBuffer target) {
        copy(streamIdOffset(), streamIdLengthBytes(), target);
    }

    public void copyStreamId(byte[] target, int index) {
        copy(streamIdOffset(), streamIdLengthBytes(), target, index);
    }

    public void copyName(ByteBuffer target) {
        copy(streamIdOffset() + streamIdLengthBytes(), nameLengthBytes(), target);
    }

    public void copyName(byte[] target, int index) {
        copy(streamIdOffset() + streamIdLengthBytes(), nameLengthBytes(), target, index);
    }

    public void copyMetadata(ByteBuffer target) {
        copy(metadataOffset(), metadataLengthBytes(), target);
    }

    public void copyMetadata(byte[] target, int index) {
        copy(metadataOffset(), metadataLengthBytes(), target, index);
    }

    public void copyPayload(ByteBuffer target) {
        copy(metadataOffset() + metadataLengthBytes(), payloadLengthBytes(), target);
    }

    public void copyPayload(byte[] target, int index) {
        copy(metadataOffset() + metadataLengthBytes(), payloadLengthBytes(), target, index);
    }

    /** Returns a view of the frame's body, without copying. */
    public MemorySegment bodyView() {
        requireVerifiedBody();
        return data.asSlice(frame + HEADER_BYTES, lengthBytes() - HEADER_BYTES);
    }

    /** Returns a view of the event's metadata, without copying. */
    public MemorySegment metadata() {
        return data.asSlice(metadataOffset(), metadataLengthBytes());
    }

    /** Returns a view of the event's payload, without copying. */
    public MemorySegment payload() {
        return data.asSlice(metadataOffset() + metadataLengthBytes(), payloadLengthBytes());
    }

    public boolean hasStreamId(byte[] utf8) {
        return equal(streamIdOffset(), streamIdLengthBytes(), utf8);
    }

    /** Returns a copy of the stream id's UTF-8 bytes. */
    public byte[] streamIdBytes() {
        return copyOf(streamIdOffset(), streamIdLengthBytes());
    }

    public byte[] nameBytes() {
        return copyOf(streamIdOffset() + streamIdLengthBytes(), nameLengthBytes());
    }

    public byte[] metadataBytes() {
        return copyOf(metadataOffset(), metadataLengthBytes());
    }

    public byte[] payloadBytes() {
        return copyOf(metadataOffset() + metadataLengthBytes(), payloadLengthBytes());
    }

    public StreamId streamId() {
        if (streamIds == null) {
            streamIds = new StreamIdCache();
        }
        return streamIds.of(streamIdBytes());
    }

    public boolean hasContent(byte[] name, byte[] metadata, byte[] payload) {
        long nameOffset = streamIdOffset() + streamIdLengthBytes();
        return equal(nameOffset, nameLengthBytes(), name)
                && equal(metadataOffset(), metadataLengthBytes(), metadata)
                && equal(metadataOffset() + metadataLengthBytes(), payloadLengthBytes(), payload);
    }

    /**
     * Returns the unverified length field of the header at an offset, as a hint for prefetching.
     */
    public static int peekLengthBytes(MemorySegment file, long offset) {
        return file.get(INT, offset + FrameLayout.LENGTH_OFFSET);
    }

    /** Returns the length of the frame's header and body, without alignment padding. */
    public long lengthBytes() {
        return Integer.toUnsignedLong(intAt(FrameLayout.LENGTH_OFFSET));
    }

    private int headerChecksum() {
        int start = FrameLayout.BODY_CHECKSUM_OFFSET;
        return checksum.startAt(segment, fileOffset())
                .add(array, start, HEADER_BYTES - start)
                .value();
    }

    private int bodyChecksum() {
        long body = frame + FrameLayout.HEADER_LENGTH;
        long end = Math.min(frame + lengthBytes(), data.byteSize());
        // The header's pages have already been fetched.
        long nextPage = MappedPageGuard.alignUpToPage(data, body);
        if (nextPage < end) {
            fetch(nextPage, end);
        }
        copyBodyIfSmall();
        if (!isBodyCopied) {
            requirePages(frame, end);
        }
        checksum.startAt(segment, fileOffset());
        addToChecksum(body, end - body);
        checksum.addZeros(frame + lengthBytes() - end);
        return checksum.value();
    }

    private void addToChecksum(long offset, long lengthBytes) {
        if (isBodyCopied) {
            checksum.add(array, (int) (offset - frame), (int) lengthBytes);
        } else {
            checksum.add(view, (int) (offset - viewStart), (int) lengthBytes);
        }
    }

    private void fetch(long start, long end) {
        if (slowPages != null && data.isNative()) { // a decompressed frame is on the heap
            slowPages.fetch(data, start, end - start);
        }
    }

    /** Probes mapped pages first, because checksumming an unreadable page would crash the JVM. */
    private void requirePages(long start, long end) {
        if (data.isMapped()) {
            MappedPageGuard.requireReadable(data, start, end, probe);
        }
    }

    private short shortAt(int index) {
        return (short) SHORTS.get(array, index);
    }

    private int intAt(int index) {
        return (int) INTS.get(array, index);
    }

    private long longAt(int index) {
        return (long) LONGS.get(array, index);
    }

    private long streamIdOffset() {
        return event + EventLayout.FIXED_LENGTH;
    }

    private long metadataOffset() {
        return streamIdOffset() + streamIdLengthBytes() + nameLengthBytes();
    }

    private void copy(long offset, int lengthBytes, ByteBuffer target) {
        if (isBodyCopied) {
            target.put(array, (int) (offset - frame), lengthBytes);
            return;
        }
        int position = target.position();
        MemorySegment.copy(data, offset, MemorySegment.ofBuffer(target), 0, lengthBytes);
        target.position(position + lengthBytes);
    }

    private void copy(long offset, int lengthBytes, byte[] target, int index) {
        if (isBodyCopied) {
            System.arraycopy(array, (int) (offset - frame), target, index, lengthBytes);
        } else {
            view.get((int) (offset - viewStart), target, index, lengthBytes);
        }
    }

    private byte[] copyOf(long offset, int lengthBytes) {
        byte[] bytes = new byte[lengthBytes];
        copy(offset, lengthBytes, bytes, 0);
        return bytes;
    }

    private boolean equal(long offset, int lengthBytes, byte[] bytes) {
        if (lengthBytes != bytes.length) {
            return false;
        }
        if (isBodyCopied) {
            int from = (int) (offset - frame);
            return Arrays.equals(array, from, from + lengthBytes, bytes, 0, lengthBytes);
        }
        // A bulk comparison in place would crash the JVM on an unreadable page; see
        // MappedPageGuard.
        if (compared.length < Math.min(lengthBytes, COMPARED_BYTES)) {
            compared = new byte[Math.min(lengthBytes, COMPARED_BYTES)];
        }
        for (int done = 0; done < lengthBytes; ) {
            int length = Math.min(compared.length, lengthBytes - done);
            copy(offset + done, length, compared, 0);
            if (!Arrays.equals(compared, 0, length, bytes, done, done + length)) {
                return false;
            }
            done += length;
        }
        return true;
    }
}
