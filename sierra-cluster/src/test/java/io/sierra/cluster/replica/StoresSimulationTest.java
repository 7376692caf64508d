package io.sierra.cluster.replica;

import static org.assertj.core.api.Assertions.assertThat;

import io.sierra.storage.Simulate;
import io.sierra.storage.SimulationRun;
import io.sierra.storage.SimulationTrace;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/**
 * Clusters with real stores, each through faults of disks, processes and the network. {@code
 * bin/simulate --cluster} runs as many more as one has time for.
 */
final class StoresSimulationTest {
    private static final int SEEDS = 100;
    private static final int SEEDS_WITH_TRIMS = 13;

    /** Seed to run alone. */
    private static final String SEED = "sierra.seed";

    @Test
    @Timeout(value = 10, unit = TimeUnit.MINUTES)
    void whatWasAcknowledgedIsOnAllNodesOnceAndTheClusterGoesOn() {
        Long only = Long.getLong(SEED);
        tell(only == null ? 0 : only, only == null ? SEEDS : 1);
    }

    @Test
    @Timeout(value = 5, unit = TimeUnit.MINUTES)
    void allNodesLackWhatHasExpired_andNothingElse() {
        tell(StoresSimulation.FIRST_SEED_WITH_TRIMS, SEEDS_WITH_TRIMS);
    }

    private static void tell(long firstSeed, int seeds) {
        SimulationRun run = new SimulationRun(StoresSimulation::tell, firstSeed, firstSeed + seeds);
        run.run(Runtime.getRuntime().availableProcessors(), () -> false, _ -> {});
        assertThat(run.failures())
                .withFailMessage(() -> Simulate.describe(SimulateCluster.CLUSTER, run.failures()))
                .isEmpty();
    }

    @Test
    void sameSeed_sameStory() throws Exception {
        for (long seed = 0; seed < 5; seed++) {
            assertThat(trace(seed)).hasSizeGreaterThan(100).isEqualTo(trace(seed));
        }
    }

    private static List<String> trace(long seed) throws Exception {
        List<String> steps = new ArrayList<>();
        StoresSimulation.tell(seed, SimulationTrace.to(steps::add));
        return steps;
    }
}
