/**
 * The {@code import} and {@code export} subcommands, and the connection code shared by all
 * subcommands that talk to a running server. Start with {@code Exporter} and {@code Importer}.
 */
@NullMarked
package io.sierra.server.cli.transfer;

import org.jspecify.annotations.NullMarked;
