package io.sierra.consumers.groups.state;

/**
 * The options of a consumer group's event filter that only the {@code EFEED} command supports, in
 * addition to event names and stream prefixes.
 *
 * @param version a filter replaces any filter with a lower version
 * @param hasErasures true if the filter includes the tombstones of its streams
 */
public record FilterOptions(long version, boolean hasErasures) {
    public static final FilterOptions NONE = new FilterOptions(0, /* hasErasures= */ false);
}
