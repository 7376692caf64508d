package io.sierra.server.access;

import io.sierra.storage.read.EventView;
import io.sierra.storage.read.EventVisitor;
import io.sierra.storage.read.ScanRange;
import io.sierra.storage.read.TextSearch;

/**
 * Searches one page of a partition, in the events that a user may see. Hidden events are never
 * searched: where the page ends, or how long it takes, would tell what they contain.
 */
final class AuthorizedSearch implements EventVisitor {
    private final StreamNameBuffer name = new StreamNameBuffer();
    private final User user;
    private final TextSearch search;
    private final EventVisitor visitor;
    private long missing;
    private long unseen = ScanRange.MAX_LOOKED_AT;

    /** A search that passes on so many events with the text at most. */
    AuthorizedSearch(User user, String text, long count, EventVisitor visitor) {
        this.user = user;
        this.search = new TextSearch(text);
        this.missing = count;
        this.visitor = visitor;
    }

    @Override
    public boolean onEvent(EventView event) {
        boolean isSeen = name.isSeenBy(user, event);
        unseen -= isSeen ? TextSearch.costOf(event) : 1;
        if (isSeen && search.isIn(event) && (!visitor.onEvent(event) || --missing == 0)) {
            return false;
        }
        return unseen > 0;
    }
}
