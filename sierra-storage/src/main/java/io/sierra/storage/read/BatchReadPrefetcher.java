package io.sierra.storage.read;

import io.sierra.protocol.id.EventId;
import io.sierra.protocol.id.PartitionKey;
import io.sierra.protocol.id.StreamId;

/**
 * Prefetches for a batch of upcoming reads. {@link #fetch} overlaps their cache misses, which is
 * much faster in a store that exceeds the CPU caches. Reads give the same results without it. Not
 * thread-safe. Each {@link #lookupResult} stays available until the next read is announced.
 */
public interface BatchReadPrefetcher {
    BatchReadPrefetcher NOTHING =
            new BatchReadPrefetcher() {
                @Override
                public void addEventLookup(EventId id) {}

                @Override
                public void addVersionLookup(StreamId streamId, PartitionKey partitionKey) {}

                @Override
                public void addStreamScan(
                        StreamId streamId, PartitionKey partitionKey, long firstVersion) {}

                @Override
                public void addPartitionScan(int partitionId, long firstSequence) {}

                @Override
                public void fetch() {}

                @Override
                public PrefetchedLookup lookupResult(int n) {
                    return PrefetchedLookup.NONE;
                }
            };

    /** Announces a call of {@link EventReader#get}. */
    void addEventLookup(EventId id);

    /** Announces a call of {@link EventReader#streamVersion}. */
    void addVersionLookup(StreamId streamId, PartitionKey partitionKey);

    /** Announces a call of {@link EventReader#scanStream}. */
    void addStreamScan(StreamId streamId, PartitionKey partitionKey, long firstVersion);

    /** Announces a call of {@link EventReader#scanPartition}. */
    void addPartitionScan(int partitionId, long firstSequence);

    /** Prefetches the data for the announced reads. May block on disk, but never throws. */
    void fetch();

    /** Returns the last {@link #fetch}'s result for the {@code n}th announced read, from 0. */
    PrefetchedLookup lookupResult(int n);
}
