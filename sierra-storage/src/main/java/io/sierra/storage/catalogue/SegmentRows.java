package io.sierra.storage.catalogue;

import io.sierra.storage.read.FrameCursor;
import io.sierra.storage.segment.CorruptSegmentException;
import io.sierra.storage.segment.FrameReader;
import java.io.IOException;
import java.util.function.BooleanSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Makes the rows of a segment, or of a part of it, from its frames. */
final class SegmentRows {
    private static final Logger LOG = LoggerFactory.getLogger(SegmentRows.class);

    private static final int CANCEL_CHECK_MASK = 0xFFF;

    private final int segment;
    private final BooleanSupplier cancelled;

    private final EventRows rows = new EventRows();

    /**
     * No rows yet.
     *
     * @param cancelled asked now and then
     */
    SegmentRows(int segment, BooleanSupplier cancelled) {
        this.segment = segment;
        this.cancelled = cancelled;
    }

    /**
     * Reads frames of the segment, and shows the rows. Damaged frames are left out: their events
     * cannot be read until a repair, which has the rows made again.
     *
     * @param locations of the frames with confirmed events, ascending
     */
    RowCursor read(long[] locations, FrameCursor cursor) throws IOException {
        for (int i = 0; i < locations.length; i++) {
            if ((i & CANCEL_CHECK_MASK) == 0 && cancelled.getAsBoolean()) {
                throw new IOException("the catalogue is not needed any more");
            }
            try {
                FrameReader frame = cursor.moveToUnlessGone(locations[i]);
                if (frame == null) continue;
                frame.rewindEvents();
                while (frame.nextEvent()) {
                    if (!frame.isExpired()) rows.add(cursor);
                }
            } catch (CorruptSegmentException e) {
                LOG.warn("left out of the list of streams: {}", e.getMessage());
            }
        }
        rows.addSegment(segment);
        return rows.cursor();
    }
}
