package io.sierra.year;

import io.sierra.client.Recorded;
import java.util.Set;

/**
 * What a consumer of the carts knows.
 *
 * @param lines the events that are neither deleted nor erased
 * @param soldItems the items that were in a cart at its checkout, since the last rebuild
 */
record CartTotals(Set<Line> lines, long soldItems) {
    record Line(String cart, long version, String name) {
        static Line of(Recorded<CartEvent> stored) {
            String name = stored.event().getClass().getSimpleName();
            return new Line(stored.stream(), stored.version(), name);
        }
    }
}
