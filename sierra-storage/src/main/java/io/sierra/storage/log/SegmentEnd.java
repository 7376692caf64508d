package io.sierra.storage.log;

import io.sierra.storage.io.Device;
import io.sierra.storage.segment.CorruptSegmentException;
import io.sierra.storage.segment.FrameWalk;
import io.sierra.storage.segment.RecoveryBookmark;
import io.sierra.storage.segment.SegmentCheckpoint.Position;
import io.sierra.storage.segment.SegmentHeader;
import io.sierra.storage.segment.SegmentId;
import io.sierra.storage.segment.ValidFrameFinder;
import java.io.IOException;
import java.nio.file.NoSuchFileException;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/**
 * The end of a sealed segment, as recorded in later segments.
 *
 * <p>The next segment's header holds the end offset, and its checkpoint holds each partition's last
 * entry. Either may be corrupt. Without the checkpoint, frames are scanned for each partition's
 * next entry, which has the index and digest of its predecessor, or for a later checkpoint.
 */
public final class SegmentEnd {
    private final Map<Integer, Position> positions = new HashMap<>();
    private final long dataEnd;

    /** True once a checkpoint was read, so that a partition without a position has no entry. */
    private boolean isComplete;

    private SegmentEnd(long dataEnd) {
        this.dataEnd = dataEnd;
    }

    /** Reads the end of a segment; null if the next segment has no file. */
    public static @Nullable SegmentEnd of(Device device, SegmentId segment, UUID storeId)
            throws IOException {
        SegmentId next = segment.next();
        if (!device.exists(next.dataFile())) {
            return null;
        }
        SegmentEnd end = new SegmentEnd(readDataEndOffset(device, segment, storeId));
        for (; !end.isComplete && device.exists(next.dataFile()); next = next.next()) {
            end.read(new ValidFrameFinder(next, device.openForReading(next.dataFile())));
        }
        return end;
    }

    /** Returns the end of the segment part that the bookmark closes. */
    public static SegmentEnd at(RecoveryBookmark bookmark) {
        SegmentEnd end = new SegmentEnd(bookmark.fileOffset());
        end.complete(bookmark.positions());
        return end;
    }

    /** Returns the end offset of a segment's frames, or {@link FrameWalk#UNKNOWN_END}. */
    public static long readDataEndOffset(Device device, SegmentId segment, UUID storeId)
            throws IOException {
        try {
            return SegmentHeader.read(device, segment.next(), storeId).previousDataEnd();
        } catch (CorruptSegmentException | NoSuchFileException _) {
            return FrameWalk.UNKNOWN_END;
        }
    }

    private void read(ValidFrameFinder later) throws IOException {
        try (FrameWalk frames = FrameWalk.upTo(later, FrameWalk.UNKNOWN_END)) {
            List<Position> checkpoint = later.checkpoint();
            if (checkpoint != null) {
                complete(checkpoint);
            }
            while (!isComplete && frames.nextValid()) {
                if (frames.frame().kind().isLogEntry()) {
                    positions.putIfAbsent(
                            frames.frame().partitionId(), Position.before(frames.frame()));
                }
            }
        }
    }

    private void complete(List<Position> checkpoint) {
        checkpoint.forEach(position -> positions.putIfAbsent(position.partitionId(), position));
        isComplete = true;
    }

    public boolean hasDataEndOffset() {
        return dataEnd != FrameWalk.UNKNOWN_END;
    }

    /** Exclusive end of the segment's frames, see {@link #readDataEndOffset}. */
    public long dataEndOffset() {
        return dataEnd;
    }

    /** Returns the partition's committed position at the segment's end, or null if unknown. */
    public @Nullable Position positionOf(int partitionId) {
        return positions.getOrDefault(partitionId, isComplete ? Position.empty(partitionId) : null);
    }
}
