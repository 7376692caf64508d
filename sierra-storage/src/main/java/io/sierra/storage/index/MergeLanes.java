package io.sierra.storage.index;

import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Has sorted files of a bucket merged in the background, those of its indexes or of its catalogue.
 * Parts and short merges have one thread, long merges another; no two are of the same segments.
 *
 * <p>The more files wait in a bucket, the less its merges rest: merges that are slower than appends
 * never end.
 */
public final class MergeLanes implements AutoCloseable {
    /** Merges of a lane that may be due without being late. */
    private static final int MAX_WAITING = 2;

    /** Ended segments whose parts may wait without being late. */
    private static final int MAX_UNJOINED = 1;

    /** The files that are merged. */
    public interface Merged {
        /** Those of whole segments, from segment 0 up to the first that has none. Any thread. */
        List<SegmentRange> ranges();

        /** Number of ended segments that are still in parts. Any thread. */
        int unjoined();

        /** Joins the parts of the oldest ended segment; false if there is none. */
        boolean joinNext(Supplier<WritePace> pace) throws IOException;

        /** Merges the files of these segments; false if that is not to be done now. */
        boolean merge(SegmentRange range, Supplier<WritePace> pace) throws IOException;

        /** Notes that a merge has ended, so that its segments are free for others. */
        default void onMerged() {}
    }

    /** A merge of segments that no other merge has. */
    interface Merge {
        boolean of(SegmentRange range) throws IOException;
    }

    private final Merged files;
    private final IndexOptions options;
    private final MergePlan plan;
    private final BackgroundTask joining;
    private final BackgroundTask mergingShort;
    private final BackgroundTask mergingLong;

    /** All lanes of the bucket, these among them: they share their threads, and so their haste. */
    private final List<MergeLanes> ofBucket;

    /** Segments of the merges that are under way; under its lock. */
    private final List<SegmentRange> claimed = new ArrayList<>();

    private MergeLanes(String name, Merged files, IndexOptions options, List<MergeLanes> ofBucket) {
        this.files = files;
        this.options = options;
        this.ofBucket = ofBucket;
        plan = new MergePlan(options.fanOut(), options.maxRunSegments());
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

    /** The first lanes of a bucket; they merge nothing before they are asked to. */
    static MergeLanes of(String name, Merged files, IndexOptions options) {
        return of(name, files, options, new CopyOnWriteArrayList<>());
    }

    /** Lanes for further files of the same bucket. */
    MergeLanes forOthers(String name, Merged others) {
        return of(name, others, options, ofBucket);
    }

    private static MergeLanes of(
            String name, Merged files, IndexOptions options, List<MergeLanes> ofBucket) {
        MergeLanes lanes = new MergeLanes(name, files, options, ofBucket);
        ofBucket.add(lanes);
        return lanes;
    }

    /** Requests whatever is due. Any thread. */
    public void request() {
        List<SegmentRange> ranges = files.ranges();
        if (files.unjoined() > 0) joining.request();
        mergingShort.request();
        if (plan.nextLong(ranges).isPresent()) mergingLong.request();
    }

    /** Whether merges of the bucket are slower than its appends. Any thread. */
    boolean isLate() {
        return isShortLate() || isLongLate();
    }

    /** Whether more files of short merges wait than look-ups should have to ask. */
    private boolean isShortLate() {
        return ofBucket.stream()
                .anyMatch(lanes ->
                        lanes.files.unjoined() > MAX_UNJOINED
                                || plan.hasMoreShort(lanes.files.ranges(), MAX_WAITING));
    }

    private boolean isLongLate() {
        return ofBucket.stream()
                .anyMatch(lanes -> plan.hasMoreLong(lanes.files.ranges(), MAX_WAITING));
    }

    /** Last failure, null once the work has succeeded. */
    @Nullable String lastError() {
        return Stream.of(joining, mergingShort, mergingLong)
                .map(BackgroundTask::lastError)
                .filter(Objects::nonNull)
                .findFirst()
                .orElse(null);
    }

    /** Whether merges are to end. */
    boolean isStopped() {
        return mergingShort.isClosed();
    }

    /** Joins what is to be joined, in this thread and without a rest, and no more afterwards. */
    void finishJoining() {
        joining.finish();
    }

    /** Begins no more merges, and waits for those under way: they are to ask {@link #isStopped}. */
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
                () -> joining.isClosed() || isShortLate() ? WritePace.PROMPT : WritePace.STEADY;
        return afterMerge(files.joinNext(pace));
    }

    private boolean mergeShort() throws IOException {
        Supplier<WritePace> pace = () -> pace(isShortLate(), options.merging());
        return merge(MergePlan::nextShort, range -> files.merge(range, pace));
    }

    private boolean mergeLong() throws IOException {
        Supplier<WritePace> pace = () -> pace(isLongLate(), options.mergingLong());
        return merge(MergePlan::nextLong, range -> files.merge(range, pace));
    }

    private static WritePace pace(boolean isLate, BackgroundExecutor thread) {
        if (isLate) return WritePace.PROMPT;
        return thread.isWaitedFor() ? WritePace.STEADY : WritePace.LEISURELY;
    }

    /** Choice among neighbours that no merge has. */
    interface Choice {
        Optional<SegmentRange> among(MergePlan plan, List<SegmentRange> free);
    }

    /** Claims the segments that are chosen while they are merged; false if nothing was merged. */
    boolean merge(Choice choice, Merge merge) throws IOException {
        Optional<SegmentRange> due = claim(choice);
        if (due.isEmpty()) return false;
        boolean isMerged;
        try {
            isMerged = merge.of(due.get());
        } finally {
            synchronized (claimed) {
                claimed.remove(due.get());
            }
        }
        return afterMerge(isMerged);
    }

    private boolean afterMerge(boolean isMerged) {
        if (isMerged) {
            request();
            files.onMerged();
        }
        return isMerged;
    }

    private Optional<SegmentRange> claim(Choice choice) {
        synchronized (claimed) {
            List<List<SegmentRange>> stretches = new ArrayList<>(List.of(new ArrayList<>()));
            for (SegmentRange range : files.ranges()) {
                if (claimed.stream().anyMatch(range::overlaps)) stretches.add(new ArrayList<>());
                else stretches.getLast().add(range);
            }
            Optional<SegmentRange> due =
                    stretches.stream()
                            .flatMap(free -> choice.among(plan, free).stream())
                            .findFirst();
            due.ifPresent(claimed::add);
            return due;
        }
    }
}
