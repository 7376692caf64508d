package io.sierra.testing;

import java.util.stream.IntStream;

/**
 * The size at which tests run: reduced in {@code ./mvnw verify}, full in the system tier, and
 * exhaustive in {@code dev/soak}. An exhaustive run also counts as full.
 */
public final class TestScale {
    private TestScale() {}

    /** Returns true if the tests run at full size. */
    public static boolean isFull() {
        return Boolean.getBoolean("sierra.fullScale");
    }

    /** Returns true if even the slowest tests run all their cases. */
    public static boolean isExhaustive() {
        return Boolean.getBoolean("sierra.exhaustive");
    }

    /** Returns the size of a slow system test: {@code sample}, except in {@code dev/soak}. */
    public static <T> T sampled(T sample, T exhaustive) {
        return isExhaustive() ? exhaustive : sample;
    }

    /** Returns the value for the current scale. */
    public static <T> T choose(T reduced, T full) {
        return isFull() ? full : reduced;
    }

    /**
     * Chooses the size of a test whose exhaustive form is too slow for the system tier, and runs in
     * {@code dev/soak}.
     */
    public static <T> T choose(T reduced, T full, T exhaustive) {
        return sampled(choose(reduced, full), exhaustive);
    }

    /**
     * Returns the cases that a sweep runs: all of them in an exhaustive run, otherwise one in
     * {@code stride}, and always the first and the last.
     */
    public static int[] sample(int[] cases, int stride) {
        return IntStream.range(0, cases.length)
                .filter(i -> isExhaustive() || i % stride == 0 || i == cases.length - 1)
                .map(i -> cases[i])
                .toArray();
    }
}
