package io.sierra.consumers.subscription;

import io.sierra.protocol.event.EventSelection;
import io.sierra.storage.read.EventView;
import io.sierra.storage.read.EventVisitor;
import io.sierra.storage.read.ScanRange;
import java.io.IOException;
import java.util.List;
import java.util.function.ToLongFunction;

/**
 * Finds the first event at or after a given time, at which a read is to start. Works in steps, each
 * of which scans one page of events.
 */
final class EventTimestampSearch {
    private final ToLongFunction<EventView> position;
    private ScanRange rest;
    private long found = ScanRange.NO_MORE;

    /** Reads the first event of a range. */
    interface Scan {
        long visit(ScanRange range, EventVisitor visitor) throws IOException;
    }

    /** Creates a search; {@code position} extracts an event's version or sequence. */
    EventTimestampSearch(long fromMillis, ToLongFunction<EventView> position) {
        EventSelection selection = new EventSelection(fromMillis, Long.MAX_VALUE, List.of());
        this.position = position;
        this.rest = new ScanRange(0, Long.MAX_VALUE, /* isBackwards= */ false, selection);
    }

    /** Performs one step; returns true if the search has ended. */
    boolean step(Scan scan) throws IOException {
        long next = scan.visit(rest, this::onEvent);
        if (found == ScanRange.NO_MORE && next != ScanRange.NO_MORE) {
            rest = rest.from(next);
            return false;
        }
        return true;
    }

    private boolean onEvent(EventView event) {
        found = position.applyAsLong(event);
        return false;
    }

    /** Returns the position of the event found, or {@link ScanRange#NO_MORE} if there is none. */
    long found() {
        return found;
    }
}
