/**
 * One node of the event store, standalone or in a cluster: the layer between the server's commands
 * and the storage engine. Start with {@link Node}, the interface through which the server appends,
 * reads and learns of commits. Its implementation, {@link LocalNode}, opens the store and assembles
 * the subpackages, which never refer back to that class. {@link Node#cluster} has the operations
 * that involve other nodes, and {@link Node#storeStatus} has the reports for monitoring.
 *
 * <p>An append passes through {@code io.sierra.cluster.node}, {@code io.sierra.cluster.routing} to
 * the partition's leader, and {@code io.sierra.cluster.replica}, which runs the Raft-like protocol
 * of {@code io.sierra.cluster.partition}. Reads use {@code io.sierra.cluster.remote}, and consumers
 * learn of new events through {@code io.sierra.cluster.commit}. {@code io.sierra.cluster.manager}
 * decides which nodes are members.
 */
@NullMarked
package io.sierra.cluster;

import org.jspecify.annotations.NullMarked;
