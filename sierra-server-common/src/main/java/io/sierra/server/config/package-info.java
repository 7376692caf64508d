/**
 * Loads the server's settings from defaults, a configuration file, environment variables and
 * command-line flags, and validates them. Start with {@link SettingsLoader}. {@code ConfigOptions}
 * defines every setting with its type, range and default.
 */
@NullMarked
package io.sierra.server.config;

import org.jspecify.annotations.NullMarked;
