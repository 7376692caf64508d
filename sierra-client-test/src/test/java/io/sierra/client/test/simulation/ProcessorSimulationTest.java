package io.sierra.client.test.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import io.sierra.storage.testing.SimulationRun;
import io.sierra.storage.testing.SimulationTrace;
import io.sierra.testing.IntegrationTest;
import io.sierra.testing.RandomTestSeeds;
import io.sierra.testing.SampledTest;
import io.sierra.testing.SystemTest;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;

@IntegrationTest
class ProcessorSimulationTest {
    @Test
    @SampledTest
    void fixedSeeds_pass() {
        SimulationRun.assertPasses(
                ProcessorSimulationMain.OPTION,
                ProcessorSimulationMain::run,
                RandomTestSeeds.from(0, 6, 60));
    }

    @Test
    void awaitPast_duringClose_seesStreamThatAnotherInstanceHasParked() {
        SimulationRun.assertPasses(
                ProcessorSimulationMain.OPTION,
                ProcessorSimulationMain::run,
                LongStream.of(1885977475871147494L));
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

    private static List<String> stepsOf(long seed) throws Exception {
        List<String> steps = new ArrayList<>();
        ProcessorSimulationMain.run(seed, SimulationTrace.to(steps::add));
        return steps;
    }
}
