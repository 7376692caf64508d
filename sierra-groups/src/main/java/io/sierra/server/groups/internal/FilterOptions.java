package io.sierra.server.groups.internal;

/**
 * The parts of a filter that only {@code EFEED} has.
 *
 * @param version a filter replaces any filter with a lower version
 * @param hasErasures true if the filter includes the tombstones of its streams
 */
public record FilterOptions(long version, boolean hasErasures) {
    public static final FilterOptions NONE = new FilterOptions(0, /* hasErasures= */ false);
}
