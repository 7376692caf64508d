package io.sierra.server.config;

import java.util.List;

/**
 * A public view of the package-private {@link ConfigOption}, for the tests of the reference manual.
 */
public record KnownSetting(String key, String allowed, String variable, boolean isUsed) {
    public static List<KnownSetting> all() {
        return ConfigOptions.ALL.values().stream()
                .map(option ->
                        new KnownSetting(
                                option.key(),
                                option.type().allowed(),
                                option.environmentName(),
                                option.isUsed()))
                .toList();
    }
}
