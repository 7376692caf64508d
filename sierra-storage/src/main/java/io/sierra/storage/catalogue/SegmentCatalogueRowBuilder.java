package io.sierra.storage.catalogue;

import io.sierra.storage.erase.TombstoneSet;
import io.sierra.storage.read.FrameCursor;
import io.sierra.storage.segment.CorruptSegmentException;
import io.sierra.storage.segment.FrameKind;
import io.sierra.storage.segment.FrameReader;
import io.sierra.storage.selection.SelectionIndexBuilder;
import java.io.IOException;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Scans a segment, or a part of one, and builds the stream catalogue's rows for its events. */
final class SegmentCatalogueRowBuilder {
    private static final Logger LOG = LoggerFactory.getLogger(SegmentCatalogueRowBuilder.class);

    private static final int CANCEL_CHECK_MASK = 0xFFF;

    private final int segment;
    private final BooleanSupplier cancelled;

    private final EventRowAggregator rows = new EventRowAggregator();
    private long maxEvents = Long.MAX_VALUE;
    private long events;
    private boolean isIncomplete;

    SegmentCatalogueRowBuilder(int segment, BooleanSupplier cancelled) {
        this.segment = segment;
        this.cancelled = cancelled;
    }

    /** Makes the scan stop after the frame that reaches a number of events. */
    void limitTo(long eventCount) {
        maxEvents = eventCount;
    }

    /** Returns true if the limit has left frames unread. */
    boolean isIncomplete() {
        return isIncomplete;
    }

    /**
     * Builds the rows of the committed frames at the given ascending locations. Corrupt frames are
     * skipped: their events are unreadable until a repair, which also rebuilds the catalogue.
     */
    EventRowAggregator read(long[] locations, FrameCursor cursor, SelectionIndexBuilder selections)
            throws IOException {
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
                    selections.add(frame);
                });
        rows.addSegment(segment);
        return rows;
    }

    /** Builds the rows of only those events that the tombstones are about to expire. */
    EventRowAggregator readExpiring(long[] locations, FrameCursor cursor, TombstoneSet tombstones)
            throws IOException {
        forEachFrame(
                locations,
                cursor,
                frame -> {
                    while (frame.nextEvent()) {
                        if (!frame.isExpired() && tombstones.isExpired(frame)) {
                            rows.add(cursor);
                            rows.addExpired(
                                    segment, frame.partitionId(), 1, frame.partitionSequence() + 1);
                        }
                    }
                });
        return rows;
    }

    /** Returns the number of events already removed from the given frames. */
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

    void forEachFrame(long[] locations, FrameCursor cursor, Consumer<FrameReader> visitor)
            throws IOException {
        cursor.setSequential(true, /* isBackwards= */ false);
        for (int i = 0; i < locations.length; i++) {
            if (events >= maxEvents) {
                isIncomplete = true;
                return;
            }
            if ((i & CANCEL_CHECK_MASK) == 0 && cancelled.getAsBoolean()) {
                throw new IOException("building the stream list was canceled");
            }
            try {
                FrameReader frame = cursor.moveToUnlessCompacted(locations[i]);
                if (frame == null) continue;
                frame.rewindEvents();
                visitor.accept(frame);
                events += frame.kind().hasEvents() ? frame.eventCount() : 0;
            } catch (CorruptSegmentException e) {
                LOG.warn("a corrupt frame is excluded from the stream list: {}", e.getMessage());
            }
        }
    }
}
