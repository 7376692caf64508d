/**
 * The state that the nodes of a cluster agree on, and the files that store it: the members, the
 * cluster size, the placement of replicas, and the protocol version and storage features in use.
 * Nodes spread this state in their handshakes, and {@code io.sierra.cluster.manager} acts on it.
 * Start with {@link Membership}, then {@link ReplicaPlacement}.
 */
@NullMarked
package io.sierra.cluster.membership;

import org.jspecify.annotations.NullMarked;
