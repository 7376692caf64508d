package io.sierra.storage.read.internal;

import io.sierra.storage.read.EventView;
import io.sierra.storage.read.EventVisitor;
import io.sierra.storage.selection.internal.IndexQuery;

/** Gives another visitor a {@link SkipBudget}, so that its partition scan may pause. */
public final class PausingVisitor implements SelectiveVisitor {
    private final EventVisitor visitor;
    private final SkipBudget budget;
    private boolean wantsMore = true;

    public PausingVisitor(EventVisitor visitor, SkipBudget budget) {
        this.visitor = visitor;
        this.budget = budget;
    }

    /** Returns false if the visitor has ended the scan. */
    public boolean wantsMore() {
        return wantsMore;
    }

    @Override
    public SkipBudget skipBudget() {
        return budget;
    }

    @Override
    public IndexQuery query() {
        return SelectiveVisitor.queryOf(visitor);
    }

    @Override
    public boolean onSkipped(long first, long end) {
        wantsMore =
                !(visitor instanceof SelectiveVisitor selective) || selective.onSkipped(first, end);
        return wantsMore;
    }

    @Override
    public boolean onEvent(EventView event) {
        wantsMore = visitor.onEvent(event);
        return wantsMore;
    }
}
