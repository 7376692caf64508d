/**
 * Fills an empty node with a crash image of one donor's buckets. The receiver drives the transfer:
 * {@code CloneReceiver} runs a {@code DonorSearch}, and then downloads the store, bucket by bucket
 * and file by file. {@code CloneDonor} only answers requests. Both sides are state machines, whose
 * threads belong to {@code CloneService}. See docs/internals/replication.md#cloning.
 */
@NullMarked
package io.sierra.cluster.writers.internal.clone;

import org.jspecify.annotations.NullMarked;
