package io.sierra.consumers.subscription;

import io.sierra.storage.read.EventView;
import io.sierra.storage.selection.IndexQuery;

/** Selects the events that a subscription delivers. Called by one thread at a time. */
@FunctionalInterface
public interface EventFilter {
    EventFilter ALL = _ -> true;

    boolean matches(EventView event);

    /** Returns a superset of the matching events that the selection index can find. */
    default IndexQuery query() {
        return IndexQuery.ALL;
    }

    /** Returns this filter with a query, which must select all events that match. */
    default EventFilter withQuery(IndexQuery query) {
        return query.equals(query())
                ? this
                : new EventFilter() {
                    @Override
                    public boolean matches(EventView event) {
                        return EventFilter.this.matches(event);
                    }

                    @Override
                    public IndexQuery query() {
                        return query;
                    }
                };
    }

    /** Returns a narrower filter, which keeps the query of this filter. */
    default EventFilter and(EventFilter other) {
        EventFilter both = event -> matches(event) && other.matches(event);
        return both.withQuery(query());
    }
}
