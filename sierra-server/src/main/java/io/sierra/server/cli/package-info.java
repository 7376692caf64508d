/**
 * The {@code sierradb} executable: parses the command line, then starts the server or runs a
 * subcommand. Start with {@link io.sierra.server.cli.Main}; {@code NodeLauncher} turns the settings
 * into a running server.
 */
@NullMarked
package io.sierra.server.cli;

import org.jspecify.annotations.NullMarked;
