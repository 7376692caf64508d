package io.sierra.storage.check;

import io.sierra.storage.io.DeviceFile;
import io.sierra.storage.io.FileWindow;
import io.sierra.storage.segment.FrameWalk;
import io.sierra.storage.segment.SegmentHeader;
import io.sierra.storage.segment.SegmentId;
import io.sierra.storage.segment.ValidFrameFinder;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.NoSuchFileException;

/**
 * Tracks the end of a bucket's log while a server may be appending to it. A poll that finds nothing
 * new takes microseconds. Not thread-safe.
 */
public final class LogEndTracker {

    /** Read size per poll: enough for a few batches, because a poll reads only new data. */
    private static final int READ_BYTES = 64 << 10;

    private final StoreFiles files;
    private SegmentId segment;
    private LogEnd end;

    private LogEnd.PositionTracker tracker = new LogEnd.PositionTracker(null);

    /** Reads a bucket's {@linkplain SegmentFile.Kind#OPEN open} segment to its end. */
    public LogEndTracker(StoreFiles files, SegmentFile open) throws IOException {
        this.files = files;
        this.segment = open.id();
        try (FrameWalk frames = files.walkFrames(open, _ -> {})) {
            tracker.walk.replayAll(frames);
            this.end = tracker.endAt(frames.fileOffset());
        }
    }

    /** Returns true if the log ended in this segment at the last poll. */
    public boolean endsInSegment(SegmentId id) {
        return id.equals(segment);
    }

    /** Returns true if the log had not reached this segment at the last poll. */
    public boolean endsBeforeSegment(SegmentId id) {
        return segment.segmentNumber() < id.segmentNumber();
    }

    /** Returns the end of the log at the last poll. */
    public LogEnd end() {
        return end;
    }

    /** Polls for new frames and reads them; returns true if there were any. */
    public boolean poll() throws IOException {
        return followIn(segment, end.fileOffset())
                || followIn(segment.next(), SegmentHeader.LENGTH_BYTES);
    }

    /**
     * Follows the log into its newest segment, and reads that segment to its end. Afterwards the
     * tail includes everything that was written before it first opened any of these files.
     */
    public void catchUp() throws IOException {
        boolean isBehind = true;
        while (isBehind) {
            SegmentId before = segment;
            boolean hasSuccessor = files.device().exists(before.next().dataFile());
            isBehind = poll() && (hasSuccessor || !endsInSegment(before));
        }
    }

    private boolean followIn(SegmentId id, long from) throws IOException {
        // Reopen on each poll: a server deletes and recreates a segment that it failed to start.
        try (DeviceFile file = files.device().openForReading(id.dataFile())) {
            ByteBuffer bytes = ByteBuffer.allocate(Long.BYTES);
            file.read(bytes, from);
            if (bytes.getLong(0) == 0) {
                return false;
            }
        } catch (NoSuchFileException _) {
            return false;
        }
        LogEnd.PositionTracker next =
                endsInSegment(id) ? tracker : new LogEnd.PositionTracker(null);
        DeviceFile file = files.device().openForReading(id.dataFile());
        ValidFrameFinder search =
                new ValidFrameFinder(id, file.name(), new FileWindow(file, _ -> {}, READ_BYTES));
        try (FrameWalk frames = FrameWalk.ofNewestSegment(search).startingAt(from)) {
            while (frames.nextIfValid()) {
                next.walk.replayFrame(frames.frame());
            }
            if (frames.fileOffset() == from) {
                return false;
            }
            segment = id;
            tracker = next;
            end = next.endAt(frames.fileOffset());
            return true;
        }
    }
}
