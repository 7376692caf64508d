package io.sierra.protocol.argument;

import static org.assertj.core.api.Assertions.assertThat;

import java.math.BigDecimal;
import java.time.Instant;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

final class TimeArgumentTest {
    @ParameterizedTest
    @ValueSource(
            longs = {0, 315_532_800_000L, 9_999_999_999_999L, 253_402_300_799_999L, Long.MAX_VALUE})
    void plausibleTimeOrNoLimit_isANumber(long millis) {
        assertThat(TimeArgument.problemWithBound(BigDecimal.valueOf(millis))).isNull();
        assertThat(TimeArgument.of(millis)).isEqualTo(Long.toString(millis));
    }

    @ParameterizedTest
    @ValueSource(
            longs = {1, 315_532_799_999L, 20240506070809L, 638505760890000000L, Long.MAX_VALUE - 1})
    void otherTime_needsIso8601(long millis) {
        assertThat(TimeArgument.problemWithBound(BigDecimal.valueOf(millis)))
                .contains("ISO 8601")
                .doesNotContain("looks like");
        assertThat(Instant.parse(TimeArgument.of(millis)).toEpochMilli()).isEqualTo(millis);
    }

    @ParameterizedTest
    @ValueSource(
            strings = {"1700000000", "1700000000.0", "1700000000000000", "1700000000000000000"})
    void recentTimeInAnotherUnit_isShown(BigDecimal number) {
        assertThat(TimeArgument.problemWithBound(number)).endsWith("write 2023-11-14T22:13:20Z");
    }
}
