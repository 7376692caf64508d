package io.sierra.storage.bucket;

import io.sierra.protocol.id.Partitioning;
import io.sierra.storage.resources.DiskSpaceGate;
import io.sierra.storage.resources.TombstoneHeapBudget;
import io.sierra.storage.write.BucketFiles;
import io.sierra.storage.write.CommitRule;
import java.util.random.RandomGenerator;

/**
 * The identity, settings and store-wide resources that a bucket is opened with. Nothing here
 * depends on the contents of the bucket's log.
 *
 * @param cacheBytes size of the stream head cache
 * @param random source of generated ids
 * @param quorum decides which durable entries are committed
 * @param tombstones the memory for pending tombstones, which all buckets share
 * @param bulkWrites the gate for large writes, which all buckets share
 */
public record BucketContext(
        int bucketId,
        Partitioning partitioning,
        BucketFiles files,
        CorruptionListener corruptionListener,
        long cacheBytes,
        RandomGenerator random,
        CommitRule quorum,
        TombstoneHeapBudget tombstones,
        DiskSpaceGate bulkWrites) {

    BucketContext with(BucketFiles newFiles, CommitRule newQuorum) {
        return new BucketContext(
                bucketId,
                partitioning,
                newFiles,
                corruptionListener,
                cacheBytes,
                random,
                newQuorum,
                tombstones,
                bulkWrites);
    }
}
