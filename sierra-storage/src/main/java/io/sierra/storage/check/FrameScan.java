package io.sierra.storage.check;

import io.sierra.storage.io.DeviceFile;
import io.sierra.storage.io.FileWindow;
import io.sierra.storage.segment.DamagedRange;
import io.sierra.storage.segment.FrameReader;
import io.sierra.storage.segment.FrameSearch;
import io.sierra.storage.segment.FrameWalk;
import io.sierra.storage.segment.SegmentId;
import java.io.IOException;
import java.util.function.LongConsumer;

/** Iterates over the frames and corrupt ranges of one segment, using a {@link FrameWalk}. */
public final class FrameScan implements AutoCloseable {
    /** Result of {@link #next}. */
    public enum Step {
        /** A valid frame, see {@link #frame}. */
        FRAME,
        /** A corrupt range, see {@link #damage}. */
        DAMAGE,
        /** The end of the segment. */
        END
    }

    final FrameWalk frames;

    FrameScan(FrameWalk frames) {
        this.frames = frames;
    }

    /**
     * Scans a copy of a segment, and takes ownership of {@code file}.
     *
     * @param name the file name to use in messages
     * @param dataEnd exclusive end of the frames, or {@link SegmentFile#UNKNOWN_END}
     * @param bytesRead called with the byte count after each read
     */
    public static FrameScan of(
            DeviceFile file, SegmentId segment, String name, long dataEnd, LongConsumer bytesRead) {
        FrameSearch search =
                new FrameSearch(
                        segment, name, new FileWindow(file, bytesRead, FileWindow.CHUNK_BYTES));
        return new FrameScan(
                dataEnd == SegmentFile.UNKNOWN_END
                        ? FrameWalk.ofCopy(search)
                        : FrameWalk.upTo(search, dataEnd));
    }

    /** Advances to the next frame or corrupt range; see {@link FrameWalk#next}. */
    public Step next() throws IOException {
        return !frames.next() ? Step.END : frames.damage() == null ? Step.FRAME : Step.DAMAGE;
    }

    public FrameReader frame() {
        return frames.frame();
    }

    /** Returns the corrupt range after {@link #next} has returned {@link Step#DAMAGE}. */
    public Damage damage() {
        DamagedRange damage = frames.damage();
        if (damage == null) {
            throw new IllegalStateException(
                    "damage() is valid only after next() has returned DAMAGE");
        }
        return Damage.of(damage);
    }

    /** See {@link FrameWalk#fileOffset}. */
    public long fileOffset() {
        return frames.fileOffset();
    }

    /** See {@link FrameWalk#hasTornTail}. */
    public boolean hasTornTail() {
        return frames.hasTornTail();
    }

    /** Returns the file name, for messages. */
    public String file() {
        return frames.frame().file();
    }

    @Override
    public void close() throws IOException {
        frames.close();
    }
}
