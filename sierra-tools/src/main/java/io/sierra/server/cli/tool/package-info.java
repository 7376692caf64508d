/**
 * The base of {@code sierra-tools}, whose subcommands work on files or as a client and never start
 * a server. Start with {@link ToolCommand}, the base class of the subcommands in {@code cli.store},
 * {@code cli.cluster} and {@code cli.transfer}.
 */
@NullMarked
package io.sierra.server.cli.tool;

import org.jspecify.annotations.NullMarked;
