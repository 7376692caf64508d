package io.sierra.storage.read;

import io.sierra.storage.selection.IndexQuery;
import org.jspecify.annotations.Nullable;

/**
 * An event visitor that declares which events it needs, so that a partition scan can skip the
 * others. Skipping is optional, so the visitor may still receive all events.
 */
public interface FilteringEventVisitor extends EventVisitor {
    /** Returns the events that the scan must not skip. */
    IndexQuery query();

    /**
     * Receives the first skipped sequence and the next sequence, in scan direction; returns true to
     * continue the scan.
     */
    boolean onSkipped(long first, long end);

    /** Returns the budget for the scan's next step, or null if the scan must not pause. */
    default @Nullable ScanSkipBudget skipBudget() {
        return null;
    }

    static @Nullable ScanSkipBudget skipBudgetOf(EventVisitor visitor) {
        return visitor instanceof FilteringEventVisitor selective ? selective.skipBudget() : null;
    }

    static IndexQuery queryOf(EventVisitor visitor) {
        return visitor instanceof FilteringEventVisitor selective
                ? selective.query()
                : IndexQuery.ALL;
    }
}
