/** Tests of the {@code sierradb cluster} subcommands. */
@NullMarked
package io.sierra.tools.cluster;

import org.jspecify.annotations.NullMarked;
