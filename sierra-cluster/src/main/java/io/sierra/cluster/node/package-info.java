/**
 * Assembles a node. {@link WritePath} takes an append from the server to the storage engine's
 * writer threads: {@link StandaloneWritePath} writes directly to the local store, and {@code
 * ClusterWritePath} routes an append to the partition's leader. {@link Cluster} has the other
 * operations of a cluster node. Its implementation, {@link ClusterNode}, calls the routing,
 * replication and membership that {@code ClusterComponents} creates and connects.
 */
@NullMarked
package io.sierra.cluster.node;

import org.jspecify.annotations.NullMarked;
