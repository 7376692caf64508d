/**
 * Code shared by the subcommands: error reporting, the progress bar, and JSON helpers. Start with
 * {@link io.sierra.server.cli.tool.ToolCommand}, the base class of all subcommands.
 */
@NullMarked
package io.sierra.server.cli.tool;

import org.jspecify.annotations.NullMarked;
