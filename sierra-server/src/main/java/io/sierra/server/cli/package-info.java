/**
 * The {@code sierradb} executable. It parses the command line, and either starts the server or runs
 * a subcommand from {@code io.sierra.tools}. It also handles the process's logging, signals and
 * resource limits. Start with {@link Main}; {@code NodeLauncher} turns the settings into a running
 * server.
 */
@NullMarked
package io.sierra.server.cli;

import org.jspecify.annotations.NullMarked;
