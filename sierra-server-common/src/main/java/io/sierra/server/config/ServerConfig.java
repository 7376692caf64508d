package io.sierra.server.config;

import java.util.List;

/**
 * The result of loading a configuration from its files, environment variables and flags.
 *
 * @param warnings for the user, one line each
 * @param values the settings as text, for {@code CONFIG GET}
 */
public record ServerConfig(Settings settings, List<String> warnings, ConfigGetValues values) {
    public ServerConfig {
        warnings = List.copyOf(warnings);
    }
}
