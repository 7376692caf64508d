package io.sierra.crash;

import io.sierra.testing.SystemTest;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

@SystemTest
final class DiskFaultTest extends AbstractScenarioTest {
    @ParameterizedTest
    @ValueSource(strings = {"failed-sync", "full-tmpfs"})
    void diskFaultScenario_passes(String name) throws Exception {
        run(name, /* rounds= */ 4);
    }
}
