package io.sierra.testing;

import java.util.stream.LongStream;

/**
 * The seeds of a randomized test. {@code -Dsierra.seed=N} replays one seed, and {@code
 * -Dsierra.seeds=N} sets the number of seeds.
 */
public final class Seeds {
    private Seeds() {}

    /** Returns {@code count} consecutive seeds, starting at {@code first}. */
    public static LongStream from(long first, int count) {
        Long replayed = Long.getLong("sierra.seed");
        return replayed == null
                ? LongStream.range(first, first + Long.getLong("sierra.seeds", count))
                : LongStream.of(replayed);
    }

    /** Returns the seeds of a {@link Scaled} test, whose number depends on the {@link Scale}. */
    public static LongStream from(long first, int reducedCount, int fullCount) {
        return from(first, Scale.choose(reducedCount, fullCount));
    }
}
