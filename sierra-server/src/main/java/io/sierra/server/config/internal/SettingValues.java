package io.sierra.server.config.internal;

import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.Map;

/**
 * The settings of a server as text, for {@code CONFIG GET}.
 *
 * @param byKey every setting except secrets, with {@code auto} replaced by the chosen value
 */
public record SettingValues(Map<String, String> byKey) {
    /** For a server that was started without a configuration. */
    public static final SettingValues NONE = new SettingValues(Map.of());

    public SettingValues {
        byKey = Collections.unmodifiableMap(new LinkedHashMap<>(byKey));
    }
}
