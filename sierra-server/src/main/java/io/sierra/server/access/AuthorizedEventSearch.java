package io.sierra.server.access;

import io.sierra.storage.read.EventView;
import io.sierra.storage.read.EventVisitor;
import io.sierra.storage.read.ScanRange;
import io.sierra.storage.read.TextSearch;

/**
 * Searches one page of a partition for a text, but only in the events that a user may read.
 * Searching the other events would reveal their contents through the page's end or the search time.
 */
final class AuthorizedEventSearch implements EventVisitor {
    private final EventVisibilityChecker name = new EventVisibilityChecker();
    private final User user;
    private final TextSearch search;
    private final EventVisitor visitor;
    private long remaining;
    private long scanBudget = ScanRange.MAX_LOOKED_AT;

    /** Creates a search that passes at most {@code count} matching events to the visitor. */
    AuthorizedEventSearch(User user, String text, long count, EventVisitor visitor) {
        this.user = user;
        this.search = new TextSearch(text);
        this.remaining = count;
        this.visitor = visitor;
    }

    @Override
    public boolean onEvent(EventView event) {
        boolean isVisible = name.isVisibleTo(user, event);
        scanBudget -= isVisible ? TextSearch.costOf(event) : 1;
        if (isVisible && search.matches(event) && (!visitor.onEvent(event) || --remaining == 0)) {
            return false;
        }
        return scanBudget > 0;
    }
}
