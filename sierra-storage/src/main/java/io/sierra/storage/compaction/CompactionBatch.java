package io.sierra.storage.compaction;

import io.sierra.storage.erase.Tombstone;
import io.sierra.storage.erase.TombstoneSet;
import io.sierra.storage.index.BucketIndex;
import io.sierra.storage.meta.FormatFeatures;
import io.sierra.storage.segment.SegmentId;
import io.sierra.storage.write.BucketFiles;
import java.io.IOException;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableSet;
import java.util.TreeSet;
import java.util.function.Predicate;

/** Tombstones that are compacted together, and the progress of that work. Not thread-safe. */
final class CompactionBatch {
    private final List<Tombstone> tombstones;
    private final TombstoneSet erasures = new TombstoneSet();
    private final NavigableSet<Integer> segments = new TreeSet<>();
    private final BlockedTombstoneFinder blockedFinder;
    private final SmallestSegmentChooser sizes = new SmallestSegmentChooser();

    /** First segment that may hold obsolete entries. Only replicated stores have such entries. */
    private final int firstUnexamined;

    private int examinedEnd;

    /**
     * Finds the segments that the tombstones affect.
     *
     * @param isApplied selects tombstones that need only the removal of obsolete entries
     * @param examinedSegments see {@link CompactionCheckpoint#examinedSegments}
     */
    CompactionBatch(
            List<Tombstone> tombstones,
            BucketFiles files,
            BucketIndex index,
            TombstonedEventLocator lookups,
            Predicate<Tombstone> isApplied,
            int examinedSegments)
            throws IOException {
        boolean isReplicated = files.features().isEnabled(FormatFeatures.REPLICAS);
        this.tombstones = tombstones;
        this.blockedFinder = new BlockedTombstoneFinder(files, index, tombstones, isReplicated);
        this.firstUnexamined = isReplicated ? examinedSegments : Integer.MAX_VALUE;
        this.examinedEnd = examinedSegments;
        for (Tombstone tombstone : tombstones) {
            erasures.add(tombstone);
            if (!isApplied.test(tombstone)) {
                lookups.addSegmentsOf(tombstone, segments, blockedFinder);
            }
            while (isReplicated && examinedEnd <= tombstone.segmentNumber()) {
                segments.add(examinedEnd++);
            }
        }
    }

    /** Returns the batch's tombstones, indexed for matching against events. */
    TombstoneSet erasures() {
        return erasures;
    }

    int segmentsLeft() {
        return segments.size();
    }

    int nextSegment() {
        return segments.first();
    }

    /** Returns the segments that remain to be compacted, in ascending order. */
    NavigableSet<Integer> segments() {
        return Collections.unmodifiableNavigableSet(segments);
    }

    int size() {
        return tombstones.size();
    }

    /** Returns the chooser that tracks the segments' measured sizes after compaction. */
    SmallestSegmentChooser sizes() {
        return sizes;
    }

    /** Marks a segment as compacted, and blocks the tombstones that its corrupt parts affect. */
    void onDone(SegmentId segment, CompactedSegmentInstaller.Outcome outcome) throws IOException {
        if (!outcome.corruption().isEmpty()) {
            blockedFinder.onCorruption(segment, outcome.corruption());
            if (segment.segmentNumber() >= firstUnexamined) {
                blockedFinder.onCorruptionAmongObsoleteEntries(
                        segment, outcome.corruption(), outcome.unsure());
                examinedEnd = Math.min(examinedEnd, segment.segmentNumber());
            }
        }
        segments.remove(segment.segmentNumber());
        sizes.remove(segment.segmentNumber());
    }

    /**
     * Returns the value for {@link CompactionCheckpoint#examinedSegments} once the batch is
     * complete.
     */
    int examinedSegments() {
        return examinedEnd;
    }

    /** Returns the tombstones that are fully applied once the batch is complete. */
    List<Tombstone> applied() {
        return tombstones.stream()
                .filter(tombstone -> blockedFinder.reasonOf(tombstone) == null)
                .toList();
    }

    /** Returns the tombstones that corruption blocks, each with the reason. */
    Map<Tombstone, String> blocked() {
        Map<Tombstone, String> reasons = new LinkedHashMap<>();
        for (Tombstone tombstone : tombstones) {
            String reason = blockedFinder.reasonOf(tombstone);
            if (reason != null) {
                reasons.put(tombstone, reason);
            }
        }
        return reasons;
    }
}
