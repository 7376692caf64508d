/**
 * Connects the replication state machine of {@code io.sierra.cluster.partition} to the disk, the
 * network and client appends. Each writer thread of the store runs an event loop, {@link
 * ReplicaAgent}, for the replicas in its buckets. Start with {@link ReplicaManager}, then {@code
 * LocalReplica}.
 */
@NullMarked
package io.sierra.cluster.replica;

import org.jspecify.annotations.NullMarked;
