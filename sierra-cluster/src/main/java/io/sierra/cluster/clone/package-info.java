/**
 * Fills an empty node quickly by copying the data files of one other node, the <em>donor</em>,
 * instead of replicating every log entry. The receiver drives the transfer: {@code CloneReceiver}
 * finds a donor, and then downloads the store bucket by bucket and file by file. {@code CloneDonor}
 * only answers requests. Both are state machines, which {@link CloneService} runs; start there. See
 * docs/internals/replication.md#cloning.
 */
@NullMarked
package io.sierra.cluster.clone;

import org.jspecify.annotations.NullMarked;
