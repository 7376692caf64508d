package io.sierra.storage.read;

import io.sierra.protocol.id.EventId;
import io.sierra.protocol.id.PartitionKey;
import io.sierra.protocol.id.Partitioning;
import io.sierra.protocol.id.StreamId;
import io.sierra.storage.index.Prefetch;
import io.sierra.storage.read.StoreReader.BucketReaders;
import java.io.IOException;
import org.jspecify.annotations.Nullable;

/** Groups announced reads into one prefetch batch per bucket, and remembers their order. */
final class StoreReadAhead implements ReadAhead {
    /** Maximum number of reads in one batch; larger batches are no faster. */
    private static final int MAX_READS = 32;

    private final Partitioning partitioning;
    private final BucketReaders buckets;
    private final @Nullable Prefetch[] byBucket;

    /** For each announced read, its bucket and its index in that bucket's batch. */
    private final int[] bucketIds = new int[MAX_READS];

    private final int[] batchIndexes = new int[MAX_READS];
    private int count;
    private boolean fetched;

    StoreReadAhead(Partitioning partitioning, BucketReaders buckets) {
        this.partitioning = partitioning;
        this.buckets = buckets;
        this.byBucket = new @Nullable Prefetch[partitioning.bucketCount()];
    }

    @Override
    public void get(EventId id) {
        batchFor(partitioning.partitionNamedBy(id))
                .addEvent(id.mostSignificantBits(), id.leastSignificantBits());
    }

    @Override
    public void streamVersion(StreamId streamId, PartitionKey partitionKey) {
        int partitionId = partitioning.partitionOf(partitionKey);
        StreamKey stream = StreamKey.of(streamId, partitionId);
        batchFor(partitionId).addStreamEnd(stream.high(), stream.low());
    }

    @Override
    public void scanStream(StreamId streamId, PartitionKey partitionKey, long firstVersion) {
        int partitionId = partitioning.partitionOf(partitionKey);
        StreamKey stream = StreamKey.of(streamId, partitionId);
        batchFor(partitionId).addStream(stream.high(), stream.low(), firstVersion);
    }

    @Override
    public void scanPartition(int partitionId, long firstSequence) {
        batchFor(partitionId).addPartition(partitionId, firstSequence);
    }

    private Prefetch batchFor(int partitionId) {
        if (fetched) {
            reset();
        }
        int bucketId = partitioning.bucketOf(partitionId);
        Prefetch prefetch = byBucket[bucketId];
        if (prefetch == null) {
            prefetch = new Prefetch(MAX_READS);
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
        for (Prefetch prefetch : byBucket) {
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
            Prefetch wanted = byBucket[bucketId];
            if (wanted != null && wanted.count() > 0) {
                fetch(bucketId, wanted);
            }
        }
    }

    private void fetch(int bucketId, Prefetch wanted) {
        try {
            var _ =
                    buckets.read(
                            bucketId,
                            () -> {
                                buckets.of(/* partitionId= */ bucketId).prefetch(wanted);
                                return wanted;
                            });
        } catch (IOException _) {
            return; // the bucket is not open; the actual read reports that
        }
    }

    @Override
    public ReadHint hint(int n) {
        Prefetch prefetch = n < count ? byBucket[bucketIds[n]] : null;
        return prefetch == null ? ReadHint.NONE : ReadHint.of(prefetch, batchIndexes[n]);
    }
}
