package io.sierra.crash;

import io.sierra.testing.SystemTest;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A server whose disk fails or is full. */
@SystemTest
final class DiskFaultTest extends ShortScenarios {
    @ParameterizedTest
    @ValueSource(strings = {"failed-sync", "full-tmpfs"})
    void scenario(String name) throws Exception {
        run(name, /* rounds= */ 4);
    }
}
