package io.sierra.cluster.subscription;

import io.sierra.storage.read.EventView;

/** Selects the events that a subscription delivers. Called by one thread at a time. */
@FunctionalInterface
public interface EventFilter {
    EventFilter ALL = _ -> true;

    boolean matches(EventView event);
}
