package io.sierra.storage;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/**
 * Lives of a store, each with random appends, faults and several ends of the process or of the
 * power. Acknowledged appends survive; others survive as a whole or not at all. {@code
 * bin/simulate} runs as many more as one has time for.
 */
final class SimulationTest {
    private static final int SEEDS = 2_000;
    private static final int SEEDS_WITH_EXPIRY = 100;

    /** Property that repeats a seed: {@code -Dsierra.seed=N} runs no other. */
    private static final String SEED = "sierra.seed";

    @Test
    @Timeout(value = 10, unit = TimeUnit.MINUTES)
    void acknowledgedTransactionsSurviveWhateverHappensToTheDisk() {
        Long only = Long.getLong(SEED);
        SimulationRun run =
                new SimulationRun(
                        (seed, trace) -> new StoreSimulation(seed, trace).run(),
                        only == null ? 0 : only,
                        only == null ? SEEDS : only + 1);
        run.run(Runtime.getRuntime().availableProcessors(), () -> false, _ -> {});
        assertThat(run.failures())
                .withFailMessage(() -> Simulate.describe("", run.failures()))
                .isEmpty();
    }

    @Test
    @Timeout(value = 5, unit = TimeUnit.MINUTES)
    void expiryTakesWhatOrdersName_andNothingElse() {
        SimulationRun run =
                new SimulationRun(
                        (seed, trace) -> new StoreSimulation(seed, trace).withExpiry().run(),
                        0,
                        SEEDS_WITH_EXPIRY);

        run.run(Runtime.getRuntime().availableProcessors(), () -> false, _ -> {});

        assertThat(run.failures())
                .withFailMessage(() -> Simulate.describe(Simulate.EXPIRY, run.failures()))
                .isEmpty();
    }

    @Test
    void sameSeed_sameLife() throws Exception {
        for (long seed = 0; seed < 20; seed++) {
            assertThat(trace(seed)).isEqualTo(trace(seed));
        }
    }

    private static List<String> trace(long seed) throws Exception {
        List<String> steps = new ArrayList<>();
        // Each store has an id of its own, and its checksums depend on that.
        SimulationTrace trace =
                SimulationTrace.to(
                        step -> steps.add(step.replaceAll("(be|is) [0-9a-f]+\\b", "$1 *")));
        new StoreSimulation(seed, trace).run();
        return steps;
    }
}
