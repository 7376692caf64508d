package io.sierra.storage.healing;

import io.sierra.storage.bucket.Bucket;
import io.sierra.storage.bucket.BucketReopener;
import io.sierra.storage.bucket.BucketStore;
import io.sierra.storage.bucket.HealableBucket;
import io.sierra.storage.healing.HealingStatus.Problem;
import io.sierra.storage.healing.HealingStatus.Remedy;
import io.sierra.storage.healing.HealingTask.Stage;
import io.sierra.storage.io.StorageUnavailableException;
import io.sierra.storage.segment.SegmentCheckpoint;
import io.sierra.storage.segment.SegmentId;
import io.sierra.storage.write.SegmentRollPolicy;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.IntSupplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Coordinates the healing of one bucket, which replaces corrupt data with log entries from other
 * replicas. Decides which segments need healing, and when the partitions come back online. Not
 * thread-safe.
 *
 * <pre>
 * step                                        after a crash
 * check the segment twice                     the next read finds the corruption again
 * write damage.json and healing.json          the partitions stay offline, and healing resumes
 * fetch the entries, and write a copy         the copy is deleted
 * rename the copy over the segment            either file exists; the segment is reindexed
 * reindex the segment, if necessary           likewise
 * clear damage.json, and reopen the bucket    the segment is checked and reindexed once more
 * clear healing.json
 * </pre>
 */
final class BucketHealer {
    private static final Logger LOG = LoggerFactory.getLogger(BucketHealer.class);

    /** How long a full open segment may stall the bucket while that segment awaits healing. */
    private static final long KEEP_OPEN_MILLIS = 30_000;

    private static final long RETRY_MILLIS = 1_000;

    private final Bucket source;
    private final HealingContext context;
    private final HealingTaskSet tasks;

    /**
     * For each offline partition, its count of failures when its tasks were last created. A higher
     * count means a new failure, which may need further tasks.
     */
    private final Map<Integer, Integer> handledFailureCounts = new HashMap<>();

    /**
     * The store that {@link #handledFailureCounts} refers to, and the time when it was first seen.
     */
    private @Nullable BucketStore store;

    private long openedMillis;

    /** The segment in which recovery has lost the end of a log, or -1. */
    private int patchableSegment = -1;

    private boolean patchesOpenSegment;
    private @Nullable BucketReopener reopening;
    private long nextReopeningMillis = Long.MIN_VALUE;
    private long healedSegments;

    BucketHealer(Bucket source, HealableBucket bucket, HealingContext context) throws IOException {
        this.source = source;
        this.context = context;
        this.tasks = new HealingTaskSet(bucket, context);
        HealingTaskRunner.deleteTemporaryFiles(bucket, tasks);
    }

    HealingTaskSet tasks() {
        return tasks;
    }

    /** Runs the next step of each task. Returns true if any task has advanced. */
    boolean step(IntSupplier rewritesOfNode) throws IOException {
        if (reopening != null && !reopening.isDone()) {
            return false;
        }
        HealableBucket bucket = HealableBucket.of(source);
        if (bucket == null || source.activePartitionRemoval() != null) {
            return false;
        }
        if (bucket.store().failure() != null) {
            throw new IOException(
                    "the bucket has stopped after a failed write, and needs a restart");
        }
        if (reopening != null) {
            onReopened(bucket, reopening.failure());
        }
        createTasksForOfflinePartitions(bucket);
        if (bucket.isPlaceholder()) {
            tasks.all().forEach(tasks::dismiss);
        }
        boolean hasAdvanced = false;
        for (HealingTask task : tasks.all()) {
            if (task.dueMillis <= context.now() && !context.isCancelled().getAsBoolean()) {
                int rewrites = rewritesOfNode.getAsInt();
                HealingTaskRunner runner =
                        new HealingTaskRunner(bucket, tasks, context, rewrites, patchesOpenSegment);
                hasAdvanced |= run(task, runner);
            }
        }
        if (!hasAdvanced && context.now() >= nextReopeningMillis) {
            reopenIfReady(bucket);
        }
        return hasAdvanced;
    }

    private boolean run(HealingTask task, HealingTaskRunner runner) {
        Stage before = task.stage;
        try {
            runner.run(task);
        } catch (HealingException e) {
            postpone(task, e.remedy(), e);
        } catch (IOException | UncheckedIOException e) {
            if (task.stage == Stage.SUSPECTED && e instanceof StorageUnavailableException) {
                tasks.dismiss(task); // an outage of cold storage is not corruption
            } else {
                postpone(task, Remedy.WAITING, e);
            }
        }
        return task.stage != before;
    }

    private void postpone(HealingTask task, Remedy remedy, Exception obstacle) {
        if (task.postpone(remedy, String.valueOf(obstacle.getMessage()), context)
                && !context.isCancelled().getAsBoolean()) {
            LOG.warn(
                    "cannot heal segment {} of bucket {}: {}; `sierradb cluster status` shows the"
                            + " next step",
                    task.segment,
                    source.bucketId(),
                    obstacle.getMessage());
        }
    }

    /**
     * Creates the tasks for partitions that recovery, an index rebuild or an older release took
     * offline.
     */
    private void createTasksForOfflinePartitions(HealableBucket bucket) throws IOException {
        int open = bucket.openSegment().number();
        if (!bucket.store().equals(store)) {
            patchableSegment = canRestoreLogEnds(bucket, open) ? open : -1;
            store = bucket.store();
            openedMillis = context.now();
            handledFailureCounts.clear();
        }
        patchesOpenSegment = patchableSegment == open;
        bucket.setRollPolicy(rollPolicy());
        for (int id : bucket.partitionIds()) {
            int failures = bucket.failureCountOf(id);
            String corruption = bucket.store().corruptionOf(id);
            if (corruption == null || failures == handledFailureCounts.getOrDefault(id, 0)) {
                continue;
            }
            // A corrupt sealed segment is healed even if the partition itself cannot come back
            // online. With that segment intact, an operator's repair can succeed.
            int named = SegmentId.findSegmentNumberIn(corruption);
            if (named >= 0 && named < open) {
                tasks.confirm(named, List.of(id), corruption);
            }
            if (!isUnhealable(bucket, id)) {
                if (named == open || bucket.hasUnknownLogEnd(id)) {
                    tasks.confirm(open, List.of(id), corruption);
                }
                var _ = scheduleReindexing(bucket, id, corruption);
            }
            handledFailureCounts.put(id, failures);
        }
    }

    private SegmentRollPolicy rollPolicy() {
        if (!patchesOpenSegment
                || tasks.all().stream()
                        .anyMatch(
                                task -> task.segment == patchableSegment && task.needsOperator())) {
            return SegmentRollPolicy.ANY_TIME;
        }
        return context.now() - openedMillis < KEEP_OPEN_MILLIS
                ? SegmentRollPolicy.NEVER
                : SegmentRollPolicy.WHEN_FULL;
    }

    /**
     * Returns true if recovery has lost the end of a log, and patching the open segment can restore
     * that end. This works only in the segment in which the end was lost. If the checkpoint already
     * marks a partition as corrupt, the loss lies in an earlier segment.
     */
    private boolean canRestoreLogEnds(HealableBucket bucket, int open) throws IOException {
        if (source.corruptionRecord().isUnparsable()
                || bucket.partitionIds().stream().noneMatch(bucket::hasUnknownLogEnd)) {
            return false;
        }
        List<SegmentCheckpoint.Position> checkpoint = bucket.checkpointOf(open);
        return checkpoint != null
                && checkpoint.stream().noneMatch(SegmentCheckpoint.Position::corrupted);
    }

    private boolean isUnhealable(HealableBucket bucket, int partitionId) {
        return bucket.hasUnknownLogEnd(partitionId) && !patchesOpenSegment;
    }

    /** Returns true if the indexes lack events of the partition. */
    private boolean scheduleReindexing(HealableBucket bucket, int partitionId, String corruption)
            throws IOException {
        Set<Integer> segments = IncompleteIndexFinder.of(bucket, partitionId);
        if (patchesOpenSegment) {
            segments.remove(bucket.openSegment().number()); // the reopening reindexes that segment
        }
        for (int segment : segments) {
            tasks.confirm(segment, List.of(partitionId), corruption).isIndexStale = true;
        }
        return !segments.isEmpty();
    }

    private void reopenIfReady(HealableBucket bucket) throws IOException {
        List<HealingTask> ready =
                tasks.all().stream().filter(task -> task.stage == Stage.READY).toList();
        Map<Integer, Integer> healed = healedPartitions(bucket);
        boolean isProgressing =
                tasks.all().stream()
                        .anyMatch(task ->
                                task.isConfirmed()
                                        && task.stage != Stage.READY
                                        && task.remedy == Remedy.HEALING);
        if (isProgressing
                || (healed.isEmpty()
                        && ready.stream().allMatch(HealingTask::isReadyWithoutChanges))) {
            return;
        }
        // If no segment was rewritten, the cause may remain, and take the partition offline again.
        // The next reopening then waits longer, so that the bucket does not reopen continually.
        boolean hasRewritten = ready.stream().anyMatch(task -> task.fetchedEntries >= 0);
        nextReopeningMillis =
                context.now() + (hasRewritten ? RETRY_MILLIS : context.options().maxRetryMillis());
        for (int id : healed.keySet()) {
            if (bucket.failureCountOf(id) > 0
                    && scheduleReindexing(
                            bucket, id, Objects.requireNonNull(bucket.store().corruptionOf(id)))) {
                return;
            }
        }
        if (checkOpenSegment(bucket)) {
            reopening =
                    bucket.requestReopening(
                            new BucketReopener.Changes(
                                    healed,
                                    ready.stream().map(task -> task.segment).toList(),
                                    ready.stream()
                                            .filter(task -> task.isCatalogueStale)
                                            .mapToInt(task -> task.segment)
                                            .min()
                                            .orElse(Integer.MAX_VALUE),
                                    ready.isEmpty() ? null : ready.getFirst().openSegmentCopy));
        }
    }

    /**
     * Returns the offline partitions that no unfinished task affects, with their counts of
     * failures.
     */
    private Map<Integer, Integer> healedPartitions(HealableBucket bucket) {
        Map<Integer, Integer> healed = new TreeMap<>();
        for (int id : bucket.partitionIds()) {
            if (bucket.store().corruptionOf(id) != null
                    && !isUnhealable(bucket, id)
                    && tasks.all().stream()
                            .noneMatch(task ->
                                    task.stage != Stage.READY && task.partitionIds.contains(id))) {
                healed.put(id, handledFailureCounts.getOrDefault(id, 0));
            }
        }
        return healed;
    }

    /**
     * Returns false if the open segment is corrupt, and must be sealed before the bucket reopens.
     * The corrupt range may have held a promise that now exists only in memory. Sealing stores that
     * promise again, whereas reopening would lose it.
     */
    private boolean checkOpenSegment(HealableBucket bucket) throws IOException {
        int open = bucket.openSegment().number();
        if (patchesOpenSegment) {
            return true;
        }
        if (tasks.all().stream().anyMatch(task -> task.segment == open && task.isConfirmed())) {
            return false;
        }
        String problem = SegmentCorruptionScan.of(bucket, open).problem();
        if (problem != null) {
            tasks.confirm(open, List.of(), problem);
        }
        return problem == null;
    }

    private void onReopened(HealableBucket bucket, @Nullable String failure) throws IOException {
        reopening = null;
        tasks.retryAll();
        for (HealingTask task : tasks.all()) {
            if (task.stage != Stage.READY) {
                continue;
            }
            if (failure != null) {
                postpone(
                        tasks.confirm(task.segment, List.of(), task.problem),
                        Remedy.WAITING,
                        new IOException("the bucket cannot be reopened: " + failure));
                continue;
            }
            tasks.remove(task);
            if (task.fetchedEntries >= 0) {
                healedSegments++;
                LOG.warn(
                        "healed segment {} of bucket {} (log entries from other replicas: {});"
                                + " check the disk, which may be failing",
                        task.segment,
                        source.bucketId(),
                        task.fetchedEntries);
            }
        }
        // After the reopening, the index no longer knows which merged indexes are stale. The
        // unfinished tasks therefore go back one stage, and heal their indexes again.
        tasks.all().stream()
                .filter(task -> task.stage == Stage.INDEX_HEALED)
                .forEach(task -> task.advanceTo(Stage.FILE_HEALED));
        HealingTaskRunner.deleteTemporaryFiles(bucket, tasks);
        tasks.save();
    }

    HealingStatus status() {
        List<Problem> problems = new ArrayList<>();
        for (HealingTask task : tasks.all()) {
            if (task.stage != Stage.SUSPECTED && !task.isReadyWithoutChanges()) {
                problems.add(task.describe(source.bucketId()));
            }
        }
        HealableBucket bucket = HealableBucket.of(source);
        if (bucket != null && bucket.store().equals(store)) {
            boolean lacksDonor =
                    tasks.all().stream()
                            .anyMatch(task ->
                                    task.segment == patchableSegment
                                            && task.remedy == Remedy.REPAIR);
            List<Integer> unhealable =
                    bucket.partitionIds().stream()
                            .filter(id ->
                                    lacksDonor
                                            ? bucket.hasUnknownLogEnd(id)
                                            : isUnhealable(bucket, id))
                            .toList();
            if (!unhealable.isEmpty()) {
                problems.removeIf(problem ->
                        unhealable.containsAll(problem.partitionIds())
                                && problem.remedy() == Remedy.HEALING);
                String corruption = String.valueOf(source.corruptionOf(unhealable.getFirst()));
                String detail = HealingTask.describe("the end of the log is unknown", corruption);
                problems.add(
                        new Problem(source.bucketId(), unhealable, Remedy.REPLACE_NODE, detail));
            }
        }
        return new HealingStatus(healedSegments, problems);
    }
}
