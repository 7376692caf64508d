package io.sierra.storage.check;

import io.sierra.storage.check.Damage.LostFrame;
import io.sierra.storage.io.DeviceFile;
import io.sierra.storage.io.FileWindow;
import io.sierra.storage.segment.CorruptSegmentException;
import io.sierra.storage.segment.FrameReader;
import io.sierra.storage.segment.FrameReader.Verdict;
import io.sierra.storage.segment.FrameSearch;
import io.sierra.storage.segment.Interruption;
import io.sierra.storage.segment.SegmentHeader;
import io.sierra.storage.segment.SegmentId;
import java.io.IOException;
import java.util.function.LongConsumer;
import org.jspecify.annotations.Nullable;

/**
 * Walks over the frames of one segment from first to last, verifies each, and goes on after damage.
 * A server may append to the segment meanwhile, or begin the next one: the walk sees all that was
 * there at its start, and perhaps some of what has come since. For one thread.
 *
 * <p>Damage and the end of the log are told apart as at start: see {@link Interruption}.
 */
public final class FrameScan implements AutoCloseable {
    /** Result of {@link #next}. */
    public enum Step {
        /** A valid frame, see {@link #frame}. */
        FRAME,
        /** Bytes that do not verify, see {@link #damage}. */
        DAMAGE,
        /** Nothing more. */
        END
    }

    private final FrameSearch search;
    private final FrameReader frame;
    private final String file;
    private final long dataEnd;

    /** Whether it is a copy, which may end anywhere between two frames. */
    private final boolean isCopy;

    private long offset = SegmentHeader.LENGTH_BYTES;
    private long largestDurableEnd = -1;

    /** Offset of a valid frame known after the damage, should there be more damage before it. */
    private long knownValid = -1;

    /** Exclusive end of the last frame if that is a log entry, or -1. */
    private long entryEnd = -1;

    private @Nullable Damage damage;
    private boolean ended;
    private boolean tornTail;

    FrameScan(SegmentId segment, String file, FileWindow window, long dataEnd) {
        this(segment, file, window, dataEnd, /* isCopy= */ false);
    }

    private FrameScan(
            SegmentId segment, String file, FileWindow window, long dataEnd, boolean isCopy) {
        this.isCopy = isCopy;
        this.search = new FrameSearch(segment, file, window);
        this.frame = search.frame();
        this.file = file;
        this.dataEnd = dataEnd;
    }

    /**
     * Walks over the frames in a copy of a segment, which is closed with the walk.
     *
     * @param segment that the file is of
     * @param name of the file, for people
     * @param dataEnd exclusive end of the frames, or {@link SegmentFile#UNKNOWN_END}
     * @param bytesRead is told how much was read after each read
     */
    public static FrameScan of(
            DeviceFile file, SegmentId segment, String name, long dataEnd, LongConsumer bytesRead) {
        FileWindow window = new FileWindow(file, bytesRead, FileWindow.CHUNK_BYTES);
        return new FrameScan(segment, name, window, dataEnd, /* isCopy= */ true);
    }

    /** See {@link FrameSearch#expectLossFrom}. */
    void expectLossFrom(long fileOffset) {
        search.expectLossFrom(fileOffset);
    }

    /** See {@link FrameSearch#expectFramesUpTo}. */
    void expectFramesUpTo(long fileOffset) {
        search.expectFramesUpTo(fileOffset);
    }

    /**
     * Takes the next step.
     *
     * @throws IOException if the file cannot be read at all; not for damaged contents
     */
    public Step next() throws IOException {
        if (ended || isAtDataEnd(offset)) {
            return end();
        }
        Verdict verdict = search.look(offset);
        if (verdict == Verdict.VALID) {
            return passFrame();
        }
        return dataEnd == SegmentFile.UNKNOWN_END
                ? onProblemInOpenEnd(verdict)
                : onProblemBeforeDataEnd(verdict);
    }

    private Step passFrame() {
        offset = frame.nextFileOffset();
        entryEnd = frame.kind().isLogEntry() ? offset : -1;
        return Step.FRAME;
    }

    /** Goes on at the frame that begins here. */
    void moveTo(long fileOffset) {
        offset = fileOffset;
    }

    /** The frame that the last step came to; only until the next one. */
    public FrameReader frame() {
        return frame;
    }

    /** Damage that the last step found. */
    public Damage damage() {
        if (damage == null) {
            throw new IllegalStateException("the last step found no damage");
        }
        return damage;
    }

    /** Offset of the next frame, if any; after the last step, the exclusive end of the frames. */
    public long fileOffset() {
        return offset;
    }

    /** Whether a truncated tail follows the end: bytes that were never acknowledged. */
    public boolean hasTornTail() {
        return tornTail;
    }

    private boolean isAtDataEnd(long at) {
        return dataEnd != SegmentFile.UNKNOWN_END && at >= dataEnd;
    }

    private Step onProblemBeforeDataEnd(Verdict verdict) throws IOException {
        long start = offset;
        long next = search.damageEnd(verdict);
        offset = next < 0 || next > dataEnd ? dataEnd : next;
        return noteDamage(start, offset);
    }

    private Step onProblemInOpenEnd(Verdict verdict) throws IOException {
        long start = offset;
        long after = search.after(verdict);
        if (start < knownValid && start < largestDurableEnd) {
            // This was seen before the last look at the file, so it was durable by then.
            offset = verdict == Verdict.DAMAGED_BODY ? after : knownValid;
            return noteDamage(start, offset);
        }
        if (search.isZeroFrom(start) && !search.isLossKnownAt(start)) {
            // These were zeros when they were read. A writer may have gone on since, and looking
            // again would only chase him.
            return endsWithEntry(start) ? noteDamageToTheEnd(start) : end();
        }
        long next = search.nextValid(after);
        if (next >= 0 && largestDurableEnd < 0) {
            largestDurableEnd = search.largestDurableEnd(next);
        }
        // A writer may have written here since the first look. Durable bytes are there by now.
        search.forget();
        if (search.look(start) == Verdict.VALID) {
            return passFrame();
        }
        return switch (search.interruptionAt(start, verdict, next, largestDurableEnd)) {
            case END -> end();
            case TORN_TAIL -> {
                tornTail = true;
                yield end();
            }
            case ROT_TO_THE_END -> noteDamageToTheEnd(start);
            case CORRUPTION -> {
                knownValid = next;
                offset = verdict == Verdict.DAMAGED_BODY ? after : next;
                yield noteDamage(start, offset);
            }
        };
    }

    private Step end() {
        ended = true;
        return Step.END;
    }

    private Step noteDamageToTheEnd(long start) throws IOException {
        ended = true;
        offset = search.lengthBytes();
        return noteDamage(start, offset);
    }

    /** Whether the file ends with an entry, see {@link FrameReader#isEntryAtEndOf}. */
    private boolean endsWithEntry(long start) throws IOException {
        return start == entryEnd && !isCopy && start >= search.lengthBytes();
    }

    private Step noteDamage(long start, long end) throws IOException {
        CorruptSegmentException problem =
                endsWithEntry(start) ? frame.cutOff(start) : search.problemAt(start, end);
        Verdict verdict = search.look(start);
        LostFrame header =
                verdict == Verdict.DAMAGED_BODY && frame.kind().isLogEntry()
                        ? new LostFrame(
                                frame.partitionId(),
                                frame.lastLogIndex(),
                                frame.firstSequence(),
                                frame.endSequence())
                        : null;
        damage = new Damage(start, end, String.valueOf(problem.getMessage()), header);
        return Step.DAMAGE;
    }

    /** Name of the file, for people. */
    public String file() {
        return file;
    }

    @Override
    public void close() throws IOException {
        search.close();
    }
}
