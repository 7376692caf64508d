package io.sierra.storage;

import static org.assertj.core.api.Assertions.assertThat;

import io.sierra.testing.IntegrationTest;
import io.sierra.testing.Scaled;
import io.sierra.testing.Seeds;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Lives of a store, each with random appends, faults and several ends of the process or of the
 * power. Acknowledged appends survive; others survive as a whole or not at all. {@code
 * bin/simulate} runs as many more as one has time for.
 */
@IntegrationTest
final class SimulationTest {
    @Test
    @Timeout(value = 10, unit = TimeUnit.MINUTES)
    @Scaled
    void acknowledgedTransactionsSurviveWhateverHappensToTheDisk() {
        SimulationRun.assertPasses(
                "",
                (seed, trace) -> new StoreSimulation(seed, trace).run(),
                Seeds.from(0, 100, 600));
    }

    @Test
    @Timeout(value = 5, unit = TimeUnit.MINUTES)
    @Scaled
    void expiryTakesWhatOrdersName_andNothingElse() {
        SimulationRun.assertPasses(
                Simulate.EXPIRY,
                (seed, trace) -> new StoreSimulation(seed, trace).withExpiry().run(),
                Seeds.from(0, 10, 100));
    }

    /** Seeds in which compaction rewrites a segment with a corrupt gone frame. */
    @ParameterizedTest
    @ValueSource(longs = {1885708984375053633L, 1885708984375054391L})
    void streamList_followsDeletions_besideACorruptGoneFrame(long seed) throws IOException {
        new StoreSimulation(seed, SimulationTrace.to(_ -> {})).withExpiry().run();
    }

    /** In this seed, compaction merges the expired range that precedes a corrupt frame. */
    @Test
    void partitionScan_offlinePartition_doesNotSkipUnindexedEvents() throws IOException {
        new StoreSimulation(1885725192846574500L, SimulationTrace.to(_ -> {})).withExpiry().run();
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
