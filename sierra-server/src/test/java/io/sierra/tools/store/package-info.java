/** Tests of the subcommands on the files of a store. */
@NullMarked
package io.sierra.tools.store;

import org.jspecify.annotations.NullMarked;
