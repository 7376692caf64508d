package io.sierra.storage.read.internal;

import io.sierra.storage.read.EventVisitor;
import io.sierra.storage.selection.internal.IndexQuery;
import org.jspecify.annotations.Nullable;

/**
 * A visitor that lets a partition scan skip events. Skipping is optional, so a reader or an older
 * node that knows only {@link EventVisitor} passes all events.
 */
public interface SelectiveVisitor extends EventVisitor {
    /** Returns the events that the scan must not skip. */
    IndexQuery query();

    /**
     * Receives the first skipped sequence and the next sequence, in scan direction; returns true to
     * continue the scan.
     */
    boolean onSkipped(long first, long end);

    /** Returns the budget for the scan's next step, or null if the scan must not pause. */
    default @Nullable SkipBudget skipBudget() {
        return null;
    }

    static @Nullable SkipBudget skipBudgetOf(EventVisitor visitor) {
        return visitor instanceof SelectiveVisitor selective ? selective.skipBudget() : null;
    }

    static IndexQuery queryOf(EventVisitor visitor) {
        return visitor instanceof SelectiveVisitor selective ? selective.query() : IndexQuery.ALL;
    }
}
