package io.sierra.cluster.replica;

import static org.assertj.core.api.Assertions.assertThat;

import io.sierra.cluster.node.MembershipSimulation;
import io.sierra.storage.testing.SimulationRun;
import io.sierra.storage.testing.SimulationTrace;
import io.sierra.testing.IntegrationTest;
import io.sierra.testing.LongRunningTest;
import io.sierra.testing.RandomTestSeeds;
import io.sierra.testing.ScaledTest;
import io.sierra.testing.SystemTest;
import io.sierra.testing.TestScale;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Runs a few seeds of {@link ClusterStoreSimulation}; {@code dev/simulate --cluster} runs more. */
@IntegrationTest
final class ClusterStoreSimulationTest {
    @Test
    @Timeout(value = 20, unit = TimeUnit.MINUTES)
    @SystemTest
    void underRandomFaults_acknowledgedEventsAreStoredOnce_andClusterRecovers() {
        simulate(RandomTestSeeds.from(0, TestScale.sampled(1, 5)));
        // Seed 5 adds a failing disk and a full disk to the faults of seed 0.
        simulate(RandomTestSeeds.from(5, 1));
    }

    @Test
    @Timeout(value = 10, unit = TimeUnit.MINUTES)
    @SystemTest
    void underRandomFaults_allNodesDropExactlyTheTrimmedEvents() {
        simulate(
                RandomTestSeeds.from(
                        ClusterStoreSimulation.FIRST_SEED_WITH_TRIMS, TestScale.sampled(1, 3)));
    }

    @Test
    @Timeout(value = 20, unit = TimeUnit.MINUTES)
    @SystemTest
    void withZonesResizesAndRemovals_everyNodeSeesAllEvents() {
        simulate(
                RandomTestSeeds.from(ClusterStoreSimulation.FIRST_SEED_WITH_ZONES / 2, 1)
                        .map(seed -> 2 * seed));
    }

    @Test
    @Timeout(value = 10, unit = TimeUnit.MINUTES)
    @ScaledTest
    void withDuplicatesAndForeignClusters_theMembersServe_andTheStatusIsTrue() {
        // The first ten seeds reach every kind of episode.
        SimulationRun.assertPasses(
                ClusterSimulationMain.MEMBERSHIP,
                MembershipSimulation::run,
                RandomTestSeeds.from(0, 1, 10, 30));
    }

    @Test
    @Timeout(value = 10, unit = TimeUnit.MINUTES)
    @SystemTest
    void withLossesOnOneTwoOrAllReplicas_partitionsReplicate_andKeepSurvivingEvents() {
        SimulationRun.assertPasses(
                ClusterSimulationMain.LOSSES,
                ClusterStoreSimulation::tellLosses,
                RandomTestSeeds.from(0, 3));
    }

    @Test
    @Timeout(value = 10, unit = TimeUnit.MINUTES)
    @SystemTest
    void withCorruptionOnThreeNodes_replicasHealEachOther() {
        SimulationRun.assertPasses(
                ClusterSimulationMain.HEALING,
                ClusterStoreSimulation::tellHealing,
                RandomTestSeeds.from(ClusterStoreSimulation.FIRST_SEED_WITH_TRIMS, 3));
    }

    @Test
    @Timeout(value = 10, unit = TimeUnit.MINUTES)
    @SystemTest
    void underRandomFaults_emptiedNodesInstallIntactClones() {
        // The first seed compresses segments, and the second seed does not.
        int seeds = TestScale.sampled(2, 3);
        SimulationRun.assertPasses(
                ClusterSimulationMain.CLONE,
                ClusterStoreSimulation::tellClones,
                RandomTestSeeds.from(ClusterStoreSimulation.FIRST_SEED_WITH_TRIMS, seeds));
    }

    @Test
    @Timeout(value = 10, unit = TimeUnit.MINUTES)
    @SystemTest
    void withLostBucketsAndSmallFiles_noAcknowledgedEventIsLost() {
        SimulationRun.assertPasses(
                ClusterSimulationMain.LOST_FILES,
                ClusterStoreSimulation::tellLostFiles,
                RandomTestSeeds.from(
                        ClusterStoreSimulation.FIRST_SEED_WITH_TRIMS, TestScale.sampled(1, 8)));
    }

    private static void simulate(LongStream seeds) {
        SimulationRun.assertPasses(
                ClusterSimulationMain.CLUSTER, ClusterStoreSimulation::tell, seeds);
    }

    @Test
    @Timeout(value = 10, unit = TimeUnit.MINUTES)
    @LongRunningTest
    void sameSeed_producesSameTrace() throws Exception {
        for (long seed = 0; seed < 2; seed++) {
            List<String> steps = trace(seed);
            assertThat(steps).hasSizeGreaterThan(100).isEqualTo(trace(seed));
            assertThat(steps.stream().anyMatch(s -> s.matches(".*compressedSegments=[1-9].*")))
                    .isEqualTo(ClusterStoreSimulation.compresses(seed));
        }
    }

    private static List<String> trace(long seed) throws Exception {
        List<String> steps = new ArrayList<>();
        ClusterStoreSimulation.tell(seed, SimulationTrace.to(steps::add));
        return steps;
    }
}
