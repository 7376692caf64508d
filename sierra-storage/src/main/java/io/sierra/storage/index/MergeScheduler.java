package io.sierra.storage.index;

import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Schedules the background merges of a bucket's index or catalogue files on two threads: one for
 * short merges, including those of a segment's parts, and one for long merges. Concurrent merges
 * never share a segment.
 *
 * <p>Throttling is reduced as the backlog grows, so that merges keep up with appends.
 */
public final class MergeScheduler implements AutoCloseable {
    /** Number of merges that may be due on one thread before they count as a backlog. */
    private static final int MAX_WAITING = 2;

    /** Number of sealed segments that may wait to be joined before they count as a backlog. */
    private static final int MAX_UNJOINED = 1;

    /** The set of files that a scheduler merges. */
    public interface Merged {
        /** Returns the ranges of whole-segment files, up to the first gap. Thread-safe. */
        List<SegmentRange> ranges();

        /** Returns the files that expiry has left much smaller than their successors. */
        default Set<SegmentRange> shrunkenFiles() {
            return Set.of();
        }

        /** Returns the number of sealed segments whose parts are not joined yet. Thread-safe. */
        int unjoinedSegmentCount();

        /** Joins the parts of the oldest sealed segment; returns false if there is none. */
        boolean joinNextSegmentParts(Supplier<WritePace> pace) throws IOException;

        /** Merges the files of a segment range; returns false if the merge should not run now. */
        boolean merge(SegmentRange range, Supplier<WritePace> pace) throws IOException;

        /** Called after a merge has finished and released its segments. */
        default void onMerged() {}
    }

    /** Merges a claimed segment range; returns false if nothing was merged. */
    interface Merge {
        boolean merge(SegmentRange range) throws IOException;
    }

    private final Merged files;
    private final IndexOptions options;
    private final TieredMergePolicy plan;
    private final BackgroundTask joining;
    private final BackgroundTask mergingShort;
    private final BackgroundTask mergingLong;

    /** All schedulers of the bucket, including this one. They share threads, and so throttling. */
    private final List<MergeScheduler> bucketLanes;

    /** Segment ranges of the merges in progress. Guarded by its own monitor. */
    private final List<SegmentRange> claimed = new ArrayList<>();

    private MergeScheduler(
            String name, Merged files, IndexOptions options, List<MergeScheduler> bucketLanes) {
        this.files = files;
        this.options = options;
        this.bucketLanes = bucketLanes;
        plan = new TieredMergePolicy(options.fanOut(), options.maxRunSegments());
        joining =
                new BackgroundTask(
                        "joining the index parts of " + name,
                        options.merging(),
                        options,
                        this::join);
        mergingShort =
                new BackgroundTask(
                        "merging the index files of " + name,
                        options.merging(),
                        options,
                        this::mergeShort);
        mergingLong =
                new BackgroundTask(
                        "merging the large index files of " + name,
                        options.mergingLong(),
                        options,
                        this::mergeLong);
    }

    /** Creates the first scheduler of a bucket, which is idle until {@link #scheduleDueMerges}. */
    static MergeScheduler of(String name, Merged files, IndexOptions options) {
        return of(name, files, options, new CopyOnWriteArrayList<>());
    }

    /** Creates a scheduler for another set of files in the same bucket. */
    MergeScheduler forOthers(String name, Merged others) {
        return of(name, others, options, bucketLanes);
    }

    private static MergeScheduler of(
            String name, Merged files, IndexOptions options, List<MergeScheduler> bucketLanes) {
        MergeScheduler lanes = new MergeScheduler(name, files, options, bucketLanes);
        bucketLanes.add(lanes);
        return lanes;
    }

    /** Schedules all joins and merges that are due. Thread-safe. */
    public void scheduleDueMerges() {
        List<SegmentRange> ranges = files.ranges();
        if (files.unjoinedSegmentCount() > 0) joining.schedule();
        mergingShort.schedule();
        if (nextLong(plan, ranges).isPresent()) mergingLong.schedule();
    }

    /** Returns true if the bucket's merges are falling behind its appends. Thread-safe. */
    boolean isLate() {
        return hasShortBacklog() || hasLongBacklog();
    }

    /** Returns true if so many small files await merging that lookups would slow down. */
    private boolean hasShortBacklog() {
        return bucketLanes.stream()
                .anyMatch(lanes ->
                        lanes.files.unjoinedSegmentCount() > MAX_UNJOINED
                                || plan.hasMoreShort(lanes.files.ranges(), MAX_WAITING));
    }

    private boolean hasLongBacklog() {
        return bucketLanes.stream()
                .anyMatch(lanes -> plan.hasMoreLong(lanes.files.ranges(), MAX_WAITING));
    }

    /** Returns the message of the last failure, or null once that work has succeeded. */
    @Nullable String lastError() {
        return Stream.of(joining, mergingShort, mergingLong)
                .map(BackgroundTask::lastError)
                .filter(Objects::nonNull)
                .findFirst()
                .orElse(null);
    }

    boolean isStopped() {
        return mergingShort.isClosed();
    }

    /** Runs the pending joins on this thread without throttling, and schedules no more. */
    void finishJoining() {
        joining.finish();
    }

    /** Stops scheduling and waits for running merges, which must poll {@link #isStopped}. */
    @Override
    public void close() {
        joining.stop();
        mergingShort.stop();
        mergingLong.stop();
        joining.close();
        mergingShort.close();
        mergingLong.close();
    }

    private boolean join() throws IOException {
        Supplier<WritePace> pace =
                () -> joining.isClosed() || hasShortBacklog() ? WritePace.PROMPT : WritePace.STEADY;
        return afterMerge(files.joinNextSegmentParts(pace));
    }

    private boolean mergeShort() throws IOException {
        Supplier<WritePace> pace = () -> pace(hasShortBacklog(), options.merging());
        return merge(TieredMergePolicy::nextShort, range -> files.merge(range, pace));
    }

    private boolean mergeLong() throws IOException {
        Supplier<WritePace> pace = () -> pace(hasLongBacklog(), options.mergingLong());
        return merge(this::nextLong, range -> files.merge(range, pace));
    }

    private Optional<SegmentRange> nextLong(TieredMergePolicy policy, List<SegmentRange> ranges) {
        return policy.nextLong(ranges).or(() -> policy.nextShrunken(ranges, files.shrunkenFiles()));
    }

    private static WritePace pace(boolean isLate, BackgroundExecutor thread) {
        if (isLate) return WritePace.PROMPT;
        return thread.hasWaitingTask() ? WritePace.STEADY : WritePace.LEISURELY;
    }

    /** Selects the next merge from adjacent ranges that no other merge has claimed. */
    interface MergeSelector {
        Optional<SegmentRange> select(TieredMergePolicy plan, List<SegmentRange> free);
    }

    /** Selects, claims and merges a segment range; returns false if nothing was merged. */
    boolean merge(MergeSelector selector, Merge merge) throws IOException {
        Optional<SegmentRange> due = claim(selector);
        if (due.isEmpty()) return false;
        boolean isMerged;
        try {
            isMerged = merge.merge(due.get());
        } finally {
            synchronized (claimed) {
                claimed.remove(due.get());
            }
        }
        return afterMerge(isMerged);
    }

    private boolean afterMerge(boolean isMerged) {
        if (isMerged) {
            scheduleDueMerges();
            files.onMerged();
        }
        return isMerged;
    }

    private Optional<SegmentRange> claim(MergeSelector selector) {
        synchronized (claimed) {
            List<List<SegmentRange>> freeSpans = new ArrayList<>(List.of(new ArrayList<>()));
            for (SegmentRange range : files.ranges()) {
                if (claimed.stream().anyMatch(range::overlaps)) freeSpans.add(new ArrayList<>());
                else freeSpans.getLast().add(range);
            }
            Optional<SegmentRange> due =
                    freeSpans.stream()
                            .flatMap(free -> selector.select(plan, free).stream())
                            .findFirst();
            due.ifPresent(claimed::add);
            return due;
        }
    }
}
