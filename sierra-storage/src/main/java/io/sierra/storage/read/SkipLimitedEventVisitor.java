package io.sierra.storage.read;

import io.sierra.storage.selection.IndexQuery;

/**
 * Wraps an event visitor with a {@link ScanSkipBudget}, so that a partition scan returns early
 * instead of skipping expired events for an unbounded time.
 */
public final class SkipLimitedEventVisitor implements FilteringEventVisitor {
    private final EventVisitor visitor;
    private final ScanSkipBudget budget;
    private boolean wantsMore = true;

    public SkipLimitedEventVisitor(EventVisitor visitor, ScanSkipBudget budget) {
        this.visitor = visitor;
        this.budget = budget;
    }

    /** Returns false if the visitor has ended the scan. */
    public boolean wantsMore() {
        return wantsMore;
    }

    @Override
    public ScanSkipBudget skipBudget() {
        return budget;
    }

    @Override
    public IndexQuery query() {
        return FilteringEventVisitor.queryOf(visitor);
    }

    @Override
    public boolean onSkipped(long first, long end) {
        wantsMore =
                !(visitor instanceof FilteringEventVisitor selective)
                        || selective.onSkipped(first, end);
        return wantsMore;
    }

    @Override
    public boolean onEvent(EventView event) {
        wantsMore = visitor.onEvent(event);
        return wantsMore;
    }
}
