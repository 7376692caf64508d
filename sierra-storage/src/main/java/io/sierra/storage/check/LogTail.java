package io.sierra.storage.check;

import io.sierra.storage.io.DeviceFile;
import io.sierra.storage.io.FileWindow;
import io.sierra.storage.segment.FrameSearch;
import io.sierra.storage.segment.FrameWalk;
import io.sierra.storage.segment.SegmentHeader;
import io.sierra.storage.segment.SegmentId;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.NoSuchFileException;

/**
 * The end of a bucket's log, followed while a server may write there. A look that finds nothing new
 * takes microseconds. For one thread.
 */
public final class LogTail {

    /** Room for a few batches: a look reads only what has come since the last one. */
    private static final int READ_BYTES = 64 << 10;

    private final StoreFiles files;
    private SegmentId segment;
    private LogEnd end;

    private LogEnd.Reader reader = new LogEnd.Reader(null);

    private LogTail(StoreFiles files, SegmentFile open) throws IOException {
        this.files = files;
        this.segment = open.id();
        try (FrameWalk frames = files.walk(open, _ -> {})) {
            reader.walk.read(frames);
            this.end = reader.endAt(frames.fileOffset());
        }
    }

    /**
     * Reads a bucket's last segment to its end.
     *
     * @param open one that is {@link SegmentFile.Kind#OPEN}, or was
     */
    public static LogTail of(StoreFiles files, SegmentFile open) throws IOException {
        return new LogTail(files, open);
    }

    /** Whether the log ended in this segment of the bucket at the last look. */
    public boolean isIn(SegmentId id) {
        return id.equals(segment);
    }

    /** Whether the log had not reached this segment of the bucket by then. */
    public boolean isBefore(SegmentId id) {
        return segment.segmentNumber() < id.segmentNumber();
    }

    /** End of the log at the last look. */
    public LogEnd end() {
        return end;
    }

    /** Looks once more and reads the new frames; returns whether there are any. */
    public boolean follow() throws IOException {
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
            isBehind = follow() && (hasSuccessor || !isIn(before));
        }
    }

    private boolean followIn(SegmentId id, long from) throws IOException {
        // Opened each time: one that could not be begun is deleted and made again.
        try (DeviceFile file = files.device().openForReading(id.dataFile())) {
            ByteBuffer bytes = ByteBuffer.allocate(Long.BYTES);
            file.read(bytes, from);
            if (bytes.getLong(0) == 0) {
                return false;
            }
        } catch (NoSuchFileException _) {
            return false;
        }
        LogEnd.Reader next = isIn(id) ? reader : new LogEnd.Reader(null);
        DeviceFile file = files.device().openForReading(id.dataFile());
        FrameSearch search =
                new FrameSearch(id, file.name(), new FileWindow(file, _ -> {}, READ_BYTES));
        try (FrameWalk frames = FrameWalk.ofNewest(search).from(from)) {
            while (frames.nextIfValid()) {
                next.walk.follow(frames.frame());
            }
            if (frames.fileOffset() == from) {
                return false;
            }
            segment = id;
            reader = next;
            end = next.endAt(frames.fileOffset());
            return true;
        }
    }
}
