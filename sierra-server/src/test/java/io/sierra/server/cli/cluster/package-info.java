/** Tests of the {@code sierradb cluster} subcommands. */
@NullMarked
package io.sierra.server.cli.cluster;

import org.jspecify.annotations.NullMarked;
