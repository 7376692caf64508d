package io.sierra.storage.check;

import io.sierra.storage.index.EventSink;
import io.sierra.storage.log.LogWalk;
import io.sierra.storage.log.UnconfirmedEntry;
import io.sierra.storage.segment.Checkpoint.Position;
import io.sierra.storage.segment.DamagedRange;
import io.sierra.storage.segment.FrameReader;
import io.sierra.storage.segment.SegmentHeader;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * End of a segment's log, and of each partition's log in it.
 *
 * @param fileOffset exclusive end of the valid frames
 * @param positions of partitions that have been written to, by ascending id
 * @param damages that were met on the way there
 */
public record LogEnd(long fileOffset, Collection<Position> positions, List<Damage> damages) {

    /** The end of a log that is known without reading it. */
    public static LogEnd of(long fileOffset, Collection<Position> positions) {
        return new LogEnd(fileOffset, positions, List.of());
    }

    /** Reads a segment from its first to its last valid frame, and closes the scan. */
    public static LogEnd scan(FrameScan scan) throws IOException {
        return scan(scan, null);
    }

    /**
     * The same.
     *
     * @param events takes all that are in the logs
     */
    public static LogEnd scan(FrameScan scan, @Nullable EventSink events) throws IOException {
        Reader reader = new Reader(events);
        try (scan) {
            reader.walk.read(scan.frames);
        }
        reader.walk.endSegment(null);
        return reader.endAt(scan.fileOffset());
    }

    /** Follows whichever partitions a segment has. */
    static final class Reader implements LogWalk.Listener {
        final LogWalk walk = new LogWalk(List.of(), this);
        private final @Nullable EventSink events;
        private final List<Damage> damages = new ArrayList<>();

        Reader(@Nullable EventSink events) {
            this.events = events;
        }

        LogEnd endAt(long fileOffset) {
            return new LogEnd(
                    Math.max(fileOffset, SegmentHeader.LENGTH_BYTES),
                    walk.positions(),
                    List.copyOf(damages));
        }

        @Override
        public boolean needsEvents() {
            return events != null;
        }

        @Override
        public void onFrame(FrameReader frame) {
            walk.followAllIn(frame);
        }

        @Override
        public void onDamage(DamagedRange damage) {
            damages.add(Damage.of(damage));
        }

        @Override
        public void onConfirmed(int partitionId, UnconfirmedEntry entry) {
            try {
                if (events != null) {
                    entry.addTo(events, partitionId);
                }
            } catch (IllegalArgumentException _) {
                return; // it does not fit after a damaged place; a start leaves it out too
            }
        }
    }
}
