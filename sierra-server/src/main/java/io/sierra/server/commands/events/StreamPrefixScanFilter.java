package io.sierra.server.commands.events;

import io.sierra.consumers.subscription.EventFilter;
import io.sierra.consumers.subscription.EventFilterFactory;
import io.sierra.storage.read.EventView;
import io.sierra.storage.read.EventVisitor;
import io.sierra.storage.selection.IndexQuery;
import java.util.List;

/**
 * Filters a partition scan ({@code EPSCAN}) by stream id prefix, and passes the matching events to
 * the reply until it is full.
 */
final class StreamPrefixScanFilter implements EventVisitor {
    private final EventFilter filter;
    private final EventVisitor page;
    private long eventsLeft;

    StreamPrefixScanFilter(List<byte[]> prefixes, long count, EventVisitor page) {
        this.filter = EventFilterFactory.of(List.of(), prefixes);
        this.eventsLeft = count;
        this.page = page;
    }

    /** Returns the events that the scan must not skip. */
    IndexQuery query() {
        return filter.query();
    }

    @Override
    public boolean onEvent(EventView event) {
        boolean isFull = filter.matches(event) && !(page.onEvent(event) && --eventsLeft > 0);
        return !isFull;
    }
}
