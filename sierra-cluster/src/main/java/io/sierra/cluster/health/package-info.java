/**
 * Monitors the nodes of a cluster, mostly through node-to-node heartbeats. It detects failed or
 * overloaded nodes, broken network links, replication lag and clock skew. Start with {@link
 * HeartbeatMonitor}, then {@link NodeHealthMonitor}.
 */
@NullMarked
package io.sierra.cluster.health;

import org.jspecify.annotations.NullMarked;
