/** Tests of the code that the subcommands share. */
@NullMarked
package io.sierra.tools;

import org.jspecify.annotations.NullMarked;
