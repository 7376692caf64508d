/**
 * Server settings: their types, ranges, defaults and sources. Start at {@link
 * io.sierra.server.config.SettingsLoader}; {@code ConfigOptions} lists every setting.
 */
@NullMarked
package io.sierra.server.config;

import org.jspecify.annotations.NullMarked;
