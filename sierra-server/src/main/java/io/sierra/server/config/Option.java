package io.sierra.server.config;

import java.util.Locale;

/**
 * One setting. Parsing, checking, the environment's names and the test of the example file all use
 * these records, see {@link Options}.
 *
 * @param key as in a file, groups separated by dots
 * @param defaultText the default, as one would write it
 * @param unused reason why it has no effect here although SierraDB's own files may have it; empty
 *     if it has one
 */
record Option<T>(String key, ValueType<T> type, String defaultText, String unused) {
    static final String ENVIRONMENT_PREFIX = "SIERRA_";

    /** Name of the variable, for example {@code SIERRA_NETWORK_CLIENT_ADDRESS}. */
    String environmentName() {
        return ENVIRONMENT_PREFIX + key.replace('.', '_').toUpperCase(Locale.ROOT);
    }

    /** Whether the value must not appear in messages or replies. */
    boolean isSecret() {
        return equals(Options.ACCESS_PASSWORD);
    }

    boolean isUsed() {
        return unused.isEmpty();
    }

    T defaultValue() {
        return type.parse(defaultText);
    }
}
