package io.sierra.testing;

import java.util.stream.IntStream;

/** The size at which scaled tests run: full in the system tier, reduced in the others. */
public final class TestScale {
    private TestScale() {}

    /** Returns true if the tests run at full size. */
    public static boolean isFull() {
        return Boolean.getBoolean("sierra.fullScale");
    }

    /** Returns the value for the current scale. */
    public static <T> T choose(T reduced, T full) {
        return isFull() ? full : reduced;
    }

    /**
     * Chooses the size of a test whose exhaustive form is too slow for the system tier, and runs in
     * {@code bin/soak}.
     */
    public static <T> T choose(T reduced, T full, T exhaustive) {
        return Boolean.getBoolean("sierra.exhaustive") ? exhaustive : choose(reduced, full);
    }

    /**
     * Returns the cases that an exhaustive test runs: all of them at full scale, otherwise one in
     * {@code stride}, and always the first and the last.
     */
    public static int[] sample(int[] cases, int stride) {
        return IntStream.range(0, cases.length)
                .filter(i -> isFull() || i % stride == 0 || i == cases.length - 1)
                .map(i -> cases[i])
                .toArray();
    }
}
