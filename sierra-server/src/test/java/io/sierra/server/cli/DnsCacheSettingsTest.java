package io.sierra.server.cli;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.Properties;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

final class DnsCacheSettingsTest {
    @ParameterizedTest
    @CsvSource({
        "ttl,,,1",
        "ttl,10,,10",
        "ttl,,5,5",
        "ttl,60,5,60",
        "negative.ttl,10,,1",
        "negative.ttl,10,5,5",
        "negative.ttl,0,,0"
    })
    void onlyTheDefaultsOfTheJdk_areReplaced(
            String key,
            @Nullable String securityProperty,
            @Nullable String systemProperty,
            String expected) {
        Properties system = new Properties();
        if (systemProperty != null) {
            system.setProperty("sun.net.inetaddr." + key, systemProperty);
        }

        assertThat(DnsCacheSettings.lifetime(key, securityProperty, system)).isEqualTo(expected);
    }
}
