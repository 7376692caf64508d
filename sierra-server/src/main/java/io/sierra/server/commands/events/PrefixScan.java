package io.sierra.server.commands.events;

import io.sierra.cluster.subscription.EventFilter;
import io.sierra.server.commands.push.EventMatcher;
import io.sierra.storage.read.EventView;
import io.sierra.storage.read.EventVisitor;
import io.sierra.storage.read.internal.SelectiveVisitor;
import io.sierra.storage.selection.internal.IndexQuery;
import java.util.List;

/** Fills a page of EPSCAN with the events of some streams. */
final class PrefixScan implements SelectiveVisitor {
    private final EventFilter filter;
    private final EventVisitor page;
    private long eventsLeft;

    PrefixScan(List<byte[]> prefixes, long count, EventVisitor page) {
        this.filter = EventMatcher.of(List.of(), prefixes);
        this.eventsLeft = count;
        this.page = page;
    }

    @Override
    public IndexQuery query() {
        return filter.query();
    }

    @Override
    public boolean onSkipped(long first, long end) {
        return true;
    }

    @Override
    public boolean onEvent(EventView event) {
        boolean isFull = filter.matches(event) && !(page.onEvent(event) && --eventsLeft > 0);
        return !isFull;
    }
}
