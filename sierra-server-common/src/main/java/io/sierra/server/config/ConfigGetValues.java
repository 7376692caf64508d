package io.sierra.server.config;

import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.Map;

/** The non-secret settings as text for {@code CONFIG GET}, with {@code auto} resolved. */
public record ConfigGetValues(Map<String, String> byKey) {
    /** The empty settings of a server that was started without a configuration. */
    public static final ConfigGetValues NONE = new ConfigGetValues(Map.of());

    public ConfigGetValues {
        byKey = Collections.unmodifiableMap(new LinkedHashMap<>(byKey));
    }
}
