package io.sierra.storage.deadline;

import io.sierra.storage.resources.HeapBudgetPlan.Share;
import java.time.InstantSource;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;

/**
 * A node's settings for deadlines.
 *
 * @param isEnabled false to store deadlines without firing them
 * @param memoryBytes heap for the tables of all partitions
 * @param clock decides when deadlines are due, and timestamps new events
 * @param monotonicMillis reveals jumps of {@code clock}
 */
public record DeadlineOptions(
        boolean isEnabled, long memoryBytes, InstantSource clock, LongSupplier monotonicMillis) {
    /** Uses the system's clocks and the deadlines' share of the heap. */
    public static final DeadlineOptions DEFAULT =
            new DeadlineOptions(
                    /* isEnabled= */ true,
                    Share.DEADLINES.limitBytes(),
                    InstantSource.system(),
                    () -> TimeUnit.NANOSECONDS.toMillis(System.nanoTime()));

    public DeadlineOptions withEnabled(boolean enabled) {
        return new DeadlineOptions(enabled, memoryBytes, clock, monotonicMillis);
    }

    /** Returns a copy with a clock that a test may move without causing a jump. */
    public DeadlineOptions withClock(InstantSource movable) {
        return new DeadlineOptions(isEnabled, memoryBytes, movable, movable::millis);
    }
}
