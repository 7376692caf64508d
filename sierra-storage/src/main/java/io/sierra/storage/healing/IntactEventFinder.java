package io.sierra.storage.healing;

import io.sierra.storage.bucket.Bucket;
import io.sierra.storage.bucket.BucketStore;
import io.sierra.storage.bucket.HealableBucket;
import io.sierra.storage.segment.SegmentCheckpoint.Position;
import io.sierra.storage.segment.SequenceSet;
import java.io.IOException;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * Determines which events a node still has despite corruption and accepted data losses, so that an
 * operator can tell whether its data directory is still needed. Reads nothing in an intact store.
 * Not thread-safe.
 */
public final class IntactEventFinder {
    private final List<Bucket> buckets;
    private final Map<Integer, Findings> byBucket = new HashMap<>();

    /** What is known about a bucket, until the bucket is reopened. */
    private record Findings(
            BucketStore store, AcceptedDataLossFinder gaps, Map<Integer, Position> intactEnds) {}

    public IntactEventFinder(List<Bucket> buckets) {
        this.buckets = buckets;
    }

    private Findings findingsOf(HealableBucket bucket) {
        return byBucket.compute(
                bucket.store().bucketId(),
                (_, last) ->
                        last != null && last.store.equals(bucket.store())
                                ? last
                                : new Findings(
                                        bucket.store(),
                                        new AcceptedDataLossFinder(),
                                        new HashMap<>()));
    }

    /**
     * Continues the search for accepted losses, by at most one segment of each bucket.
     *
     * @return the lost sequences by partition id, or null if the search is incomplete
     */
    public @Nullable Map<Integer, SequenceSet> findLostSequences() throws IOException {
        Map<Integer, SequenceSet> all = new TreeMap<>();
        boolean isComplete = true;
        for (Bucket bucket : buckets) {
            HealableBucket open = HealableBucket.of(bucket);
            if (open != null && bucket.mayHaveAcceptedLoss()) {
                AcceptedDataLossFinder finder = findingsOf(open).gaps;
                isComplete &= finder.step(open);
                all.putAll(finder.gaps());
            }
        }
        return isComplete ? all : null;
    }

    /**
     * Returns the position after the last intact entry of an offline partition, even if that entry
     * follows corruption. Returns null if the bucket is not open, so that its files are unknown.
     */
    public @Nullable Position endOfIntactEntries(int partitionId) throws IOException {
        HealableBucket bucket = HealableBucket.of(buckets.get(partitionId % buckets.size()));
        if (bucket == null) {
            return null;
        }
        Map<Integer, Position> ends = findingsOf(bucket).intactEnds;
        if (!ends.containsKey(partitionId)) {
            ends.putAll(findIntactEnds(bucket));
        }
        return ends.get(partitionId);
    }

    /** Makes {@link #endOfIntactEntries} read the files again, which may have received entries. */
    public void clearCachedEnds() {
        byBucket.values().forEach(findings -> findings.intactEnds.clear());
    }

    private static Map<Integer, Position> findIntactEnds(HealableBucket bucket) throws IOException {
        Set<Integer> wanted = new HashSet<>(bucket.partitionIds());
        wanted.removeIf(id -> bucket.store().corruptionOf(id) == null);
        Map<Integer, Position> ends = new HashMap<>();
        for (int number = bucket.openSegment().number();
                number >= 0 && ends.size() < wanted.size();
                number--) {
            SegmentCorruptionScan scan = SegmentCorruptionScan.of(bucket, number);
            wanted.forEach(id -> ends.computeIfAbsent(id, _ -> intactEndIn(scan, id)));
        }
        wanted.forEach(id -> ends.putIfAbsent(id, Position.empty(id)));
        return ends;
    }

    /** Returns null if the last intact entry may be anywhere in the earlier segments. */
    private static @Nullable Position intactEndIn(SegmentCorruptionScan scan, int partitionId) {
        List<HashChainFragment> fragments = scan.fragmentsOf(partitionId);
        if (!fragments.isEmpty()) {
            return fragments.getLast().end();
        }
        List<Position> checkpoint = scan.checkpoint();
        Position start =
                checkpoint == null ? null : HashChainFragment.positionIn(checkpoint, partitionId);
        return start == null || start.corrupted() ? null : start;
    }
}
