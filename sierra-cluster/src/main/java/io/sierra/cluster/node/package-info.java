/**
 * Assembles the write path of a node, which takes an append from the server to the storage engine's
 * writer threads. Start with the interface {@link WritePath}. {@link StandaloneWritePath} writes
 * directly to the local store, and {@code ClusterWritePath} routes an append to the partition's
 * leader. {@code ClusterComponents} creates and connects routing, replication, membership and the
 * other components of a cluster node.
 */
@NullMarked
package io.sierra.cluster.node;

import org.jspecify.annotations.NullMarked;
