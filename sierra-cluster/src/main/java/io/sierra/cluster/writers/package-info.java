/**
 * The write path of a node. Start with {@link Writers}, which {@link StandaloneWritePath} and
 * {@link ClusterWritePath} implement. In a cluster, {@link ClusterManager} owns the membership,
 * {@link HeartbeatMonitor} detects failures, and {@link ReadIndexClient}, {@link VisibilityWaiter},
 * {@link ReadBarrier} and {@link SnapshotCoordinator} provide consistent reads.
 */
@NullMarked
package io.sierra.cluster.writers;

import org.jspecify.annotations.NullMarked;
