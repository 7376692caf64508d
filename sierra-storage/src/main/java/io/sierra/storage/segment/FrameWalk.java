package io.sierra.storage.segment;

import io.sierra.storage.io.FrameLayout;
import io.sierra.storage.segment.FrameReader.Verdict;
import java.io.IOException;
import org.jspecify.annotations.Nullable;

/**
 * Iterates over a segment's frames, verifying each and continuing after corruption. All scans use
 * this class, so they agree on what is a frame, corruption, or the end. Not thread-safe.
 *
 * <p>A server may append concurrently. The walk sees every frame that existed when it started, and
 * possibly some later frames.
 */
public final class FrameWalk implements AutoCloseable {
    /** Passed as the data end if the end must be found by reading. */
    public static final long UNKNOWN_END = -1;

    /** The kind of file being scanned, which determines how its frames may legally end. */
    private enum FileKind {
        /** A sealed segment, which ends with a complete frame because it was synced. */
        SEALED,
        /** The newest segment, which may end in a torn write but never right after an entry. */
        NEWEST,
        /** A copy of a segment, which may end in a torn write or between any two frames. */
        COPY
    }

    private final ValidFrameFinder search;
    private final FrameReader frame;
    private final FileKind fileKind;
    private final long dataEnd;
    private long offset = SegmentHeader.LENGTH_BYTES;
    private long largestDurableEnd = -1;

    /** Offset of the next known valid frame, reused if more corruption precedes it. */
    private long knownValid = -1;

    /** Exclusive end of the last frame if it was a log entry; otherwise -1. */
    private long entryEnd = -1;

    private @Nullable CorruptRange corruption;
    private boolean hasEnded;
    private boolean hasTornTail;
    private boolean hasLostItsEnd;

    private FrameWalk(ValidFrameFinder search, FileKind fileKind, long dataEnd) {
        this.search = search;
        this.frame = search.frame();
        this.fileKind = fileKind;
        this.dataEnd = dataEnd;
    }

    /**
     * Creates a walk over frames that were all durable. Closing the walk closes the search.
     *
     * @param dataEnd exclusive; {@link #UNKNOWN_END} to continue until only zeros remain
     */
    public static FrameWalk upTo(ValidFrameFinder search, long dataEnd) {
        return new FrameWalk(search, FileKind.SEALED, dataEnd);
    }

    /** Creates a walk over a bucket's newest segment, which may end in a torn write. */
    public static FrameWalk ofNewestSegment(ValidFrameFinder search) {
        return new FrameWalk(search, FileKind.NEWEST, UNKNOWN_END);
    }

    /** Creates a walk over a copy of any segment, which may be incomplete. */
    public static FrameWalk ofSegmentCopy(ValidFrameFinder search) {
        return new FrameWalk(search, FileKind.COPY, UNKNOWN_END);
    }

    /** Makes the walk continue with the frame at the given offset. */
    public FrameWalk startingAt(long fileOffset) {
        offset = fileOffset;
        return this;
    }

    /**
     * Advances to the next {@link #frame} or {@link #corruption}; returns false at the end.
     *
     * @throws IOException if the file cannot be read at all, but not for corrupt contents
     */
    public boolean next() throws IOException {
        if (isAtEnd()) {
            return false;
        }
        Verdict verdict = search.validateAt(offset);
        if (verdict == Verdict.VALID) {
            return acceptFrame();
        }
        return fileKind == FileKind.SEALED
                ? onProblemInSealed(verdict)
                : onProblemInNewest(verdict);
    }

    /** Advances and returns true if the next frame is valid; otherwise does not move. */
    public boolean nextIfValid() throws IOException {
        return !isAtEnd() && search.validateAt(offset) == Verdict.VALID && acceptFrame();
    }

    /** Advances to the next valid frame, skipping corruption; returns false if there is none. */
    public boolean nextValid() throws IOException {
        if (nextIfValid()) {
            return true;
        }
        offset = isAtEnd() ? -1 : search.nextValidOffset(offset);
        hasEnded = offset < 0;
        return nextIfValid();
    }

    private boolean isAtEnd() {
        return hasEnded || (dataEnd != UNKNOWN_END && offset >= dataEnd);
    }

    private boolean acceptFrame() {
        corruption = null;
        offset = frame.nextFileOffset();
        entryEnd = frame.kind().isLogEntry() ? offset : -1;
        return true;
    }

    private boolean onProblemInSealed(Verdict verdict) throws IOException {
        if (verdict == Verdict.NO_FRAME && dataEnd == UNKNOWN_END && search.isZeroFrom(offset)) {
            return end();
        }
        long next = search.corruptionEndOffset(verdict);
        long last = dataEnd == UNKNOWN_END ? FrameLayout.align(search.lengthBytes()) : dataEnd;
        return reportCorruption(next < 0 ? last : Math.min(next, last));
    }

    private boolean onProblemInNewest(Verdict verdict) throws IOException {
        long after = search.resumeOffset(verdict);
        if (offset < knownValid && offset < largestDurableEnd) {
            // An earlier read proved this offset durable, so it cannot be a write in progress.
            return reportCorruption(verdict == Verdict.CORRUPT_BODY ? after : knownValid);
        }
        if (search.isZeroFrom(offset) && !search.isFrameExpectedAt(offset)) {
            // The rest of the file was zeros when read. A writer may have appended in the meantime,
            // but rereading would only chase the writer.
            return endsWithEntry() ? reportCorruptTail() : end();
        }
        long next = search.nextValidOffset(after);
        if (next >= 0 && largestDurableEnd < 0) {
            largestDurableEnd = search.maxDurableEndOffset(next); // valid for later offsets too
        }
        if (!search.isQuiet()) {
            search.invalidate(); // reread: a concurrent write may have completed
            if (nextIfValid()) {
                return true;
            }
        }
        return switch (search.classifyInvalidFrame(offset, verdict, next, largestDurableEnd)) {
            case END -> end();
            case TORN_TAIL -> {
                hasTornTail = true;
                yield end();
            }
            case ROT_TO_THE_END -> reportCorruptTail();
            case CORRUPTION -> {
                knownValid = next;
                // Another partition's frame may be corrupt right after this corrupt body.
                yield reportCorruption(verdict == Verdict.CORRUPT_BODY ? after : next);
            }
        };
    }

    /**
     * Returns true if the file was truncated right after an entry (see {@link
     * FrameReader#truncatedFileError}), or within the next frame's checksums, which may start with
     * 0.
     */
    private boolean endsWithEntry() throws IOException {
        return fileKind == FileKind.NEWEST
                && offset == entryEnd
                && offset + FrameLayout.MAGIC_OFFSET > search.lengthBytes();
    }

    private boolean end() {
        hasEnded = true;
        return false;
    }

    private boolean reportCorruptTail() throws IOException {
        hasEnded = true;
        hasLostItsEnd = true;
        return reportCorruption(search.lengthBytes());
    }

    private boolean reportCorruption(long end) throws IOException {
        CorruptSegmentException problem =
                endsWithEntry()
                        ? frame.truncatedFileError(offset)
                        : search.corruptionErrorAt(offset, end);
        CorruptRange.Header header =
                search.validateAt(offset) == Verdict.CORRUPT_BODY
                        ? new CorruptRange.Header(
                                frame.kind(),
                                frame.partitionId(),
                                frame.lastLogIndex(),
                                frame.firstSequence(),
                                frame.endSequence())
                        : null;
        corruption =
                new CorruptRange(
                        frame.segment().segmentNumber(),
                        offset,
                        end,
                        String.valueOf(problem.getMessage()),
                        header);
        offset = end;
        return true;
    }

    /** Returns the current frame, valid until the next step and only if there is no corruption. */
    public FrameReader frame() {
        return frame;
    }

    /** Returns the corrupt range that the last step found, or null if it found a valid frame. */
    public @Nullable CorruptRange corruptRange() {
        return corruption;
    }

    /** Returns the offset of the next frame or, after the last step, the end of all frames. */
    public long fileOffset() {
        return offset;
    }

    /** Returns true if the frames are followed by a torn write, which was never acknowledged. */
    public boolean hasTornTail() {
        return hasTornTail;
    }

    /** Returns true if the last corruption reaches the file's end, so the log end is unknown. */
    public boolean hasUnknownLogEnd() {
        return hasLostItsEnd;
    }

    public ValidFrameFinder frameFinder() {
        return search;
    }

    @Override
    public void close() throws IOException {
        search.close();
    }
}
