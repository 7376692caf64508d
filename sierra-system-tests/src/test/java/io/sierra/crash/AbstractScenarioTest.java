package io.sierra.crash;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import java.nio.file.Path;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.io.TempDir;

/**
 * Base class for tests that run a few rounds of a scenario. The tests are split into several
 * classes so that they run in parallel. {@code dev/crash-test} runs any scenario for longer.
 */
abstract class AbstractScenarioTest {
    @TempDir Path directory;

    @BeforeAll
    static void makeServersStartQuickly() throws Exception {
        System.setProperty(ScenarioScale.SHORT_RUN, "true");
        ScenarioServerLauncher.createCdsArchive(Path.of("..").toRealPath());
    }

    final void run(String name, int rounds) throws Exception {
        Scenario scenario =
                ScenarioCatalog.ALL.stream()
                        .filter(s -> s.name().equals(name))
                        .findFirst()
                        .orElseThrow();
        long seed = Long.getLong("sierra.seed", System.nanoTime() % 1_000_000_000);
        ScenarioRunner runner =
                new ScenarioRunner(
                        Path.of("..").toRealPath(), directory, ClusterOptions.DEFAULTS, System.out);

        ScenarioRunner.Result result = runner.run(scenario, rounds, seed, true);

        assumeTrue(
                result.outcome() != ScenarioRunner.Outcome.SKIPPED,
                () -> name + ": " + result.details());
        assertThat(result.outcome())
                .as("-Dsierra.seed=%d %s", seed, result.details())
                .isEqualTo(ScenarioRunner.Outcome.PASSED);
    }
}
