/**
 * The {@code sierradb cluster} subcommands, with which operators inspect a cluster, add or remove
 * nodes, create its key file, and recover it after the loss of a quorum. {@link ClusterCommand}
 * lists them. Start with {@code StatusCommand}, which queries all nodes and advises on their
 * problems.
 */
@NullMarked
package io.sierra.tools.cluster;

import org.jspecify.annotations.NullMarked;
