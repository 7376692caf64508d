package io.sierra.crash;

import io.sierra.testing.SystemTest;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A server that is killed, stopped, or has too few files, and a program with a store in it. */
@SystemTest
final class CrashTest extends ShortScenarios {
    @ParameterizedTest
    @ValueSource(strings = {"kill", "stop", "few-files", "embedded"})
    void scenario(String name) throws Exception {
        run(name, /* rounds= */ 4);
    }
}
