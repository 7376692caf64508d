package io.sierra.storage.compaction;

import io.sierra.storage.erase.Expiry;
import io.sierra.storage.erase.Tombstone;
import io.sierra.storage.index.BucketIndex;
import io.sierra.storage.index.FoundEvent;
import io.sierra.storage.index.FrameLocation;
import io.sierra.storage.index.StreamKey;
import java.io.IOException;
import java.util.Set;
import java.util.function.IntFunction;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * Uses the indexes to locate the events that tombstones cover, for compaction.
 *
 * @param corruption returns why a partition is offline, or null
 */
public record TombstonedEventLocator(BucketIndex index, IntFunction<@Nullable String> corruption) {

    /** Adds the numbers of the segments that may hold events covered by the tombstone. */
    void addSegmentsOf(
            Tombstone tombstone, Set<Integer> segments, BlockedTombstoneFinder blockedFinder)
            throws IOException {
        if (tombstone.expiry() instanceof Expiry.Prefix) {
            int last = segmentOf(tombstone.partitionId(), tombstone.lastSequence());
            int first = Math.max(0, segmentOf(tombstone.partitionId(), tombstone.firstSequence()));
            IntStream.rangeClosed(first, last).forEach(segments::add);
        }
        for (Tombstone part : tombstone.splitByStream()) {
            StreamKey key = StreamKey.of(part.streamId(), part.partitionId());
            FoundEvent found = new FoundEvent();
            long wanted = part.lastVersion();
            while (wanted >= part.firstVersion()) {
                long version = index.lastStreamVersionUpTo(key.high(), key.low(), wanted, found);
                String loss = version < wanted ? corruption.apply(part.partitionId()) : null;
                if (loss != null) {
                    blockedFinder.onMissing(tombstone, wanted, loss);
                }
                if (version < part.firstVersion()) {
                    break;
                }
                segments.add(FrameLocation.segmentNumber(found.location()));
                wanted = found.firstNumberInSegment() - 1;
            }
        }
    }

    /** Returns the segment of the last event at or before the sequence, or -1 if none. */
    private int segmentOf(int partitionId, long sequence) throws IOException {
        FoundEvent found = new FoundEvent();
        return index.lastSequenceUpTo(partitionId, sequence, found) < 0
                ? -1
                : FrameLocation.segmentNumber(found.location());
    }

    /** Returns true unless a later version of the stream is durably stored. */
    public boolean isLastStreamVersion(long keyHigh, long keyLow, long version) throws IOException {
        FoundEvent found = new FoundEvent();
        long later = index.lastStreamVersionUpTo(keyHigh, keyLow, version + 1, found);
        if (later <= version) {
            later = index.lastStreamVersionUpTo(keyHigh, keyLow, Long.MAX_VALUE, found);
        }
        return later <= version || !found.isInFlushedIndex();
    }
}
