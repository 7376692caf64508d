package io.sierra.testing;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

@Scaled
final class ScaleTest {
    @Test
    void sample_hasEveryCaseAtFullScale_andAlwaysBothEnds() {
        int[] cases = {10, 11, 12, 13, 14};

        assertThat(Scale.sample(cases, 3)).isEqualTo(Scale.choose(new int[] {10, 13, 14}, cases));
    }
}
