package io.sierra.crash;

import io.sierra.testing.SystemTest;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Runs the short single-node scenarios: kill, shutdown, file limit and embedded store. */
@SystemTest
final class CrashTest extends AbstractScenarioTest {
    @ParameterizedTest
    @ValueSource(strings = {"kill", "stop", "few-files", "embedded"})
    void singleNodeScenario_passes(String name) throws Exception {
        run(name, /* rounds= */ 2);
    }
}
