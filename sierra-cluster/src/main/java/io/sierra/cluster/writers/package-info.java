/**
 * Write path of a node, behind the one public type {@link Writers}.
 *
 * <ul>
 *   <li>Alone: {@link LoneWriters}.
 *   <li>In a cluster: {@link ClusterWriters} wires the parts and passes messages on, and {@link
 *       ClusterUpkeep} owns the membership.
 *   <li>State of other nodes: {@link Heartbeats}, which carry {@link PeerLags} and {@link
 *       PeerClocks}, and {@link ClusterConnectivity}.
 *   <li>Ends that readers see: {@link VisibilityWaiter}, {@link LatestEnds}, {@link ReadBarrier}
 *       and {@link SnapshotCoordinator}.
 *   <li>Progress of erasures: {@link OwnErasures} and {@link ClusterErasures}.
 * </ul>
 */
@NullMarked
package io.sierra.cluster.writers;

import org.jspecify.annotations.NullMarked;
