package io.sierra.server.config.internal;

import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.Map;

/** The non-secret settings as text for {@code CONFIG GET}, with {@code auto} resolved. */
public record SettingValues(Map<String, String> byKey) {
    /** The empty settings of a server that was started without a configuration. */
    public static final SettingValues NONE = new SettingValues(Map.of());

    public SettingValues {
        byKey = Collections.unmodifiableMap(new LinkedHashMap<>(byKey));
    }
}
