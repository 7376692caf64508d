package io.sierra.storage.segment;

import io.sierra.protocol.id.PartitionKey;
import io.sierra.protocol.id.StreamId;
import io.sierra.storage.io.MappedPages;
import io.sierra.storage.io.SlowPages;
import java.lang.foreign.MemorySegment;
import java.lang.foreign.ValueLayout;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Reads one frame at a time, in place, and the events in it. Checksums are verified on the way to
 * every frame. Not for use by several threads.
 */
public final class FrameReader {
    static final ValueLayout.OfInt INT =
            ValueLayout.JAVA_INT_UNALIGNED.withOrder(ByteOrder.LITTLE_ENDIAN);
    static final ValueLayout.OfLong LONG =
            ValueLayout.JAVA_LONG_UNALIGNED.withOrder(ByteOrder.LITTLE_ENDIAN);

    /** Bytes before a frame's body. */
    public static final int HEADER_BYTES = FrameLayout.HEADER_LENGTH;

    /** Room for places of events when the first is noted. */
    private static final int FIRST_PASSED = 16;

    /** Finding at a place where a frame could begin. */
    public enum Verdict {
        /** A frame as it was written. */
        VALID,
        /** A frame whose header can be trusted and whose body cannot. */
        DAMAGED_BODY,
        /** Nothing that can be trusted: no frame, or one with a damaged header. */
        NO_FRAME
    }

    private final SegmentChecksum checksum = new SegmentChecksum();

    /** Buffer for {@link MappedPages#requireReadable}. */
    private final byte[] probe = new byte[1];

    /** Null until it is needed; most readers never need it. */
    private @Nullable StreamIdCache streamIds;

    /** Null unless the file is on slow storage. */
    private @Nullable SlowPages slowPages;

    private SegmentId segment;
    private String file;
    private MemorySegment data;

    /**
     * The same bytes from {@link #viewStart} on, the frame among them. A start reads many frames
     * before the code for that is compiled, and until then a buffer is several times as fast.
     */
    private ByteBuffer view;

    private long viewStart;

    /** File offset at which {@link #data} begins; all other offsets in here count from there. */
    private long base;

    /** Whether the segment's file goes on with zeros behind {@link #data}. */
    private boolean isBeforeZeros;

    private long frame;
    private int eventIndex;
    private long event;
    private long nextEvent;

    /** Offsets of the first {@link #passedCount} events, counted from the frame. */
    private long[] passed = {};

    private int passedCount;

    /** A reader of the bytes of this segment. */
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
     * Continues with another part of the same segment, before the first event of the same frame.
     *
     * @param part bytes of the segment's file
     * @param fileOffset where they begin; a multiple of 8
     */
    void wrapPart(MemorySegment part, long fileOffset) {
        frame += base - fileOffset;
        base = fileOffset;
        rewindEvents();
        data = part;
        moveView(0);
    }

    /**
     * Continues with another part of the same segment. What the file has behind it is zero, and not
     * there: of a frame that ends with zeros, the part may have less.
     */
    public void wrapPiece(MemorySegment piece, long fileOffset) {
        wrapPart(piece, fileOffset);
        isBeforeZeros = true;
    }

    /** Has the pages of each frame fetched before it {@linkplain #look looks} at them. */
    public void fetchFrom(SlowPages pages) {
        slowPages = pages;
    }

    /** Name of the file, for people. */
    public String file() {
        return file;
    }

    public SegmentId segment() {
        return segment;
    }

    /**
     * Moves to the frame at this offset, before its first event.
     *
     * @throws CorruptSegmentException if there is no frame as it was written
     */
    public void moveTo(long fileOffset) throws CorruptSegmentException {
        try {
            Verdict verdict = look(fileOffset);
            if (verdict != Verdict.VALID) {
                // A page error may have caused this verdict, but never a checksum that fits.
                MappedPages.throwPendingError();
                throw verdict == Verdict.DAMAGED_BODY
                        ? damagedBody(fileOffset)
                        : noFrame(fileOffset);
            }
        } catch (InternalError e) {
            throw new CorruptSegmentException(
                    "%s: cannot read the frame at offset %d: %s"
                            .formatted(file, fileOffset, e.getMessage()));
        }
    }

    /** Moves to this offset and returns the finding there. */
    public Verdict look(long fileOffset) {
        if (slowPages != null) {
            return fetchAndLook(fileOffset, slowPages);
        }
        return lookAtHeader(fileOffset) < 0 ? Verdict.NO_FRAME : lookAtBody();
    }

    private Verdict fetchAndLook(long fileOffset, SlowPages pages) {
        pages.fetch(data, fileOffset - base, HEADER_BYTES);
        long lengthBytes = lookAtHeader(fileOffset);
        if (lengthBytes < 0) {
            return Verdict.NO_FRAME;
        }
        pages.fetch(data, frame, lengthBytes);
        return lookAtBody();
    }

    /** Returns the finding here if {@link #lookAtHeader} has found a header. */
    Verdict lookAtBody() {
        if (frame + lengthBytes() > data.byteSize() && !isBeforeZeros) {
            return Verdict.NO_FRAME;
        }
        if (frame + lengthBytes() > viewEnd()) {
            moveView(frame);
        }
        int expected = intAt(frame + FrameLayout.BODY_CHECKSUM_OFFSET);
        return bodyChecksum() == expected ? Verdict.VALID : Verdict.DAMAGED_BODY;
    }

    /**
     * Moves to this offset and looks at the header alone; the body need not be there.
     *
     * @return bytes of the frame, or -1 if there is no header that can be trusted
     */
    long lookAtHeader(long fileOffset) {
        place(fileOffset);
        boolean trusted =
                frame + FrameLayout.HEADER_LENGTH <= data.byteSize()
                        && intAt(frame + FrameLayout.MAGIC_OFFSET) == FrameLayout.MAGIC
                        && headerChecksum() == intAt(frame + FrameLayout.HEADER_CHECKSUM_OFFSET)
                        && FrameKind.ofCode(shortAt(frame + FrameLayout.KIND_OFFSET)) != null
                        && lengthBytes() >= FrameLayout.HEADER_LENGTH;
        return trusted ? lengthBytes() : -1;
    }

    /**
     * Whether the file ends where this log entry does. No writer leaves that: there is room for one
     * more frame after each entry, and an orderly stop writes a durable end there before it cuts
     * the file.
     */
    public boolean isEntryAtEndOf(long fileLengthBytes) {
        return kind().isLogEntry() && nextFileOffset() >= fileLengthBytes;
    }

    /**
     * The error to report for a frame that the file ends within, or that is missing after an
     * {@linkplain #isEntryAtEndOf entry at the end}.
     */
    public CorruptSegmentException cutOff(long fileOffset) {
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

    private void place(long fileOffset) {
        frame = fileOffset - base;
        passedCount = 0;
        rewindEvents();
        if (frame < data.byteSize()
                && (frame < viewStart || frame + FrameLayout.HEADER_LENGTH > viewEnd())) {
            moveView(frame);
        }
    }

    private long viewEnd() {
        return viewStart + view.capacity();
    }

    private void moveView(long start) {
        view = viewOf(data, start);
        viewStart = start;
    }

    /** The error to report for a frame that {@link #look} found to have a damaged body. */
    CorruptSegmentException damagedBody(long fileOffset) {
        place(fileOffset);
        return new CorruptSegmentException(
                file,
                fileOffset,
                "checksum of the frame's body",
                Integer.toHexString(intAt(frame + FrameLayout.BODY_CHECKSUM_OFFSET)),
                Integer.toHexString(bodyChecksum()));
    }

    /** The error to report for a place at which {@link #look} found no frame. */
    CorruptSegmentException noFrame(long fileOffset) {
        place(fileOffset);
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
                Integer.toHexString(intAt(frame + FrameLayout.HEADER_CHECKSUM_OFFSET)),
                Integer.toHexString(headerChecksum()));
    }

    public long fileOffset() {
        return base + frame;
    }

    /** Offset at which the next frame begins, if there is one. */
    public long nextFileOffset() {
        return FrameLayout.align(base + frame + lengthBytes());
    }

    /** Bytes that the frame takes in its file, the gap to the next one included. */
    public int storedBytes() {
        return (int) FrameLayout.align(lengthBytes());
    }

    public FrameKind kind() {
        FrameKind kind = FrameKind.ofCode(shortAt(frame + FrameLayout.KIND_OFFSET));
        return Objects.requireNonNull(kind);
    }

    public int partitionId() {
        return Short.toUnsignedInt(shortAt(frame + FrameLayout.PARTITION_ID_OFFSET));
    }

    public int eventCount() {
        return intAt(frame + FrameLayout.EVENT_COUNT_OFFSET);
    }

    public long logIndex() {
        return longAt(frame + FrameLayout.LOG_INDEX_OFFSET);
    }

    /**
     * Index of the last entry that the frame stands for, which may be several lost or gone ones.
     */
    public long lastLogIndex() {
        return kind().isHole() ? transactionIdMostSignificantBits() : logIndex();
    }

    /** Exclusive end of the sequences that the frame stands for: its events', or a hole's. */
    public long endSequence() {
        return kind().isHole()
                ? transactionIdLeastSignificantBits()
                : firstSequence() + eventCount();
    }

    /** Versions that a {@linkplain FrameKind#isHole hole} names. */
    public List<LostEntries.Versions> lostVersions() {
        // A packed file leaves out a body of zeros.
        long stored = Math.min(lengthBytes(), data.byteSize() - frame);
        return LostEntries.decodeBody(
                data, frame + FrameLayout.HEADER_LENGTH, stored - FrameLayout.HEADER_LENGTH);
    }

    /** The entries that a {@linkplain FrameKind#isHole hole} stands for. */
    public LostEntries hole() {
        return new LostEntries(
                partitionId(),
                logIndex(),
                lastLogIndex(),
                term(),
                firstSequence(),
                endSequence(),
                chain(),
                digest(),
                lostVersions());
    }

    /** Term of the leader that made the entry. */
    public long term() {
        return longAt(frame + FrameLayout.TERM_OFFSET);
    }

    public long firstSequence() {
        return longAt(frame + FrameLayout.FIRST_SEQUENCE_OFFSET);
    }

    /** Digest of the partition's entry before. */
    public int chain() {
        return intAt(frame + FrameLayout.CHAIN_OFFSET);
    }

    /** Durable end of the segment when the frame was made. */
    public long durableEnd() {
        return longAt(frame + FrameLayout.DURABLE_END_OFFSET);
    }

    /** Watermark of the partition when the frame was made. */
    public long watermark() {
        return longAt(frame + FrameLayout.WATERMARK_OFFSET);
    }

    /** High half of the transaction's UUID. */
    public long transactionIdMostSignificantBits() {
        return longAt(frame + FrameLayout.TRANSACTION_ID_OFFSET);
    }

    /** Low half of the transaction's UUID. */
    public long transactionIdLeastSignificantBits() {
        return longAt(frame + FrameLayout.TRANSACTION_ID_OFFSET + Long.BYTES);
    }

    /** High half of the partition key. */
    public long partitionKeyMostSignificantBits() {
        return longAt(frame + FrameLayout.PARTITION_KEY_OFFSET);
    }

    /** Low half of the partition key. */
    public long partitionKeyLeastSignificantBits() {
        return longAt(frame + FrameLayout.PARTITION_KEY_OFFSET + Long.BYTES);
    }

    public PartitionKey partitionKey() {
        return new PartitionKey(
                partitionKeyMostSignificantBits(), partitionKeyLeastSignificantBits());
    }

    public boolean hasPartitionKey(PartitionKey key) {
        // Without a branch: compiled code gives up each time that an untaken one is taken.
        return ((partitionKeyMostSignificantBits() ^ key.mostSignificantBits())
                        | (partitionKeyLeastSignificantBits() ^ key.leastSignificantBits()))
                == 0;
    }

    public boolean hasDefaultPartitionKeyOf(StreamId streamId) {
        return hasPartitionKey(streamId.defaultPartitionKey());
    }

    /** The digest that the partition's next entry carries as its chain. */
    public int digest() {
        if (kind().isHole()) {
            return (int) partitionKeyMostSignificantBits();
        }
        if (kind() == FrameKind.ERASED) {
            return intAt(frame + FrameLayout.SALT_OFFSET);
        }
        long body = frame + FrameLayout.HEADER_LENGTH;
        checksum.startAnywhere();
        addToChecksum(
                frame + FrameLayout.LENGTH_OFFSET,
                FrameLayout.DURABLE_END_OFFSET - FrameLayout.LENGTH_OFFSET);
        addToChecksum(
                frame + FrameLayout.TRANSACTION_ID_OFFSET,
                FrameLayout.HEADER_LENGTH - FrameLayout.TRANSACTION_ID_OFFSET);
        addToChecksum(body, lengthBytes() - FrameLayout.HEADER_LENGTH);
        return checksum.value();
    }

    /** The positions in a frame of kind {@link FrameKind#CHECKPOINT}. */
    public List<Checkpoint.Position> checkpoint() {
        return Checkpoint.decode(data, frame + FrameLayout.HEADER_LENGTH);
    }

    /** The states in a frame of kind {@link FrameKind#REPLICAS}. */
    public List<ReplicaState> replicas() {
        return ReplicaState.decode(body());
    }

    /** A copy of the frame's body. */
    public byte[] body() {
        long offset = frame + FrameLayout.HEADER_LENGTH;
        return copyOf(offset, (int) lengthBytes() - FrameLayout.HEADER_LENGTH);
    }

    /**
     * Moves to a frame that was just made, without verifying it.
     *
     * @param part bytes of the frame and nothing else
     * @param fileOffset place where the frame belongs
     */
    public void standAt(SegmentId newSegment, MemorySegment part, long fileOffset) {
        segment = newSegment;
        wrapPart(part, fileOffset);
        place(fileOffset);
    }

    /**
     * Length of the frames after one of kind {@link FrameKind#CHECKPOINT} that hold entries which
     * were unconfirmed when the segment began.
     */
    public long carriedBytes() {
        return transactionIdMostSignificantBits();
    }

    /** Time of the last erasure in a segment, in the frame that it begins with; 0 if none was. */
    public long erasedNanos() {
        return transactionIdLeastSignificantBits();
    }

    /** Puts the frame as it is stored into {@code target}, without the gap to the next one. */
    public void copyFrame(ByteBuffer target) {
        copy(frame, (int) lengthBytes(), target);
    }

    public int storedHeaderChecksum() {
        return intAt(frame + FrameLayout.HEADER_CHECKSUM_OFFSET);
    }

    public int storedBodyChecksum() {
        return intAt(frame + FrameLayout.BODY_CHECKSUM_OFFSET);
    }

    /** Moves to the frame's next event, if it has one. */
    public boolean nextEvent() {
        if (eventIndex + 1 >= eventCount()) {
            return false;
        }
        eventIndex++;
        event = nextEvent;
        nextEvent =
                event
                        + EventLayout.FIXED_LENGTH
                        + streamIdLengthBytes()
                        + nameLengthBytes()
                        + metadataLengthBytes()
                        + payloadLengthBytes();
        return true;
    }

    /** Moves before the frame's first event. */
    public void rewindEvents() {
        eventIndex = -1;
        nextEvent = frame + FrameLayout.HEADER_LENGTH;
    }

    /**
     * Whether an event of the frame is in a stream whose id {@linkplain StreamId#isLong is long}.
     * Moves before the first event.
     */
    public boolean hasLongStreamId() {
        boolean isFound = false;
        while (!isFound && kind().hasEvents() && nextEvent()) {
            isFound = streamIdLengthBytes() > StreamId.MAX_SHORT_LENGTH_BYTES;
        }
        rewindEvents();
        return isFound;
    }

    /** Index of the current event in the frame, from 0 on; -1 before the first. */
    public int eventIndex() {
        return eventIndex;
    }

    /**
     * Moves to an event of the frame. It remembers the places of the events that it passes, so that
     * a frame is read backwards as fast.
     *
     * @param index from 0 on, below {@link #eventCount}
     */
    public void moveToEvent(int index) {
        if (index != eventIndex + 1) {
            int known = Math.min(index, Math.max(passedCount - 1, 0));
            eventIndex = known - 1;
            nextEvent = frame + (known == 0 ? FrameLayout.HEADER_LENGTH : passed[known]);
            while (eventIndex + 1 < index) {
                notePassed();
                var _ = nextEvent();
            }
            notePassed();
        }
        if (!nextEvent()) {
            throw new IllegalArgumentException("event " + index + " of " + eventCount());
        }
    }

    /** Notes the place of the next event. */
    private void notePassed() {
        if (eventIndex + 1 == passedCount) {
            if (passedCount == passed.length) {
                passed = Arrays.copyOf(passed, Math.max(2 * passedCount, FIRST_PASSED));
            }
            passed[passedCount] = nextEvent - frame;
            passedCount++;
        }
    }

    public long partitionSequence() {
        return firstSequence() + eventIndex;
    }

    /** Offset of the event in the segment's file. */
    public long eventFileOffset() {
        return base + event;
    }

    /** High half of the event's id. */
    public long eventIdMostSignificantBits() {
        return longAt(event + EventLayout.EVENT_ID_OFFSET);
    }

    /** Low half of the event's id. */
    public long eventIdLeastSignificantBits() {
        return longAt(event + EventLayout.EVENT_ID_OFFSET + Long.BYTES);
    }

    public long streamVersion() {
        return longAt(event + EventLayout.STREAM_VERSION_OFFSET);
    }

    /** Time of the event since the Unix epoch. */
    public long timestampNanos() {
        return longAt(event + EventLayout.TIMESTAMP_OFFSET);
    }

    /** Whether its metadata and payload are erased. */
    public boolean isErased() {
        return (shortAt(event + EventLayout.FLAGS_OFFSET) & EventLayout.ERASED) != 0;
    }

    /** Whether it has expired, and is only there because others of its transaction have not. */
    public boolean isExpired() {
        return shortAt(event + EventLayout.FLAGS_OFFSET) == EventLayout.EXPIRED;
    }

    /** Puts all of the event as it is stored into {@code target}. */
    void copyEvent(ByteBuffer target) {
        copy(event, (int) (nextEvent - event), target);
    }

    /** Puts the header of the frame as it is stored into {@code target}. */
    void copyHeader(ByteBuffer target) {
        copy(frame, FrameLayout.HEADER_LENGTH, target);
    }

    /** Whether the digest covers a secret. */
    boolean hasSalt() {
        return intAt(frame + FrameLayout.SALT_OFFSET) != 0;
    }

    public int streamIdLengthBytes() {
        return Byte.toUnsignedInt(byteAt(event + EventLayout.STREAM_ID_LENGTH_OFFSET));
    }

    public int nameLengthBytes() {
        return Byte.toUnsignedInt(byteAt(event + EventLayout.NAME_LENGTH_OFFSET));
    }

    public int metadataLengthBytes() {
        return intAt(event + EventLayout.METADATA_LENGTH_OFFSET);
    }

    public int payloadLengthBytes() {
        return intAt(event + EventLayout.PAYLOAD_LENGTH_OFFSET);
    }

    /** Puts the stream id into {@code target}. */
    public void copyStreamId(ByteBuffer target) {
        copy(streamIdOffset(), streamIdLengthBytes(), target);
    }

    /** Puts the stream id into an array from {@code index} on. */
    public void copyStreamId(byte[] target, int index) {
        copy(streamIdOffset(), streamIdLengthBytes(), target, index);
    }

    /** Puts the name into {@code target}. */
    public void copyName(ByteBuffer target) {
        copy(streamIdOffset() + streamIdLengthBytes(), nameLengthBytes(), target);
    }

    /** Puts the name into an array from {@code index} on. */
    public void copyName(byte[] target, int index) {
        copy(streamIdOffset() + streamIdLengthBytes(), nameLengthBytes(), target, index);
    }

    /** Puts the metadata into {@code target}. */
    public void copyMetadata(ByteBuffer target) {
        copy(metadataOffset(), metadataLengthBytes(), target);
    }

    /** Puts the metadata into an array from {@code index} on. */
    public void copyMetadata(byte[] target, int index) {
        copy(metadataOffset(), metadataLengthBytes(), target, index);
    }

    /** Puts the payload into {@code target}. */
    public void copyPayload(ByteBuffer target) {
        copy(metadataOffset() + metadataLengthBytes(), payloadLengthBytes(), target);
    }

    /** Puts the payload into an array from {@code index} on. */
    public void copyPayload(byte[] target, int index) {
        copy(metadataOffset() + metadataLengthBytes(), payloadLengthBytes(), target, index);
    }

    /** The metadata in place. */
    public MemorySegment metadata() {
        return data.asSlice(metadataOffset(), metadataLengthBytes());
    }

    /** The payload in place. */
    public MemorySegment payload() {
        return data.asSlice(metadataOffset() + metadataLengthBytes(), payloadLengthBytes());
    }

    /** Whether the event is of the stream with this name. */
    public boolean hasStreamId(byte[] utf8) {
        return equal(streamIdOffset(), streamIdLengthBytes(), utf8);
    }

    /** The stream id's bytes, copied. */
    public byte[] streamIdBytes() {
        return copyOf(streamIdOffset(), streamIdLengthBytes());
    }

    public StreamId streamId() {
        if (streamIds == null) {
            streamIds = new StreamIdCache();
        }
        return streamIds.of(streamIdBytes());
    }

    /** Whether the event has exactly this name, metadata and payload. */
    public boolean hasContent(byte[] name, byte[] metadata, byte[] payload) {
        long nameOffset = streamIdOffset() + streamIdLengthBytes();
        return equal(nameOffset, nameLengthBytes(), name)
                && equal(metadataOffset(), metadataLengthBytes(), metadata)
                && equal(metadataOffset() + metadataLengthBytes(), payloadLengthBytes(), payload);
    }

    /** Length of the frame, header and body, without the gap to the next one. */
    public long lengthBytes() {
        return Integer.toUnsignedLong(intAt(frame + FrameLayout.LENGTH_OFFSET));
    }

    private int headerChecksum() {
        requirePages(frame, frame + FrameLayout.HEADER_LENGTH);
        checksum.startAt(segment, fileOffset());
        addToChecksum(
                frame + FrameLayout.BODY_CHECKSUM_OFFSET,
                FrameLayout.HEADER_LENGTH - FrameLayout.BODY_CHECKSUM_OFFSET);
        return checksum.value();
    }

    private int bodyChecksum() {
        long body = frame + FrameLayout.HEADER_LENGTH;
        long end = Math.min(frame + lengthBytes(), data.byteSize());
        // The pages of the header have been read before.
        requirePages(MappedPages.startOfPage(data, body), end);
        checksum.startAt(segment, fileOffset());
        addToChecksum(body, end - body);
        checksum.addZeros(frame + lengthBytes() - end);
        return checksum.value();
    }

    private void addToChecksum(long offset, long lengthBytes) {
        checksum.add(view, (int) (offset - viewStart), (int) lengthBytes);
    }

    /** Checks pages first: a checksum of one that the disk cannot read would end the process. */
    private void requirePages(long start, long end) {
        if (data.isMapped()) {
            MappedPages.requireReadable(data, start, end, probe);
        }
    }

    private byte byteAt(long offset) {
        return view.get((int) (offset - viewStart));
    }

    private short shortAt(long offset) {
        return view.getShort((int) (offset - viewStart));
    }

    private int intAt(long offset) {
        return view.getInt((int) (offset - viewStart));
    }

    private long longAt(long offset) {
        return view.getLong((int) (offset - viewStart));
    }

    private long streamIdOffset() {
        return event + EventLayout.FIXED_LENGTH;
    }

    private long metadataOffset() {
        return streamIdOffset() + streamIdLengthBytes() + nameLengthBytes();
    }

    private void copy(long offset, int lengthBytes, ByteBuffer target) {
        int position = target.position();
        MemorySegment.copy(data, offset, MemorySegment.ofBuffer(target), 0, lengthBytes);
        target.position(position + lengthBytes);
    }

    private void copy(long offset, int lengthBytes, byte[] target, int index) {
        MemorySegment.copy(data, ValueLayout.JAVA_BYTE, offset, target, index, lengthBytes);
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
        int start = (int) (offset - viewStart);
        for (int i = 0; i < lengthBytes; i++) {
            if (view.get(start + i) != bytes[i]) {
                return false;
            }
        }
        return true;
    }

    /**
     * @deprecated Create a new reader for each segment.
     */
    @Deprecated
    public void wrap(SegmentId newSegment, String newFile, MemorySegment newData) {
        segment = newSegment;
        file = newFile;
        isBeforeZeros = false;
        wrapPart(newData, 0);
    }
}
