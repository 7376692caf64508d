package io.sierra.kafka;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

final class SourceFilterTest {
    @ParameterizedTest
    @CsvSource({
        "sierra.stream.prefixes,a-,'a-,b-'",
        "sierra.stream.prefixes,a-1,a-",
        "sierra.stream.prefixes,a-,''",
        "sierra.event.names,A,'B,A'",
        "sierra.event.names,A,''",
        "sierra.event.names,A,'A,RequestCompleted'",
        "sierra.excluded.event.names,'A,B',A",
        "sierra.include.tilde.streams,false,true",
        "deletions.topic,'',deletions"
    })
    void widenedSetting_isNamed(String setting, String narrowValue, String wideValue) {
        SourceFilter narrow = filterWith(setting, narrowValue);
        SourceFilter wide = filterWith(setting, wideValue);

        assertThat(wide.settingsWiderThan(narrow)).containsExactly(setting);
        assertThat(narrow.settingsWiderThan(wide)).isEmpty();
        assertThat(SourceFilter.decode(wide.encode())).isEqualTo(wide);
    }

    @Test
    void exclusionReplacedByOtherNames_isNotWider() {
        SourceFilter earlier = filterWith("sierra.excluded.event.names", "A");

        assertThat(filterWith("sierra.event.names", "B").settingsWiderThan(earlier)).isEmpty();
    }

    @Test
    void encoding_needsNoQuoting() {
        SourceFilter filter = filterWith("sierra.stream.prefixes", "客户 +;=%,\"'\\");

        assertThat(filter.encode()).doesNotContain("\"", "'", "\\");
        assertThat(SourceFilter.decode(filter.encode())).isEqualTo(filter);
    }

    private static SourceFilter filterWith(String setting, String value) {
        return new SourceConfig(
                        Map.of(
                                "topic",
                                "events",
                                "sierra.addresses",
                                "127.0.0.1:1",
                                setting,
                                value))
                .filter();
    }
}
