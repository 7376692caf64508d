package io.sierra.storage.segment;

import io.sierra.storage.io.DeviceFile;
import io.sierra.storage.io.FileWindow;
import io.sierra.storage.segment.FrameReader.Verdict;
import java.io.IOException;
import java.lang.foreign.MemorySegment;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Finds frames in the file of a segment, after damage too. Bytes that the disk cannot read are
 * damage like any other. For one thread.
 */
public final class FrameSearch implements AutoCloseable {
    private static final long NOTHING = Long.MAX_VALUE;

    /** Block that every disk reads as a whole or not at all. */
    private static final int SECTOR_BYTES = 512;

    private static final MemorySegment ZEROS = MemorySegment.ofArray(new byte[1 << 16]);

    private final FileWindow window;
    private final FrameReader frame;

    /** Offset from which on everything is known to be zero. */
    private long contentEnd = Long.MAX_VALUE;

    /** Exclusive end of the frame that was last seen to be valid. */
    private long validEnd = -1;

    /** See {@link #expectLossFrom}; -1 if nothing is known to be lost. */
    private long knownLoss = -1;

    /** See {@link #expectFramesUpTo}. */
    private long provenEnd;

    /** Generation of the window's bytes that {@link #frame} reads. */
    private int wrapped;

    /** Start of the last search of {@link #nextValid}, up to {@code foundAt}, exclusive. */
    private long searchedFrom = Long.MAX_VALUE;

    /** Result of that search; {@link #NOTHING} if there is nothing more. */
    private long foundAt;

    /**
     * A search that reads through a window, which is closed with it.
     *
     * @param file its name, for people
     */
    public FrameSearch(SegmentId segment, String file, FileWindow window) {
        this.window = window;
        this.frame = new FrameReader(segment, file, MemorySegment.NULL);
    }

    /** A search in a file, which is closed with it. */
    public FrameSearch(SegmentId segment, DeviceFile file) {
        this(segment, file.name(), new FileWindow(file));
    }

    /**
     * A search in a file to which nobody else writes, and which is closed with it. Zeros at its end
     * are read once.
     */
    public static FrameSearch inQuietFile(SegmentId segment, DeviceFile file) throws IOException {
        FrameSearch search = new FrameSearch(segment, file);
        try {
            search.passZerosAtEnd();
            return search;
        } catch (IOException | RuntimeException e) {
            search.close();
            throw e;
        }
    }

    private void passZerosAtEnd() throws IOException {
        contentEnd = lengthBytes();
        while (contentEnd > 0) {
            long start = (contentEnd - 1) / FileWindow.CHUNK_BYTES * FileWindow.CHUNK_BYTES;
            if (skipZeros(start) >= 0) {
                return;
            }
            contentEnd = start;
        }
    }

    /** Offset from which on all is known to be zero; {@link Long#MAX_VALUE} if none is. */
    public long contentEnd() {
        return contentEnd;
    }

    /** The reader. {@link #look} moves it; after any other method it may stand anywhere. */
    public FrameReader frame() {
        return frame;
    }

    /** Current length of the file. */
    public long lengthBytes() throws IOException {
        return window.fileLengthBytes();
    }

    /** Moves to this offset and returns the finding there. */
    public Verdict look(long fileOffset) throws IOException {
        cover(fileOffset, FrameLayout.HEADER_LENGTH);
        long length = frame.lookAtHeader(fileOffset);
        if (length < 0) {
            return Verdict.NO_FRAME;
        }
        cover(fileOffset, length);
        Verdict verdict = frame.lookAtBody();
        if (verdict == Verdict.VALID) {
            validEnd = frame.nextFileOffset();
        }
        return verdict;
    }

    private boolean cover(long fileOffset, long lengthBytes) throws IOException {
        boolean isThere = window.cover(fileOffset, lengthBytes);
        if (wrapped != window.generation()) {
            frame.wrapPart(window.bytes(), window.start());
            wrapped = window.generation();
        }
        return isThere;
    }

    /**
     * Offset at which the next frame may begin after damage at the last {@link #look}. Apparent
     * frames in a damaged body are a client's payload. A frame with a readable header is damage by
     * itself: the bytes after it are looked at next, or a loss there would be put down to this
     * frame's partition.
     */
    public long after(Verdict verdict) {
        return verdict == Verdict.DAMAGED_BODY
                ? frame.nextFileOffset()
                : frame.fileOffset() + FrameLayout.ALIGNMENT_BYTES;
    }

    /**
     * End of the damage at the last {@link #look}: the end of that frame if its header can be read,
     * as there may be more damage, of another partition; else the next valid frame, or -1.
     */
    public long damageEnd(Verdict verdict) throws IOException {
        long after = after(verdict);
        return verdict == Verdict.DAMAGED_BODY ? after : nextValid(after);
    }

    /**
     * Offset of the first valid frame that begins at {@code from} or later, or -1 if there is none.
     * For many damaged frames in a row the search is made once.
     */
    public long nextValid(long from) throws IOException {
        if (from < searchedFrom || from > foundAt) {
            foundAt = searchValid(from);
            searchedFrom = from;
        }
        return foundAt == NOTHING ? -1 : foundAt;
    }

    private long searchValid(long from) throws IOException {
        long offset = skipZeros(from);
        while (offset >= 0) {
            Verdict verdict = look(offset);
            if (verdict == Verdict.VALID) {
                return offset;
            }
            offset = skipZeros(after(verdict));
        }
        return NOTHING;
    }

    /**
     * Whether there is more than a crash during roll-over leaves. Bytes that the disk cannot read
     * may be more, and count as such.
     *
     * @param headEnd largest offset at which the first frame after a checkpoint can begin
     */
    public boolean hasBegun(long headEnd) throws IOException {
        return !lacksCarriedEntries()
                && (nextValid(SegmentHeader.LENGTH_BYTES) >= 0
                        || !isZeroFrom(headEnd)
                        || window.problemIn(0, headEnd) != null);
    }

    /** Whether frames that were to be carried over are missing, with nothing written after them. */
    private boolean lacksCarriedEntries() throws IOException {
        FrameWalk frames = FrameWalk.upTo(this, FrameWalk.UNKNOWN_END);
        if (!frames.nextIfValid() || frame.kind() != FrameKind.CHECKPOINT) {
            return false;
        }
        long end = frames.fileOffset() + frame.carriedBytes();
        while (frames.fileOffset() < end) {
            if (!frames.nextIfValid()) {
                return isZeroFrom(end);
            }
        }
        return false;
    }

    /** Largest {@code durableEnd} in the valid frames from {@code from} on, or -1 without any. */
    public long largestDurableEnd(long from) throws IOException {
        long largest = -1;
        FrameWalk frames = FrameWalk.upTo(this, FrameWalk.UNKNOWN_END).from(from);
        while (frames.nextValid()) {
            largest = Math.max(largest, frame.durableEnd());
        }
        return largest;
    }

    /** Notes that a {@link Bookmark} proves all before this offset durable: no log ends there. */
    public void expectFramesUpTo(long fileOffset) {
        provenEnd = fileOffset;
    }

    /** Whether a frame had been written here, whatever is there now. */
    boolean isFrameExpectedAt(long fileOffset) throws IOException {
        // A segment that has begun has a checkpoint.
        return fileOffset == SegmentHeader.LENGTH_BYTES
                || fileOffset < provenEnd
                || isLossKnownAt(fileOffset);
    }

    /** Whether nobody else writes to the file. */
    boolean isQuiet() {
        return contentEnd != Long.MAX_VALUE;
    }

    /** Positions of the partitions when the segment began; null if its checkpoint is damaged. */
    public @Nullable List<Checkpoint.Position> checkpoint() throws IOException {
        return look(SegmentHeader.LENGTH_BYTES) == Verdict.VALID
                        && frame.kind() == FrameKind.CHECKPOINT
                ? frame.checkpoint()
                : null;
    }

    /** The error to report for a segment without a {@link #checkpoint}. */
    public CorruptSegmentException checkpointProblem() throws IOException {
        long first = SegmentHeader.LENGTH_BYTES;
        return look(first) == Verdict.VALID
                ? new CorruptSegmentException(
                        frame.file(), first, "first frame", FrameKind.CHECKPOINT, frame.kind())
                : problemAt(first);
    }

    /** Whether everything from {@code from} to the end of the file is zero. */
    public boolean isZeroFrom(long from) throws IOException {
        return skipZeros(from) < 0;
    }

    /** The first multiple of 8 from which on not all is zero, or -1 if the file ends before. */
    public long skipZeros(long from) throws IOException {
        long offset = from;
        while (offset < contentEnd && cover(offset, 1)) {
            MemorySegment bytes = window.bytes();
            long first = offset - window.start();
            long length = Math.min(ZEROS.byteSize(), bytes.byteSize() - first);
            long mismatch = MemorySegment.mismatch(bytes, first, first + length, ZEROS, 0, length);
            if (mismatch >= 0) {
                return (offset + mismatch) & -FrameLayout.ALIGNMENT_BYTES;
            }
            offset += length;
        }
        return -1;
    }

    /**
     * Whether the file ends within a frame that begins here. No writer does that, not even one that
     * is killed: room is allocated before a frame is written, so the file was longer.
     */
    private boolean isCutOff(long fileOffset) throws IOException {
        boolean hasHeader = cover(fileOffset, FrameLayout.HEADER_LENGTH);
        long left = lengthBytes() - fileOffset; // after that look, as the file may grow
        return hasHeader
                ? frame.lookAtHeader(fileOffset) > left
                : left < FrameLayout.HEADER_LENGTH && !isZeroFrom(fileOffset);
    }

    /**
     * Declares an invalid frame that begins here, or before, to be lost, whatever it looks like:
     * the disk was once unable to read it.
     */
    public void expectLossFrom(long fileOffset) {
        knownLoss = fileOffset;
    }

    /**
     * Whether a loss was declared for this place and still holds. If the frame before it is valid
     * and ends in the same sector, that sector has been read, and zeros there were written.
     */
    public boolean isLossKnownAt(long fileOffset) throws IOException {
        boolean isRead = fileOffset == validEnd && fileOffset % SECTOR_BYTES != 0;
        return fileOffset <= knownLoss && !(isRead && skipZeros(fileOffset) != fileOffset);
    }

    /**
     * Tells corruption from a truncated tail.
     *
     * @param verdict result of {@link #look} at this place, before the search for {@code nextValid}
     * @param nextValid the first valid frame after it, or -1
     * @param largestDurableEnd in that frame and those after it
     */
    public Interruption interruptionAt(
            long fileOffset, Verdict verdict, long nextValid, long largestDurableEnd)
            throws IOException {
        // The frame here is unreadable, or one that might have proved that it was durable.
        boolean isUnreadable =
                skipZeros(fileOffset) == fileOffset
                        && window.problemIn(fileOffset, Long.MAX_VALUE) != null;
        if (isUnreadable || fileOffset < provenEnd || isLossKnownAt(fileOffset)) {
            return nextValid >= 0 || verdict == Verdict.DAMAGED_BODY
                    ? Interruption.CORRUPTION
                    : Interruption.ROT_TO_THE_END;
        }
        if (nextValid >= 0) {
            return largestDurableEnd > fileOffset
                    ? Interruption.CORRUPTION
                    : Interruption.TORN_TAIL;
        }
        if (fileOffset == SegmentHeader.LENGTH_BYTES || isCutOff(fileOffset)) {
            return Interruption.ROT_TO_THE_END;
        }
        return isZeroFrom(fileOffset) ? Interruption.END : Interruption.TORN_TAIL;
    }

    /** Exclusive end of the frame here, or of its header if that cannot be trusted. */
    private long endAt(long fileOffset) throws IOException {
        return look(fileOffset) == Verdict.NO_FRAME
                ? fileOffset + FrameLayout.HEADER_LENGTH
                : frame.nextFileOffset();
    }

    /** The error to report for a place that is not {@link Verdict#VALID}. */
    public CorruptSegmentException problemAt(long fileOffset) throws IOException {
        return problemAt(fileOffset, endAt(fileOffset));
    }

    /**
     * The error to report for damage whose end is known.
     *
     * @param end exclusive
     */
    public CorruptSegmentException problemAt(long start, long end) throws IOException {
        String unreadable = window.problemIn(start, end);
        if (unreadable != null) {
            return new CorruptSegmentException(unreadable);
        }
        if (look(start) == Verdict.DAMAGED_BODY) {
            return frame.damagedBody(start);
        }
        boolean isCutOff = isCutOff(start);
        cover(start, FrameLayout.HEADER_LENGTH);
        return isCutOff ? frame.cutOff(start) : frame.noFrame(start);
    }

    /** Forgets the bytes that were read: the next look reads the file again. */
    public void forget() {
        window.forget();
        searchedFrom = Long.MAX_VALUE;
    }

    public FileWindow window() {
        return window;
    }

    @Override
    public void close() throws IOException {
        window.close();
    }

    /**
     * @deprecated Use {@link #after}.
     */
    @Deprecated
    public long behind(Verdict verdict) {
        return after(verdict);
    }
}
