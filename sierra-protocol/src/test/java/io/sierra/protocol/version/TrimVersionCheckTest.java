package io.sierra.protocol.version;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

final class TrimVersionCheckTest {
    private static final long LAST_EVENT_MILLIS = 1_800_000_060_000L;

    @ParameterizedTest(name = "{0}")
    @CsvSource({
        "seconds before 2010, 1262303999, 5, false",
        "first second of 2010, 1262304000, 5, true",
        "over a minute in seconds, 1799999999, 5, true",
        "one minute in seconds, 1800000000, 5, false",
        "largest int, 2147483647, 5, false",
        "milliseconds before 2010, 1262303999999, 5, false",
        "first millisecond of 2010, 1262304000000, 5, true",
        "over a minute in milliseconds, 1799999999999, 5, true",
        "one minute in milliseconds, 1800000000000, 5, false",
        "largest long, 9223372036854775807, 5, false",
        "end of a long stream, 1500000001, 1500000000, false",
        "beyond a long stream, 1500000002, 1500000000, true"
    })
    void onlyATimeBeforeTheLastEvent_isRejected(
            String description, long version, long lastVersion, boolean isRejected) {
        assertThat(TrimVersionCheck.problemOf(version, lastVersion, LAST_EVENT_MILLIS).isPresent())
                .as(description)
                .isEqualTo(isRejected);
    }
}
