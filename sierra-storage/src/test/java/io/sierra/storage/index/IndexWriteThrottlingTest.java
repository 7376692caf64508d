package io.sierra.storage.index;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class IndexWriteThrottlingTest {
    private static final int MILLISECOND = 1_000_000;
    private static final int QUARTER_MEBIBYTE = 256 << 10;

    @Test
    void slowDisk_pauseIsProportionalToWriteTimeAndCapped() {
        assertThat(WritePace.PROMPT.pauseNanos(1, 30 * MILLISECOND)).isZero();
        assertThat(WritePace.STEADY.pauseNanos(1, 3 * MILLISECOND)).isEqualTo(6 * MILLISECOND);
        assertThat(WritePace.STEADY.pauseNanos(1, 30 * MILLISECOND)).isEqualTo(20 * MILLISECOND);
        assertThat(WritePace.LEISURELY.pauseNanos(1, 15 * MILLISECOND)).isEqualTo(75 * MILLISECOND);
        assertThat(WritePace.LEISURELY.pauseNanos(1, 1000 * MILLISECOND))
                .isEqualTo(100 * MILLISECOND);
    }

    /** A disk that absorbs writes quickly may slow down afterwards, so the byte rate is capped. */
    @Test
    void fastDisk_pausesToCapWriteRate() {
        assertThat(WritePace.PROMPT.pauseNanos(QUARTER_MEBIBYTE, MILLISECOND)).isZero();
        assertThat(WritePace.STEADY.pauseNanos(QUARTER_MEBIBYTE, MILLISECOND))
                .isEqualTo(14_625_000);
        assertThat(WritePace.LEISURELY.pauseNanos(QUARTER_MEBIBYTE, MILLISECOND))
                .isEqualTo(61_500_000);
    }
}
