package io.sierra.server.config.internal;

import io.sierra.server.config.Settings;
import java.time.Duration;
import java.util.List;

/**
 * The complete configuration of a server. {@link Settings} and its groups are released records that
 * cannot get new components, so a new setting becomes a component of this record.
 *
 * @param warnings for the user, one line each
 * @param archiveGrace {@code archive.grace_seconds}
 * @param values for {@code CONFIG GET}
 */
public record ServerConfig(
        Settings settings, List<String> warnings, Duration archiveGrace, SettingValues values) {
    public ServerConfig {
        warnings = List.copyOf(warnings);
    }
}
