package io.sierra.storage.segment;

import io.sierra.storage.io.DeviceFile;
import io.sierra.storage.io.FileWindow;
import io.sierra.storage.io.FrameLayout;
import io.sierra.storage.segment.FrameReader.Verdict;
import java.io.IOException;
import java.lang.foreign.MemorySegment;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Finds frames in a segment file, and resynchronizes after corruption. Disk read errors are treated
 * as corruption. Not thread-safe.
 */
public final class ValidFrameFinder implements AutoCloseable {
    private static final long NOT_FOUND = Long.MAX_VALUE;

    /** The unit that every disk reads either completely or not at all. */
    private static final int SECTOR_BYTES = 512;

    private static final MemorySegment ZEROS = MemorySegment.ofArray(new byte[1 << 16]);

    private final FileWindow window;
    private final FrameReader frame;

    /** Offset after which the file is known to contain only zeros. */
    private long contentEnd = Long.MAX_VALUE;

    /** Exclusive end of the most recently validated frame. */
    private long validEnd = -1;

    /** Offset up to which invalid frames count as lost; -1 if no loss is known. */
    private long knownLoss = -1;

    /** Offset up to which a bookmark proves that frames were written. */
    private long provenEnd;

    /** The window generation that {@link #frame} currently wraps. */
    private int wrappedGeneration;

    /**
     * Start of the last {@link #nextValidOffset} search, whose result is cached in {@link
     * #foundAt}.
     */
    private long searchedFrom = Long.MAX_VALUE;

    /** Result of the last search; {@link #NOT_FOUND} if no valid frame follows. */
    private long foundAt;

    /** Creates a search that owns and closes a window; {@code file} is the name for messages. */
    public ValidFrameFinder(SegmentId segment, String file, FileWindow window) {
        this.window = window;
        this.frame = new FrameReader(segment, file, MemorySegment.NULL);
    }

    /** Creates a search that owns and closes a file. */
    public ValidFrameFinder(SegmentId segment, DeviceFile file) {
        this(segment, file.name(), new FileWindow(file));
    }

    /** Creates a search over a file without a writer, so trailing zeros are read only once. */
    public static ValidFrameFinder forImmutableFile(SegmentId segment, DeviceFile file)
            throws IOException {
        ValidFrameFinder search = new ValidFrameFinder(segment, file);
        try {
            search.findContentEnd();
            return search;
        } catch (IOException | RuntimeException e) {
            search.close();
            throw e;
        }
    }

    private void findContentEnd() throws IOException {
        contentEnd = lengthBytes();
        while (contentEnd > 0) {
            long start = (contentEnd - 1) / FileWindow.CHUNK_BYTES * FileWindow.CHUNK_BYTES;
            if (skipZeros(start) >= 0) {
                return;
            }
            contentEnd = start;
        }
    }

    /** Returns the offset after which only zeros follow, or {@link Long#MAX_VALUE} if unknown. */
    public long contentEndOffset() {
        return contentEnd;
    }

    /** Returns the frame reader, whose position is defined only right after {@link #validateAt}. */
    public FrameReader frame() {
        return frame;
    }

    public long lengthBytes() throws IOException {
        return window.fileLengthBytes();
    }

    /** Moves to an offset, and validates the frame there. */
    public Verdict validateAt(long fileOffset) throws IOException {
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

    /** Like {@link #validateAt}, but reads only the frame's own bytes, without read-ahead. */
    public Verdict validateWithoutReadAhead(long fileOffset) throws IOException {
        window.loadExactly(fileOffset, FrameLayout.HEADER_LENGTH);
        cover(fileOffset, FrameLayout.HEADER_LENGTH);
        long length = frame.lookAtHeader(fileOffset);
        if (length > 0) {
            window.loadExactly(fileOffset, FrameLayout.align(length));
        }
        return validateAt(fileOffset);
    }

    private boolean cover(long fileOffset, long lengthBytes) throws IOException {
        boolean isAvailable = window.tryLoad(fileOffset, lengthBytes);
        if (wrappedGeneration != window.generation()) {
            frame.wrapPart(window.bytes(), window.startOffset());
            wrappedGeneration = window.generation();
        }
        return isAvailable;
    }

    /**
     * Returns the offset at which to resume after the last {@link #validateAt} found corruption. A
     * corrupt body is skipped as a whole, because anything in it that looks like a frame is client
     * payload. The bytes after it are examined separately, so that further corruption is not
     * attributed to this frame's partition.
     */
    public long resumeOffset(Verdict verdict) {
        return verdict == Verdict.CORRUPT_BODY
                ? frame.nextFileOffset()
                : frame.fileOffset() + FrameLayout.ALIGNMENT_BYTES;
    }

    /**
     * Returns the end of the corruption that the last {@link #validateAt} found. With an intact
     * header this is the frame's end, since another partition's frame may be corrupt next.
     * Otherwise it is the next valid frame, or -1.
     */
    public long corruptionEndOffset(Verdict verdict) throws IOException {
        long after = resumeOffset(verdict);
        return verdict == Verdict.CORRUPT_BODY ? after : nextValidOffset(after);
    }

    /**
     * Returns the offset of the first valid frame at or after {@code from}, or -1. The result is
     * cached, so a series of corrupt frames is searched only once.
     */
    public long nextValidOffset(long from) throws IOException {
        if (from < searchedFrom || from > foundAt) {
            foundAt = searchValid(from);
            searchedFrom = from;
        }
        return foundAt == NOT_FOUND ? -1 : foundAt;
    }

    private long searchValid(long from) throws IOException {
        long offset = skipZeros(from);
        while (offset >= 0) {
            Verdict verdict = validateAt(offset);
            if (verdict == Verdict.VALID) {
                return offset;
            }
            offset = skipZeros(resumeOffset(verdict));
        }
        return NOT_FOUND;
    }

    /**
     * Returns true if the segment holds more than a crash during a segment roll would leave.
     * Unreadable bytes count as content.
     *
     * @param headEnd largest offset at which the first frame after a checkpoint can begin
     */
    public boolean hasDataBeyondHeader(long headEnd) throws IOException {
        return !lacksCarriedEntries()
                && (nextValidOffset(SegmentHeader.LENGTH_BYTES) >= 0
                        || !isZeroFrom(headEnd)
                        || window.readErrorIn(0, headEnd) != null);
    }

    /** Returns true if some carried-over entries are missing, and nothing follows them. */
    private boolean lacksCarriedEntries() throws IOException {
        FrameWalk frames = FrameWalk.upTo(this, FrameWalk.UNKNOWN_END);
        if (!frames.nextIfValid() || frame.kind() != FrameKind.CHECKPOINT) {
            return false;
        }
        long end = frames.fileOffset() + frame.carriedOverBytes();
        while (frames.fileOffset() < end) {
            if (!frames.nextIfValid()) {
                return isZeroFrom(end);
            }
        }
        return false;
    }

    /** Returns the largest {@code durableEnd} of the valid frames from an offset on, or -1. */
    public long maxDurableEndOffset(long from) throws IOException {
        long largest = -1;
        FrameWalk frames = FrameWalk.upTo(this, FrameWalk.UNKNOWN_END).startingAt(from);
        while (frames.nextValid()) {
            largest = Math.max(largest, frame.durableEndOffset());
        }
        return largest;
    }

    /** Declares that a {@link RecoveryBookmark} proves the log durable up to this offset. */
    public void markDurableUpTo(long fileOffset) {
        provenEnd = fileOffset;
    }

    /** Returns true if a frame is known to have been written at this offset. */
    boolean isFrameExpectedAt(long fileOffset) throws IOException {
        // Every started segment has a checkpoint.
        return fileOffset == SegmentHeader.LENGTH_BYTES
                || fileOffset < provenEnd
                || isLossKnownAt(fileOffset);
    }

    /** Returns true if the file has no concurrent writer. */
    boolean isQuiet() {
        return contentEnd != Long.MAX_VALUE;
    }

    /** Returns the positions in the segment's checkpoint, or null if the checkpoint is corrupt. */
    public @Nullable List<SegmentCheckpoint.Position> checkpoint() throws IOException {
        return validateAt(SegmentHeader.LENGTH_BYTES) == Verdict.VALID
                        && frame.kind() == FrameKind.CHECKPOINT
                ? frame.checkpoint()
                : null;
    }

    public CorruptSegmentException corruptCheckpointError() throws IOException {
        long first = SegmentHeader.LENGTH_BYTES;
        return validateAt(first) == Verdict.VALID
                ? new CorruptSegmentException(
                        frame.fileName(), first, "first frame", FrameKind.CHECKPOINT, frame.kind())
                : corruptionErrorAt(first);
    }

    /** Returns true if the file contains only zeros from {@code from} to its end. */
    public boolean isZeroFrom(long from) throws IOException {
        return skipZeros(from) < 0;
    }

    /** Returns the 8-byte-aligned offset of the next non-zero byte, or -1 if there is none. */
    public long skipZeros(long from) throws IOException {
        long offset = from;
        while (offset < contentEnd && cover(offset, 1)) {
            MemorySegment bytes = window.bytes();
            long first = offset - window.startOffset();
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
     * Returns true if the file ends within the frame at this offset, which implies truncation. Not
     * even a crash causes this, because space is allocated before a frame is written.
     */
    private boolean isTruncated(long fileOffset) throws IOException {
        boolean hasHeader = cover(fileOffset, FrameLayout.HEADER_LENGTH);
        long left = lengthBytes() - fileOffset; // read after the header: the file may grow
        return hasHeader
                ? frame.lookAtHeader(fileOffset) > left
                : left < FrameLayout.HEADER_LENGTH && !isZeroFrom(fileOffset);
    }

    /** Treats any invalid frame at or before this offset as lost, due to an earlier read error. */
    public void markKnownLoss(long fileOffset) {
        knownLoss = fileOffset;
    }

    /**
     * Returns true if {@link #markKnownLoss} marks this offset as lost. Returns false if the offset
     * holds zeros in the same sector as the preceding valid frame, because that sector was
     * readable.
     */
    public boolean isLossKnownAt(long fileOffset) throws IOException {
        boolean isRead = fileOffset == validEnd && fileOffset % SECTOR_BYTES != 0;
        return fileOffset <= knownLoss && !(isRead && skipZeros(fileOffset) != fileOffset);
    }

    /**
     * Classifies an invalid frame as the end of the log, a torn write, or corruption.
     *
     * @param verdict result of {@link #validateAt} at this offset, before the search for {@code
     *     nextValid}
     * @param nextValid offset of the next valid frame, or -1
     * @param largestDurableEnd the result of {@link #maxDurableEndOffset} from that frame on
     */
    public LogEndReason classifyInvalidFrame(
            long fileOffset, Verdict verdict, long nextValid, long largestDurableEnd)
            throws IOException {
        // Either this frame is unreadable, or a later frame that could prove it durable.
        boolean isUnreadable =
                skipZeros(fileOffset) == fileOffset
                        && window.readErrorIn(fileOffset, Long.MAX_VALUE) != null;
        if (isUnreadable || fileOffset < provenEnd || isLossKnownAt(fileOffset)) {
            return nextValid >= 0 || verdict == Verdict.CORRUPT_BODY
                    ? LogEndReason.CORRUPTION
                    : LogEndReason.ROT_TO_THE_END;
        }
        if (nextValid >= 0) {
            return largestDurableEnd > fileOffset
                    ? LogEndReason.CORRUPTION
                    : LogEndReason.TORN_TAIL;
        }
        if (fileOffset == SegmentHeader.LENGTH_BYTES || isTruncated(fileOffset)) {
            return LogEndReason.ROT_TO_THE_END;
        }
        return isZeroFrom(fileOffset) ? LogEndReason.END : LogEndReason.TORN_TAIL;
    }

    /** Returns the exclusive end of the frame at an offset, or of its header if that is corrupt. */
    private long endAt(long fileOffset) throws IOException {
        return validateAt(fileOffset) == Verdict.NO_FRAME
                ? fileOffset + FrameLayout.HEADER_LENGTH
                : frame.nextFileOffset();
    }

    public CorruptSegmentException corruptionErrorAt(long fileOffset) throws IOException {
        return corruptionErrorAt(fileOffset, endAt(fileOffset));
    }

    /** Creates the exception for the corrupt range from {@code start} to {@code end}, exclusive. */
    public CorruptSegmentException corruptionErrorAt(long start, long end) throws IOException {
        String unreadable = window.readErrorIn(start, end);
        if (unreadable != null) {
            return new CorruptSegmentException(unreadable);
        }
        if (validateAt(start) == Verdict.CORRUPT_BODY) {
            return frame.corruptBodyError(start);
        }
        boolean isTruncated = isTruncated(start);
        cover(start, FrameLayout.HEADER_LENGTH);
        return isTruncated ? frame.truncatedFileError(start) : frame.noFrameError(start);
    }

    /** Discards the buffered bytes, so that the next access reads the file again. */
    public void invalidate() {
        window.invalidate();
        searchedFrom = Long.MAX_VALUE;
    }

    public FileWindow window() {
        return window;
    }

    @Override
    public void close() throws IOException {
        window.close();
    }
}
