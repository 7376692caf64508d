/** The Raft-like replication protocol, free of I/O and threads. See {@link PartitionReplica}. */
@NullMarked
package io.sierra.cluster.partition;

import org.jspecify.annotations.NullMarked;
