package io.sierra.storage.bucket;

import io.sierra.protocol.id.Partitioning;
import io.sierra.storage.internal.BulkWriteGate;
import io.sierra.storage.internal.TombstoneBudget;
import java.util.random.RandomGenerator;

/**
 * A bucket's place in its store, and the resources that the store provides. Nothing here depends on
 * the contents of the bucket's log.
 *
 * @param cacheBytes size of the stream head cache
 * @param random source of generated ids
 * @param quorum decides which durable entries are committed
 * @param tombstones the memory for pending tombstones, which all buckets share
 * @param bulkWrites the gate for large writes, which all buckets share
 */
record BucketContext(
        int bucketId,
        Partitioning partitioning,
        BucketFiles files,
        DamageListener damageListener,
        long cacheBytes,
        RandomGenerator random,
        Quorum quorum,
        TombstoneBudget tombstones,
        BulkWriteGate bulkWrites) {}
