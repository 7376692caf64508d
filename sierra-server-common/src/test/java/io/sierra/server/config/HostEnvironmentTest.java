package io.sierra.server.config;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Path;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

final class HostEnvironmentTest {
    @Test
    void homeOf_prefersHomeVariableOverUserHome() {
        assertThat(HostEnvironment.homeOf(Map.of("HOME", "/tmp/x"), "/root"))
                .isEqualTo(Path.of("/tmp/x"));
    }

    @ParameterizedTest
    @ValueSource(strings = {"", "x", "~"})
    void homeOf_missingOrRelativeHomeVariable_fallsBackToUserHome(String variable) {
        assertThat(HostEnvironment.homeOf(Map.of("HOME", variable), "/root"))
                .isEqualTo(Path.of("/root"));
        assertThat(HostEnvironment.homeOf(Map.of(), "/root")).isEqualTo(Path.of("/root"));
    }
}
