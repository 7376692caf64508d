package io.sierra.storage.healing;

import io.sierra.storage.bucket.HealableBucket;
import io.sierra.storage.healing.HealingTask.Stage;
import java.io.IOException;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;
import java.util.stream.Collectors;

/**
 * The unfinished {@link HealingTask}s of a bucket, one for each corrupt or suspect segment. Saves
 * them in the {@link HealingStateFile}, so that healing resumes after a restart.
 */
final class HealingTaskSet {
    private final NavigableMap<Integer, HealingTask> tasks = new TreeMap<>();
    private final HealingStateFile log;
    private final HealingContext context;

    /** When each segment that was recently found intact may be checked again. */
    private final Map<Integer, Long> nextChecks = new HashMap<>();

    /** Resumes the recorded tasks, whose files may have changed without their indexes. */
    HealingTaskSet(HealableBucket bucket, HealingContext context) throws IOException {
        this.log = new HealingStateFile(bucket);
        this.context = context;
        log.segments()
                .forEach((segment, partitionIds) -> {
                    if (segment <= bucket.openSegment().number()) {
                        String file =
                                bucket.device().describe(bucket.segmentId(segment).dataFile());
                        String problem = "the healing of %s was interrupted".formatted(file);
                        HealingTask task = confirm(segment, partitionIds, problem);
                        task.isIndexStale = true;
                        task.isCatalogueStale = true;
                    }
                });
    }

    HealingStateFile log() {
        return log;
    }

    /**
     * Returns the tasks, newest segment first. Healing a segment needs the header and the
     * checkpoint of the next segment, so the next segment must be healed first.
     */
    List<HealingTask> all() {
        return List.copyOf(tasks.descendingMap().values());
    }

    HealingTask suspect(int segment) {
        long now = context.now();
        nextChecks.values().removeIf(due -> due <= now);
        return tasks.computeIfAbsent(
                segment, _ -> new HealingTask(segment, nextChecks.getOrDefault(segment, now)));
    }

    /** Starts or restarts the healing of a segment, without a second check. */
    HealingTask confirm(int segment, Collection<Integer> partitionIds, String problem) {
        HealingTask task = suspect(segment);
        if (!task.isConfirmed()) {
            task.dueMillis = context.now();
            task.problem = problem;
        }
        if (task.stage != Stage.CONFIRMED) {
            task.advanceTo(Stage.CONFIRMED);
        }
        task.openSegmentCopy = null;
        task.partitionIds.addAll(partitionIds);
        return task;
    }

    /** Ends the task of a segment that is not corrupt. */
    void dismiss(HealingTask task) {
        remove(task);
        nextChecks.put(task.segment, context.now() + context.options().recheckMillis());
    }

    void remove(HealingTask task) {
        tasks.remove(task.segment);
    }

    /** Retries the confirmed tasks at once, because an obstacle may be gone. */
    void retryAll() {
        all().stream()
                .filter(HealingTask::isConfirmed)
                .forEach(task -> task.dueMillis = context.now());
    }

    void save() throws IOException {
        log.setSegments(
                all().stream()
                        .filter(HealingTask::isConfirmed)
                        .collect(
                                Collectors.toMap(
                                        task -> task.segment,
                                        task -> List.copyOf(task.partitionIds))));
    }
}
