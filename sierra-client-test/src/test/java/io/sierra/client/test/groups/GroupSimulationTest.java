package io.sierra.client.test.groups;

import static org.assertj.core.api.Assertions.assertThat;

import io.sierra.storage.testing.SimulationRun;
import io.sierra.storage.testing.SimulationTrace;
import io.sierra.testing.IntegrationTest;
import io.sierra.testing.LongRunningTest;
import io.sierra.testing.RandomTestSeeds;
import io.sierra.testing.SampledTest;
import io.sierra.testing.SystemTest;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;

@IntegrationTest
class GroupSimulationTest {
    @Test
    @SampledTest
    void fixedSeeds_pass() {
        assertPasses(RandomTestSeeds.from(0, 10, 100));
    }

    /** A partition moves while a member that holds a stream extends its page past the timeout. */
    @Test
    @SystemTest
    void acknowledgementAfterAnExtensionAndARebalance_keepsTheHolds() {
        assertPasses(LongStream.of(1886359300483317967L));
    }

    @Test
    @SystemTest
    void largeStateAndIdleHours_pass() {
        assertPasses(LongStream.of(Setup.LARGE_STATE_SEED, Setup.HOURS_SEED));
    }

    @Test
    @LongRunningTest
    void wholeDay_passes() {
        assertPasses(LongStream.of(Setup.DAY_SEED));
    }

    @Test
    @SystemTest
    void seed_replaysTheSameRun() throws Exception {
        List<String> previous = List.of();
        for (long seed : RandomTestSeeds.from(100, 3).toArray()) {
            List<String> steps = stepsOf(seed);
            assertThat(stepsOf(seed)).as("seed %d", seed).isEqualTo(steps).isNotEqualTo(previous);
            previous = steps;
        }
    }

    private static void assertPasses(LongStream seeds) {
        SimulationRun.assertPasses(GroupSimulationMain.OPTION, GroupSimulationMain::run, seeds);
    }

    private static List<String> stepsOf(long seed) throws Exception {
        List<String> steps = new ArrayList<>();
        GroupSimulationMain.run(seed, SimulationTrace.to(steps::add));
        return steps;
    }
}
