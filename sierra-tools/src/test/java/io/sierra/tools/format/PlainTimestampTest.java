package io.sierra.tools.format;

import static org.assertj.core.api.Assertions.assertThat;

import io.sierra.server.text.TimeParser;
import java.time.ZoneId;
import java.util.List;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

final class PlainTimestampTest {
    private static final ZoneId ZONE = ZoneId.of("Europe/Berlin");

    @ParameterizedTest
    @ValueSource(
            strings = {
                "2024-02-29T23:59:59Z",
                "2024-10-27 01:30:09.1",
                "2024-03-31 03:00:00",
                "2024-05-06 07:08:09.123456+02",
                "1970-01-01T00:00:00.999999999-00:30"
            })
    void everyChangeOfOneCharacter_agreesWithTheGeneralParser(String time) {
        assertThat(PlainTimestamp.millisOf(time, ZONE))
                .isEqualTo(TimeParser.parseMillis(time, ZONE));
        for (int i = 0; i < time.length(); i++) {
            for (String other :
                    List.of("", "0", "2", "6", "9", "00", "-", "+", ":", ".", " ", "Z")) {
                String text = time.substring(0, i) + other + time.substring(i + 1);
                long millis = PlainTimestamp.millisOf(text, ZONE);
                if (millis != PlainTimestamp.OTHER_FORM) {
                    assertThat(millis).as(text).isEqualTo(TimeParser.parseMillis(text, ZONE));
                }
            }
        }
    }
}
