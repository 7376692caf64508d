/**
 * The Raft-like consensus protocol that replicates the log of one partition: leader election, log
 * replication, leadership transfer and membership changes. It is a state machine without I/O,
 * threads or clocks, which {@code io.sierra.cluster.replica} runs. Start with {@link
 * PartitionReplica}. Labels such as "rule E1" refer to docs/internals/replication.md.
 */
@NullMarked
package io.sierra.cluster.partition;

import org.jspecify.annotations.NullMarked;
