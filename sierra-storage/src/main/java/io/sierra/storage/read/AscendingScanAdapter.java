package io.sierra.storage.read;

import io.sierra.protocol.event.EventSelection;
import java.util.function.ToLongFunction;

/** Tracks the position of a scan, for readers that do not implement {@link ScanRange} scans. */
final class AscendingScanAdapter implements EventVisitor {
    private final ToLongFunction<EventView> position;
    private final EventVisitor visitor;
    private long next;

    AscendingScanAdapter(
            ScanRange range, ToLongFunction<EventView> position, EventVisitor visitor) {
        if (range.isBackwards() || !range.selection().equals(EventSelection.ALL)) {
            throw new UnsupportedOperationException(
                    "this reader supports only ascending scans without a selection");
        }
        this.position = position;
        this.visitor = visitor;
        this.next = range.first();
    }

    @Override
    public boolean onEvent(EventView event) {
        next = position.applyAsLong(event) + 1;
        return visitor.onEvent(event);
    }

    /** Returns the version or sequence after the last visited event. */
    long next() {
        return next;
    }
}
