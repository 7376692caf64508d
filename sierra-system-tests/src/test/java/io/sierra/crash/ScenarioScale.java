package io.sierra.crash;

import io.sierra.testing.TestScale;

/**
 * The size of a scenario. The system tier runs a sample, with less data and a lighter load. {@code
 * dev/crash-test} and exhaustive JUnit runs use the full size.
 */
final class ScenarioScale {
    /** System property for JUnit runs: disables the optimizing compiler, and shortens scenarios. */
    static final String SHORT_RUN = "sierra.shortRun";

    private ScenarioScale() {}

    static boolean isSample() {
        return Boolean.getBoolean(SHORT_RUN) && !TestScale.isExhaustive();
    }

    static int choose(int sample, int full) {
        return isSample() ? sample : full;
    }
}
