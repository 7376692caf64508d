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

/** The frames of one segment as a {@link FrameWalk} finds them, in steps of three kinds. */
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

    final FrameWalk frames;

    FrameScan(FrameWalk frames) {
        this.frames = frames;
    }

    /**
     * Walks over the frames in a copy of a segment, which is closed with the walk.
     *
     * @param name of the file, for people
     * @param dataEnd exclusive end of the frames, or {@link SegmentFile#UNKNOWN_END}
     * @param bytesRead is told how much was read after each read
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

    /** See {@link FrameWalk#next}. */
    public Step next() throws IOException {
        return !frames.next() ? Step.END : frames.damage() == null ? Step.FRAME : Step.DAMAGE;
    }

    public FrameReader frame() {
        return frames.frame();
    }

    /** Damage that the last step found. */
    public Damage damage() {
        DamagedRange damage = frames.damage();
        if (damage == null) {
            throw new IllegalStateException("the last step found no damage");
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

    /** Name of the file, for people. */
    public String file() {
        return frames.frame().file();
    }

    @Override
    public void close() throws IOException {
        frames.close();
    }
}
