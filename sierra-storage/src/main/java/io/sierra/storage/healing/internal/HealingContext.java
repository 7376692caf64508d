package io.sierra.storage.healing.internal;

import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.LongSupplier;

/**
 * What the healers of a store's buckets share.
 *
 * @param monotonicMillis the clock for retries
 * @param onCorruption receives the description of each confirmed corruption
 */
public record HealingContext(
        HealingOptions options,
        Donors donors,
        LongSupplier monotonicMillis,
        Consumer<String> onCorruption,
        BooleanSupplier isCancelled) {
    long now() {
        return monotonicMillis.getAsLong();
    }
}
