package io.sierra.storage.check;

import io.sierra.storage.index.IndexInputSink;
import io.sierra.storage.log.LogWalk;
import io.sierra.storage.log.UncommittedEntry;
import io.sierra.storage.segment.CorruptRange;
import io.sierra.storage.segment.FrameReader;
import io.sierra.storage.segment.FrameWalk;
import io.sierra.storage.segment.SegmentCheckpoint.Position;
import io.sierra.storage.segment.SegmentHeader;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The end of a segment's log, and the position of each partition at that point.
 *
 * @param fileOffset exclusive end of the valid frames
 * @param positions the positions of the non-empty partitions, by ascending id
 * @param corruptions the corrupt ranges found while scanning to the end
 */
public record LogEnd(
        long fileOffset, Collection<Position> positions, List<CorruptRange> corruptions) {

    /** Creates an end that is known without reading the segment. */
    public static LogEnd of(long fileOffset, Collection<Position> positions) {
        return new LogEnd(fileOffset, positions, List.of());
    }

    /** Reads a segment from its first to its last valid frame, and closes the walk. */
    public static LogEnd scan(FrameWalk frames) throws IOException {
        return scan(frames, null);
    }

    /** Like {@link #scan(FrameWalk)}, and passes the events in the logs to {@code events}. */
    public static LogEnd scan(FrameWalk frames, @Nullable IndexInputSink events)
            throws IOException {
        PositionTracker reader = new PositionTracker(events);
        try (frames) {
            reader.walk.replayAll(frames);
        }
        reader.walk.endSegment(null);
        return reader.endAt(frames.fileOffset());
    }

    /** Tracks the log position of every partition that occurs in a segment. */
    static final class PositionTracker implements LogWalk.Listener {
        final LogWalk walk = new LogWalk(List.of(), this);
        private final @Nullable IndexInputSink events;
        private final List<CorruptRange> corruptions = new ArrayList<>();

        PositionTracker(@Nullable IndexInputSink events) {
            this.events = events;
        }

        LogEnd endAt(long fileOffset) {
            return new LogEnd(
                    Math.max(fileOffset, SegmentHeader.LENGTH_BYTES),
                    walk.positions(),
                    List.copyOf(corruptions));
        }

        @Override
        public boolean needsEvents() {
            return events != null;
        }

        @Override
        public void onFrame(FrameReader frame) {
            walk.trackPartitionsIn(frame);
        }

        @Override
        public void onCorruption(CorruptRange corruption) {
            corruptions.add(corruption);
        }

        @Override
        public void onCommitted(int partitionId, UncommittedEntry entry) {
            try {
                if (events != null) {
                    entry.addTo(events, partitionId);
                }
            } catch (IllegalArgumentException _) {
                return; // the entry does not fit after corruption; startup skips it too
            }
        }
    }
}
