package io.sierra.testing;

import java.util.stream.LongStream;

/**
 * The seeds of a randomized test. {@code -Dsierra.seed=N} replays one seed, and {@code
 * -Dsierra.seeds=N} sets the number of seeds.
 */
public final class RandomTestSeeds {
    private RandomTestSeeds() {}

    /** Returns {@code count} consecutive seeds, starting at {@code first}. */
    public static LongStream from(long first, int count) {
        Long replayed = Long.getLong("sierra.seed");
        return replayed == null
                ? LongStream.range(first, first + Long.getLong("sierra.seeds", count))
                : LongStream.of(replayed);
    }

    /** Returns the seeds of a {@link ScaledTest}, whose number depends on the {@link TestScale}. */
    public static LongStream from(long first, int reducedCount, int fullCount) {
        return from(first, TestScale.choose(reducedCount, fullCount));
    }

    /** Returns the seeds of a {@link ScaledTest} that runs further seeds in {@code dev/soak}. */
    public static LongStream from(
            long first, int reducedCount, int fullCount, int exhaustiveCount) {
        return from(first, TestScale.choose(reducedCount, fullCount, exhaustiveCount));
    }
}
