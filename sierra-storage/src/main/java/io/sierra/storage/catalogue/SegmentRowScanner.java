package io.sierra.storage.catalogue;

import io.sierra.storage.erase.Erasures;
import io.sierra.storage.read.FrameCursor;
import io.sierra.storage.segment.CorruptSegmentException;
import io.sierra.storage.segment.FrameKind;
import io.sierra.storage.segment.FrameReader;
import java.io.IOException;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Makes the rows of a segment, or of a part of it, from its frames. */
final class SegmentRowScanner {
    private static final Logger LOG = LoggerFactory.getLogger(SegmentRowScanner.class);

    private static final int CANCEL_CHECK_MASK = 0xFFF;

    private final int segment;
    private final BooleanSupplier cancelled;

    private final EventRowAggregator rows = new EventRowAggregator();

    /**
     * No rows yet.
     *
     * @param cancelled asked now and then
     */
    SegmentRowScanner(int segment, BooleanSupplier cancelled) {
        this.segment = segment;
        this.cancelled = cancelled;
    }

    /**
     * Reads frames of the segment, and returns the rows. Damaged frames are left out: their events
     * cannot be read until a repair, which has the rows made again.
     *
     * @param locations of the frames with confirmed events, ascending
     */
    EventRowAggregator read(long[] locations, FrameCursor cursor) throws IOException {
        forEachFrame(
                locations,
                cursor,
                frame -> {
                    int partitionId = frame.partitionId();
                    if (frame.kind() == FrameKind.GONE) {
                        rows.addExpired(
                                segment,
                                partitionId,
                                frame.endSequence() - frame.firstSequence(),
                                frame.endSequence());
                    }
                    while (frame.nextEvent()) {
                        if (frame.isExpired())
                            rows.addExpired(segment, partitionId, 1, frame.partitionSequence() + 1);
                        else rows.add(cursor);
                    }
                });
        rows.addSegment(segment);
        return rows;
    }

    /** Does the same for the events that these orders are about to take away. */
    EventRowAggregator readExpiring(long[] locations, FrameCursor cursor, Erasures orders)
            throws IOException {
        forEachFrame(
                locations,
                cursor,
                frame -> {
                    while (frame.nextEvent()) {
                        if (!frame.isExpired() && orders.expire(frame)) {
                            rows.add(cursor);
                            rows.addExpired(
                                    segment, frame.partitionId(), 1, frame.partitionSequence() + 1);
                        }
                    }
                });
        return rows;
    }

    /** Number of the expired events in these frames. */
    long countExpired(long[] locations, FrameCursor cursor) throws IOException {
        long[] count = {0};
        forEachFrame(
                locations,
                cursor,
                frame -> {
                    if (frame.kind() == FrameKind.GONE)
                        count[0] += frame.endSequence() - frame.firstSequence();
                    while (frame.kind() == FrameKind.ERASED && frame.nextEvent()) {
                        if (frame.isExpired()) count[0]++;
                    }
                });
        return count[0];
    }

    private void forEachFrame(long[] locations, FrameCursor cursor, Consumer<FrameReader> visitor)
            throws IOException {
        for (int i = 0; i < locations.length; i++) {
            if ((i & CANCEL_CHECK_MASK) == 0 && cancelled.getAsBoolean()) {
                throw new IOException("building the stream list was canceled");
            }
            try {
                FrameReader frame = cursor.moveToUnlessGone(locations[i]);
                if (frame == null) continue;
                frame.rewindEvents();
                visitor.accept(frame);
            } catch (CorruptSegmentException e) {
                LOG.warn("a corrupt frame is excluded from the stream list: {}", e.getMessage());
            }
        }
    }
}
