package io.sierra.server.config;

import java.util.List;

/** Exposes the package-private {@link ConfigOption} to the reference manual's tests. */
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
