package io.sierra.storage.healing;

import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.LongSupplier;

/**
 * The settings and services that all buckets of a store share for healing, the repair of corrupt
 * segments from other replicas.
 *
 * @param monotonicMillis the clock for retries
 * @param onCorruption receives the description of each confirmed corruption
 */
public record HealingContext(
        HealingOptions options,
        HealingDonors donors,
        LongSupplier monotonicMillis,
        Consumer<String> onCorruption,
        BooleanSupplier isCancelled) {
    long now() {
        return monotonicMillis.getAsLong();
    }
}
