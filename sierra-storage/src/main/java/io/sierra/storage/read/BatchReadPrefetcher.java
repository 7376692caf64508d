package io.sierra.storage.read;

import io.sierra.protocol.id.EventId;
import io.sierra.protocol.id.PartitionKey;
import io.sierra.protocol.id.StreamId;

/**
 * Prefetches for a batch of upcoming reads. {@link #fetch} overlaps their cache misses, which is
 * much faster in a store that exceeds the CPU caches. Reads give the same results without it. Not
 * thread-safe. Each {@link #hint} stays available until the next read is announced.
 */
public interface BatchReadPrefetcher {
    BatchReadPrefetcher NOTHING =
            new BatchReadPrefetcher() {
                @Override
                public void get(EventId id) {}

                @Override
                public void streamVersion(StreamId streamId, PartitionKey partitionKey) {}

                @Override
                public void scanStream(
                        StreamId streamId, PartitionKey partitionKey, long firstVersion) {}

                @Override
                public void scanPartition(int partitionId, long firstSequence) {}

                @Override
                public void fetch() {}

                @Override
                public PrefetchedLookup hint(int n) {
                    return PrefetchedLookup.NONE;
                }
            };

    /** Announces a call of {@link EventReader#get}. */
    void get(EventId id);

    /** Announces a call of {@link EventReader#streamVersion}. */
    void streamVersion(StreamId streamId, PartitionKey partitionKey);

    /** Announces a call of {@link EventReader#scanStream}. */
    void scanStream(StreamId streamId, PartitionKey partitionKey, long firstVersion);

    /** Announces a call of {@link EventReader#scanPartition}. */
    void scanPartition(int partitionId, long firstSequence);

    /** Prefetches the data for the announced reads. May block on disk, but never throws. */
    void fetch();

    /** Returns the last {@link #fetch}'s result for the {@code n}th announced read, from 0. */
    PrefetchedLookup hint(int n);
}
