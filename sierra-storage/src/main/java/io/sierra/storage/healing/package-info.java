/**
 * <i>Healing</i> repairs the corrupt segments of a running cluster node with log entries from other
 * replicas. Each entry holds the digest of its predecessor, so the node can verify what it fetches
 * against its own hash chain. Start with {@code BucketHealer} for the steps, then {@code
 * SegmentHealer}. The cluster module transfers the entries; see
 * docs/internals/replication.md#healing.
 */
@NullMarked
package io.sierra.storage.healing;

import org.jspecify.annotations.NullMarked;
