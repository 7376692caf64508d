package io.sierra.cluster.sim;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;

import io.sierra.testing.IntegrationTest;
import io.sierra.testing.RandomTestSeeds;
import io.sierra.testing.ScaledTest;
import io.sierra.testing.SystemTest;
import io.sierra.testing.TestScale;
import java.util.List;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;

/** Simulates the replicas of one partition, with and without expiry of events. */
@IntegrationTest
final class ReplicationSimulationTest {
    private static final int SEEDS_WITH_EXPIRY = TestScale.sampled(30, 100);

    @Test
    @ScaledTest
    void everySeed_losesNoCommittedEntries_andRecovers() {
        LongStream seeds = RandomTestSeeds.from(0, 5, 150, 1_000);
        String failures =
                seeds.parallel()
                        .mapToObj(ReplicationSimulationTest::failureOf)
                        .filter(failure -> !failure.isEmpty())
                        .limit(10)
                        .reduce("", (a, b) -> a + b + "\n");
        assertThat(failures).isEmpty();
    }

    @Test
    @SystemTest
    void seedsWithExpiry_replicateAndSplitExpiredRanges_withoutDataLoss() {
        List<InvariantChecker> histories =
                LongStream.range(0, SEEDS_WITH_EXPIRY)
                        .parallel()
                        .mapToObj(i -> historyOf(ReplicationSimulation.FIRST_SEED_WITH_EXPIRY + i))
                        .toList();
        assertThat(histories.stream().mapToInt(InvariantChecker::runsSent).sum()).isPositive();
        assertThat(histories.stream().mapToInt(InvariantChecker::runsCut).sum()).isPositive();
        assertThat(histories.stream().mapToInt(InvariantChecker::eventsStoredAgain).sum())
                .isPositive();
    }

    @Test
    @SystemTest
    void seedsWithClones_loseNoCommittedEntries_andRevealNoErasedContent() {
        int clones =
                LongStream.range(0, TestScale.sampled(20, 200))
                        .mapToObj(i -> run(ReplicationSimulation.FIRST_SEED_WITH_CLONES + 3 * i))
                        .mapToInt(ReplicationSimulation::clones)
                        .sum();
        assertThat(clones).isPositive();
    }

    @Test
    void growingPartition_losesNoDiskBeforeItsThirdVoterIsCommitted() {
        assertThat(failureOf(1886385430686861159L)).isEmpty();
    }

    private static InvariantChecker historyOf(long seed) {
        return run(seed).history();
    }

    private static ReplicationSimulation run(long seed) {
        ReplicationSimulation simulation = new ReplicationSimulation(seed);
        assertThatCode(
                        () -> {
                            simulation.run();
                            simulation.setDisksBack();
                        })
                .as("-Dsierra.seed=%d", seed)
                .doesNotThrowAnyException();
        return simulation;
    }

    private static String failureOf(long seed) {
        try {
            ReplicationSimulation simulation = new ReplicationSimulation(seed);
            simulation.run();
            simulation.setDisksBack();
            if (Boolean.getBoolean("sierra.trace")) {
                System.out.println(seed + ": " + simulation.summary());
            }
            return "";
        } catch (AssertionError | RuntimeException e) {
            return "-Dsierra.seed=%d: %s at %s".formatted(seed, e, e.getStackTrace()[0]);
        }
    }
}
