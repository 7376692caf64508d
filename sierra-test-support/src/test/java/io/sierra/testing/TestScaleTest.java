package io.sierra.testing;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

@ScaledTest
final class TestScaleTest {
    @Test
    void sample_keepsAllCasesInAnExhaustiveRun_andAlwaysFirstAndLast() {
        int[] cases = {10, 11, 12, 13, 14};

        assertThat(TestScale.sample(cases, 3))
                .isEqualTo(TestScale.sampled(new int[] {10, 13, 14}, cases));
    }
}
