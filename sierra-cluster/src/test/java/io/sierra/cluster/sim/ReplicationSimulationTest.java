package io.sierra.cluster.sim;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;

import java.util.List;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;

/**
 * Ten thousand stories of a partition, and some in which events expire; {@code -Dsierra.seed=N}
 * tells one again.
 */
final class ReplicationSimulationTest {
    private static final int SEEDS = Integer.getInteger("sierra.seeds", 10_000);
    private static final int SEEDS_WITH_EXPIRY = 100;

    @Test
    void everyStory_losesNothingAndGoesOn() {
        Long only = Long.getLong("sierra.seed");
        LongStream seeds =
                only == null ? LongStream.range(0, SEEDS) : LongStream.of(only.longValue());
        String failures =
                seeds.parallel()
                        .mapToObj(ReplicationSimulationTest::failureOf)
                        .filter(failure -> !failure.isEmpty())
                        .limit(10)
                        .reduce("", (a, b) -> a + b + "\n");
        assertThat(failures).isEmpty();
    }

    @Test
    void storiesWithExpiry_sendAndCutRuns_andLoseNothingElse() {
        List<History> histories =
                LongStream.range(0, SEEDS_WITH_EXPIRY)
                        .parallel()
                        .mapToObj(i -> historyOf(ClusterSimulation.FIRST_SEED_WITH_EXPIRY + i))
                        .toList();
        assertThat(histories.stream().mapToInt(History::runsSent).sum()).isPositive();
        assertThat(histories.stream().mapToInt(History::runsCut).sum()).isPositive();
        assertThat(histories.stream().mapToInt(History::eventsStoredAgain).sum()).isPositive();
    }

    private static History historyOf(long seed) {
        ClusterSimulation simulation = new ClusterSimulation(seed);
        assertThatCode(
                        () -> {
                            simulation.run();
                            simulation.setDisksBack();
                        })
                .as("-Dsierra.seed=%d", seed)
                .doesNotThrowAnyException();
        return simulation.history();
    }

    private static String failureOf(long seed) {
        try {
            ClusterSimulation simulation = new ClusterSimulation(seed);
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
