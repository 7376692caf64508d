package io.sierra.storage.bucket;

import io.sierra.storage.Features;
import io.sierra.storage.erase.Erasure;
import io.sierra.storage.erase.Erasures;
import io.sierra.storage.index.BucketIndex;
import io.sierra.storage.segment.SegmentId;
import java.io.IOException;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableSet;
import java.util.TreeSet;

/** Orders that the {@link Eraser} carries out together, and how far that is. For one thread. */
final class EraseBatch {
    private final List<Erasure> orders;
    private final Erasures erasures = new Erasures();
    private final NavigableSet<Integer> segments = new TreeSet<>();
    private final EraseObstacles obstacles;
    private final CompactedSizes sizes = new CompactedSizes();

    /** First segment that may have dead entries; none does in a store that is no replica. */
    private final int firstUnexamined;

    private int examinedEnd;

    /**
     * Finds the segments of these orders.
     *
     * @param examinedSegments see {@link EraseNotes#examinedSegments}
     */
    EraseBatch(
            List<Erasure> orders,
            BucketFiles files,
            BucketIndex index,
            OrderLookups lookups,
            int examinedSegments)
            throws IOException {
        boolean isReplicated = files.features().has(Features.REPLICAS);
        this.orders = orders;
        this.obstacles = new EraseObstacles(files, index, orders, isReplicated);
        this.firstUnexamined = isReplicated ? examinedSegments : Integer.MAX_VALUE;
        this.examinedEnd = examinedSegments;
        for (Erasure order : orders) {
            erasures.add(order);
            lookups.addSegmentsOf(order, segments, obstacles);
            while (isReplicated && examinedEnd <= order.segmentNumber()) {
                segments.add(examinedEnd++);
            }
        }
    }

    /** The orders, made ready to judge events. */
    Erasures erasures() {
        return erasures;
    }

    int segmentsLeft() {
        return segments.size();
    }

    /** Number of the oldest segment that is left. */
    int nextSegment() {
        return segments.first();
    }

    /** The segments that are left, in ascending order. */
    NavigableSet<Integer> segments() {
        return Collections.unmodifiableNavigableSet(segments);
    }

    /** Number of tombstones. */
    int size() {
        return orders.size();
    }

    /** Sizes that segments will have after compaction, as far as they were measured. */
    CompactedSizes sizes() {
        return sizes;
    }

    /** Notes a segment as done, but for its damage. */
    void onDone(SegmentId segment, SegmentReplacer.Outcome outcome) throws IOException {
        if (!outcome.damage().isEmpty()) {
            obstacles.onDamage(segment, outcome.damage());
            if (segment.segmentNumber() >= firstUnexamined) {
                obstacles.onDamageAmongDeadEntries(segment, outcome.damage(), outcome.unsure());
                examinedEnd = Math.min(examinedEnd, segment.segmentNumber());
            }
        }
        segments.remove(segment.segmentNumber());
        sizes.remove(segment.segmentNumber());
    }

    /** {@link EraseNotes#examinedSegments} once no segment is left. */
    int examinedSegments() {
        return examinedEnd;
    }

    /** Orders that are carried out once no segment is left. */
    List<Erasure> carriedOut() {
        return orders.stream().filter(order -> obstacles.reasonOf(order) == null).toList();
    }

    /** The other ones, with the reason. */
    Map<Erasure, String> heldUp() {
        Map<Erasure, String> reasons = new LinkedHashMap<>();
        for (Erasure order : orders) {
            String reason = obstacles.reasonOf(order);
            if (reason != null) {
                reasons.put(order, reason);
            }
        }
        return reasons;
    }
}
