package io.sierra.server.config;

import java.util.Locale;

/**
 * The definition of one setting; see {@link ConfigOptions}. Parsing, validation, environment
 * variable names and the test of the example file all derive from these definitions.
 *
 * @param key the dotted key, as in a file
 * @param defaultText the default value as text
 * @param unused why this setting of the original SierraDB has no effect here; empty if it has an
 *     effect
 */
record ConfigOption<T>(String key, OptionType<T> type, String defaultText, String unused) {
    static final String ENVIRONMENT_PREFIX = "SIERRA_";

    /** Returns the environment variable, for example {@code SIERRA_NETWORK_CLIENT_ADDRESS}. */
    String environmentName() {
        return ENVIRONMENT_PREFIX + key.replace('.', '_').toUpperCase(Locale.ROOT);
    }

    /** Returns true if the value must not appear in messages or replies. */
    boolean isSecret() {
        return equals(ConfigOptions.ACCESS_PASSWORD);
    }

    boolean isUsed() {
        return unused.isEmpty();
    }

    T defaultValue() {
        return type.parse(defaultText);
    }
}
