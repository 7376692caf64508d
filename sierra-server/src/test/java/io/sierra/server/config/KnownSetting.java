package io.sierra.server.config;

import java.util.List;

/** A setting as the reference manual sees it; {@link Option} itself is private to this package. */
public record KnownSetting(String key, String allowed, String variable, boolean isUsed) {
    public static List<KnownSetting> all() {
        return Options.ALL.values().stream()
                .map(option ->
                        new KnownSetting(
                                option.key(),
                                option.type().allowed(),
                                option.environmentName(),
                                option.isUsed()))
                .toList();
    }
}
