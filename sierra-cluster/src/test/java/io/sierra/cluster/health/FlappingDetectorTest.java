package io.sierra.cluster.health;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

final class FlappingDetectorTest {
    private static final long SECOND = 1_000_000_000;

    private final FlappingDetector detector = new FlappingDetector();

    private boolean isolatedAt(double second) {
        return detector.checkFlapping((long) (second * SECOND), false, true);
    }

    private boolean withSilentNodeAt(int second) {
        return detector.checkFlapping(second * SECOND, true, true);
    }

    @Test
    void startupPauseAndViewChange_areNoExclusions() {
        assertThat(isolatedAt(0)).isFalse();
        assertThat(withSilentNodeAt(10)).isFalse();
        assertThat(withSilentNodeAt(20)).isFalse();
        assertThat(isolatedAt(20.5)).isFalse();
        assertThat(withSilentNodeAt(21)).isFalse();
    }

    @Test
    void flapping_endsThirtySecondsAfterTheLastExclusion() {
        withSilentNodeAt(0);
        assertThat(isolatedAt(4)).isFalse();
        assertThat(withSilentNodeAt(5)).isTrue();
        assertThat(isolatedAt(10)).isTrue();
        assertThat(withSilentNodeAt(15)).isTrue();
        assertThat(withSilentNodeAt(44)).isTrue();
        assertThat(withSilentNodeAt(45)).isFalse();
    }

    @Test
    void flapping_endsOnceNoNodeIsSilent() {
        withSilentNodeAt(0);
        isolatedAt(1);
        assertThat(withSilentNodeAt(5)).isTrue();
        assertThat(detector.checkFlapping(6 * SECOND, true, false)).isFalse();
        assertThat(withSilentNodeAt(7)).isFalse();
    }
}
