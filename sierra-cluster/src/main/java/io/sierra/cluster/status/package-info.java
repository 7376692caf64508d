/**
 * The reports that a node gives about itself and its cluster, and the requests and results of a
 * partition recovery. They are immutable values, which the components of a node produce and which
 * {@code INFO}, the metrics and the tools display. Start with {@link ClusterStatus}.
 */
@NullMarked
package io.sierra.cluster.status;

import org.jspecify.annotations.NullMarked;
