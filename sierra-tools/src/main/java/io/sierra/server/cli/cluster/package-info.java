/**
 * The {@code sierradb cluster} subcommands: status, keys, resize and recover. Start with {@link
 * io.sierra.server.cli.cluster.ClusterCommand}, then {@code StatusCommand}.
 */
@NullMarked
package io.sierra.server.cli.cluster;

import org.jspecify.annotations.NullMarked;
