package io.sierra.storage.segment;

import io.sierra.storage.segment.FrameReader.Verdict;
import java.io.IOException;
import org.jspecify.annotations.Nullable;

/**
 * Steps through the frames of one segment, verifies each, and goes on after damage. No other class
 * goes from a frame to the next one, so all agree on what is a frame, damage, or the end. For one
 * thread.
 *
 * <p>A server may append to the newest segment meanwhile: the walk sees all that was there at its
 * start, and perhaps some of what has come since.
 */
public final class FrameWalk implements AutoCloseable {
    /** In the place of an end that has to be found by reading. */
    public static final long UNKNOWN_END = -1;

    /** Kinds of files, by how their frames may end. */
    private enum Ending {
        /** With the last frame: all was durable before the next segment began. */
        SEALED,
        /** With a truncated tail, too, but never with an entry: see {@link Interruption}. */
        NEWEST,
        /** With a truncated tail, or anywhere between two frames. */
        COPY
    }

    private final FrameSearch search;
    private final FrameReader frame;
    private final Ending ending;
    private final long dataEnd;
    private long offset = SegmentHeader.LENGTH_BYTES;
    private long largestDurableEnd = -1;

    /** Offset of a valid frame known after the damage, should there be more damage before it. */
    private long knownValid = -1;

    /** Exclusive end of the last frame if that is a log entry, or -1. */
    private long entryEnd = -1;

    private @Nullable DamagedRange damage;
    private boolean hasEnded;
    private boolean hasTornTail;
    private boolean hasLostItsEnd;

    private FrameWalk(FrameSearch search, Ending ending, long dataEnd) {
        this.search = search;
        this.frame = search.frame();
        this.ending = ending;
        this.dataEnd = dataEnd;
    }

    /**
     * A walk over frames that were all durable. It closes the search when it is closed.
     *
     * @param dataEnd exclusive; {@link #UNKNOWN_END} to go on until only zeros are left
     */
    public static FrameWalk upTo(FrameSearch search, long dataEnd) {
        return new FrameWalk(search, Ending.SEALED, dataEnd);
    }

    /** The same over the newest segment of a bucket. */
    public static FrameWalk ofNewest(FrameSearch search) {
        return new FrameWalk(search, Ending.NEWEST, UNKNOWN_END);
    }

    /** The same over a file that may be any segment, or a part of one. */
    public static FrameWalk ofCopy(FrameSearch search) {
        return new FrameWalk(search, Ending.COPY, UNKNOWN_END);
    }

    /** Goes on at the frame that begins here. */
    public FrameWalk from(long fileOffset) {
        offset = fileOffset;
        return this;
    }

    /**
     * Goes to the next {@link #frame} or {@link #damage}; false at the end.
     *
     * @throws IOException if the file cannot be read at all; not for damaged contents
     */
    public boolean next() throws IOException {
        if (isAtEnd()) {
            return false;
        }
        Verdict verdict = search.look(offset);
        if (verdict == Verdict.VALID) {
            return passFrame();
        }
        return ending == Ending.SEALED ? onProblemInSealed(verdict) : onProblemInNewest(verdict);
    }

    /** Goes to the next frame if that is valid, and else stays where it is. */
    public boolean nextIfValid() throws IOException {
        return !isAtEnd() && search.look(offset) == Verdict.VALID && passFrame();
    }

    /** Goes to the next valid frame, past anything else; false if there is none. */
    public boolean nextValid() throws IOException {
        if (nextIfValid()) {
            return true;
        }
        offset = isAtEnd() ? -1 : search.nextValid(offset);
        hasEnded = offset < 0;
        return nextIfValid();
    }

    private boolean isAtEnd() {
        return hasEnded || (dataEnd != UNKNOWN_END && offset >= dataEnd);
    }

    private boolean passFrame() {
        damage = null;
        offset = frame.nextFileOffset();
        entryEnd = frame.kind().isLogEntry() ? offset : -1;
        return true;
    }

    private boolean onProblemInSealed(Verdict verdict) throws IOException {
        if (verdict == Verdict.NO_FRAME && dataEnd == UNKNOWN_END && search.isZeroFrom(offset)) {
            return end();
        }
        long next = search.damageEnd(verdict);
        long last = dataEnd == UNKNOWN_END ? FrameLayout.align(search.lengthBytes()) : dataEnd;
        return passDamage(next < 0 ? last : Math.min(next, last));
    }

    private boolean onProblemInNewest(Verdict verdict) throws IOException {
        long after = search.after(verdict);
        if (offset < knownValid && offset < largestDurableEnd) {
            // This was seen before the last look at the file, so it was durable by then.
            return passDamage(verdict == Verdict.DAMAGED_BODY ? after : knownValid);
        }
        if (search.isZeroFrom(offset) && !search.isFrameExpectedAt(offset)) {
            // These were zeros when they were read. A writer may have gone on since, and looking
            // again would only chase it.
            return endsWithEntry() ? passRest() : end();
        }
        long next = search.nextValid(after);
        if (next >= 0 && largestDurableEnd < 0) {
            largestDurableEnd = search.largestDurableEnd(next); // the same for all later ones
        }
        if (!search.isQuiet()) {
            search.forget(); // a writer may have written here; durable bytes are there by now
            if (nextIfValid()) {
                return true;
            }
        }
        return switch (search.interruptionAt(offset, verdict, next, largestDurableEnd)) {
            case END -> end();
            case TORN_TAIL -> {
                hasTornTail = true;
                yield end();
            }
            case ROT_TO_THE_END -> passRest();
            case CORRUPTION -> {
                knownValid = next;
                // After a damaged body there may be more damage, of another partition.
                yield passDamage(verdict == Verdict.DAMAGED_BODY ? after : next);
            }
        };
    }

    /**
     * Whether the file was cut off after an entry, see {@link FrameReader#isEntryAtEndOf}, or
     * within the next frame's checksums, whose first bytes may be zero.
     */
    private boolean endsWithEntry() throws IOException {
        return ending == Ending.NEWEST
                && offset == entryEnd
                && offset + FrameLayout.MAGIC_OFFSET > search.lengthBytes();
    }

    private boolean end() {
        hasEnded = true;
        return false;
    }

    private boolean passRest() throws IOException {
        hasEnded = true;
        hasLostItsEnd = true;
        return passDamage(search.lengthBytes());
    }

    private boolean passDamage(long end) throws IOException {
        CorruptSegmentException problem =
                endsWithEntry() ? frame.cutOff(offset) : search.problemAt(offset, end);
        DamagedRange.Header header =
                search.look(offset) == Verdict.DAMAGED_BODY
                        ? new DamagedRange.Header(
                                frame.kind(),
                                frame.partitionId(),
                                frame.lastLogIndex(),
                                frame.firstSequence(),
                                frame.endSequence())
                        : null;
        damage =
                new DamagedRange(
                        frame.segment().segmentNumber(),
                        offset,
                        end,
                        String.valueOf(problem.getMessage()),
                        header);
        offset = end;
        return true;
    }

    /** The frame that the last step came to, if it found no damage; only until the next one. */
    public FrameReader frame() {
        return frame;
    }

    /** Damage that the last step found; null if it found a frame. */
    public @Nullable DamagedRange damage() {
        return damage;
    }

    /** Offset of the next frame, if any; after the last step, the exclusive end of the frames. */
    public long fileOffset() {
        return offset;
    }

    /** Whether a truncated tail follows the end: bytes that were never acknowledged. */
    public boolean hasTornTail() {
        return hasTornTail;
    }

    /** Whether the damage that was found last has taken the end of the log, which nobody knows. */
    public boolean hasLostItsEnd() {
        return hasLostItsEnd;
    }

    /** The search that it reads with. */
    public FrameSearch search() {
        return search;
    }

    @Override
    public void close() throws IOException {
        search.close();
    }
}
