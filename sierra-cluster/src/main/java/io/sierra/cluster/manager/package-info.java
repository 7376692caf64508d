/**
 * The control plane of a cluster node, which runs on one thread. It founds or joins the cluster,
 * admits other nodes, fences this node to prevent split brain, and executes resizes and recoveries
 * from quorum loss. The state that it manages is in {@code io.sierra.cluster.membership}. Start
 * with {@link ClusterManager}, then {@code PeerAdmissionController} and {@code FencingRules}.
 */
@NullMarked
package io.sierra.cluster.manager;

import org.jspecify.annotations.NullMarked;
