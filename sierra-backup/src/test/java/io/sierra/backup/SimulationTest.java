package io.sierra.backup;

import static org.assertj.core.api.Assertions.assertThat;

import io.sierra.storage.testing.SimulationRun;
import io.sierra.storage.testing.SimulationTrace;
import io.sierra.testing.IntegrationTest;
import io.sierra.testing.RandomTestSeeds;
import io.sierra.testing.ScaledTest;
import io.sierra.testing.SystemTest;
import io.sierra.testing.TestScale;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Simulates a store with random appends, disk faults, kills and power losses. Acknowledged appends
 * must survive, and other appends must be atomic. {@code dev/simulate} runs more seeds.
 */
@IntegrationTest
final class SimulationTest {
    private final AtomicInteger seedsWithCompressedSegments = new AtomicInteger();

    @Test
    @Timeout(value = 10, unit = TimeUnit.MINUTES)
    @ScaledTest
    void acknowledgedTransactions_surviveAllDiskFaults() {
        SimulationRun.assertPasses(
                "",
                (seed, trace) -> run(StoreSimulation.of(seed, trace)),
                RandomTestSeeds.from(0, 6, 200));
        assertThat(seedsWithCompressedSegments).hasValueGreaterThan(TestScale.choose(0, 25));
    }

    @Test
    @Timeout(value = 5, unit = TimeUnit.MINUTES)
    @ScaledTest
    void expiry_removesExactlyTheEventsThatTombstonesCover() {
        SimulationRun.assertPasses(
                StoreSimulationMain.EXPIRY,
                (seed, trace) -> run(StoreSimulation.of(seed, trace).withExpiry()),
                RandomTestSeeds.from(4, 3, 30));
        assertThat(seedsWithCompressedSegments).hasPositiveValue();
    }

    private void run(StoreSimulation simulation) throws IOException {
        simulation.run();
        seedsWithCompressedSegments.addAndGet(Integer.signum(simulation.compressedSegments()));
    }

    /** Seeds in which compaction rewrites a segment with a corrupt {@code GONE} frame. */
    @ParameterizedTest
    @ValueSource(longs = {1885708984375053633L, 1885708984375054391L, 1885728221366860082L})
    void streamList_reflectsDeletionsDespiteACorruptExpiryMarker(long seed) throws IOException {
        new StoreSimulation(seed, SimulationTrace.to(_ -> {})).withExpiry().run();
    }

    /** In this seed, compaction merges the expired range that precedes a corrupt frame. */
    @Test
    void partitionScan_offlinePartition_doesNotSkipUnindexedEvents() throws IOException {
        new StoreSimulation(1885725192846574500L, SimulationTrace.to(_ -> {})).withExpiry().run();
    }

    /** In this seed, recovery learns of a loss from a later segment's checkpoint. */
    @Test
    void partitionScan_lossInAnOlderSegment_reportsTheOfflinePartition() throws IOException {
        new StoreSimulation(1885963191395026005L, SimulationTrace.to(_ -> {})).run();
    }

    /** In this seed, a read and its retry both fail during recovery. */
    @Test
    @SystemTest
    void recovery_afterTransientReadErrors_bringsPartitionsBackOnline() throws IOException {
        new StoreSimulation(1885726209152657308L, SimulationTrace.to(_ -> {})).withExpiry().run();
    }

    @Test
    @SystemTest
    void sameSeed_producesTheSameTrace() throws Exception {
        for (long seed : RandomTestSeeds.from(0, TestScale.sampled(8, 20)).toArray()) {
            assertThat(trace(seed)).isEqualTo(trace(seed));
        }
    }

    private static List<String> trace(long seed) throws Exception {
        List<String> steps = new ArrayList<>();
        // Each store has a random id, on which its checksums depend.
        SimulationTrace trace =
                SimulationTrace.to(
                        step -> steps.add(step.replaceAll("(be|is) [0-9a-f]+\\b", "$1 *")));
        StoreSimulation.of(seed, trace).run();
        return steps;
    }
}
