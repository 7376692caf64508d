package io.sierra.tools.transfer;

import io.sierra.storage.testing.SimulationRun;
import io.sierra.testing.IntegrationTest;
import io.sierra.testing.RandomTestSeeds;
import io.sierra.testing.SampledTest;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Runs the first few seeds of {@code dev/simulate --transfer}. */
@IntegrationTest
final class TransferSimulationTest {
    @Test
    @Timeout(value = 5, unit = TimeUnit.MINUTES)
    @SampledTest
    void exportAndImport_neitherLoseEventsNorResurrectDeletedOnes() {
        SimulationRun.assertPasses(
                TransferSimulation.OPTION, TransferSimulation::run, RandomTestSeeds.from(0, 2, 12));
    }
}
