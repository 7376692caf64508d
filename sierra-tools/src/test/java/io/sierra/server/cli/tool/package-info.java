/** Tests of the code that the subcommands share. */
@NullMarked
package io.sierra.server.cli.tool;

import org.jspecify.annotations.NullMarked;
