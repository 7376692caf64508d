package io.sierra.storage.read;

import io.sierra.protocol.id.EventId;
import io.sierra.protocol.id.PartitionKey;
import io.sierra.protocol.id.Partitioning;
import io.sierra.protocol.id.StreamId;
import io.sierra.storage.index.IndexPrefetchBatch;
import io.sierra.storage.index.StreamKey;
import io.sierra.storage.read.StoreReader.BucketReaders;
import java.io.IOException;
import org.jspecify.annotations.Nullable;

/**
 * Prefetches for a batch of upcoming reads across a whole store. Groups the reads by bucket, and
 * remembers their order so that each read gets its own lookup result.
 */
final class StoreBatchReadPrefetcher implements BatchReadPrefetcher {
    /** Maximum number of reads in one batch; larger batches are no faster. */
    private static final int MAX_READS = 32;

    private final Partitioning partitioning;
    private final BucketReaders buckets;
    private final @Nullable IndexPrefetchBatch[] byBucket;

    /** For each announced read, its bucket and its index in that bucket's batch. */
    private final int[] bucketIds = new int[MAX_READS];

    private final int[] batchIndexes = new int[MAX_READS];
    private int count;
    private boolean fetched;

    StoreBatchReadPrefetcher(Partitioning partitioning, BucketReaders buckets) {
        this.partitioning = partitioning;
        this.buckets = buckets;
        this.byBucket = new @Nullable IndexPrefetchBatch[partitioning.bucketCount()];
    }

    @Override
    public void addEventLookup(EventId id) {
        batchFor(partitioning.partitionNamedBy(id))
                .addEventLookup(id.mostSignificantBits(), id.leastSignificantBits());
    }

    @Override
    public void addVersionLookup(StreamId streamId, PartitionKey partitionKey) {
        int partitionId = partitioning.partitionOf(partitionKey);
        StreamKey stream = StreamKey.of(streamId, partitionId);
        batchFor(partitionId).addLastVersionLookup(stream.high(), stream.low());
    }

    @Override
    public void addStreamScan(StreamId streamId, PartitionKey partitionKey, long firstVersion) {
        int partitionId = partitioning.partitionOf(partitionKey);
        StreamKey stream = StreamKey.of(streamId, partitionId);
        batchFor(partitionId).addStreamLookup(stream.high(), stream.low(), firstVersion);
    }

    @Override
    public void addPartitionScan(int partitionId, long firstSequence) {
        batchFor(partitionId).addPartitionLookup(partitionId, firstSequence);
    }

    private IndexPrefetchBatch batchFor(int partitionId) {
        if (fetched) {
            reset();
        }
        int bucketId = partitioning.bucketOf(partitionId);
        IndexPrefetchBatch prefetch = byBucket[bucketId];
        if (prefetch == null) {
            prefetch = new IndexPrefetchBatch(MAX_READS);
            byBucket[bucketId] = prefetch;
        }
        if (count < MAX_READS) {
            bucketIds[count] = bucketId;
            batchIndexes[count] = prefetch.count();
            count++;
        }
        return prefetch;
    }

    private void reset() {
        for (IndexPrefetchBatch prefetch : byBucket) {
            if (prefetch != null) {
                prefetch.clear();
            }
        }
        count = 0;
        fetched = false;
    }

    @Override
    public void fetch() {
        if (fetched) {
            return;
        }
        fetched = true;
        for (int bucketId = 0; bucketId < byBucket.length; bucketId++) {
            IndexPrefetchBatch wanted = byBucket[bucketId];
            if (wanted != null && wanted.count() > 0) {
                fetch(bucketId, wanted);
            }
        }
    }

    private void fetch(int bucketId, IndexPrefetchBatch wanted) {
        try {
            var _ =
                    buckets.runRead(
                            bucketId,
                            () -> {
                                buckets.readerFor(/* partitionId= */ bucketId).prefetch(wanted);
                                return wanted;
                            });
        } catch (IOException _) {
            return; // the bucket is not open; the actual read reports that
        }
    }

    @Override
    public PrefetchedLookup lookupResult(int n) {
        IndexPrefetchBatch prefetch = n < count ? byBucket[bucketIds[n]] : null;
        return prefetch == null
                ? PrefetchedLookup.NONE
                : PrefetchedLookup.of(prefetch, batchIndexes[n]);
    }
}
