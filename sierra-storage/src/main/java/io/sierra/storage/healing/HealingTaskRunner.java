package io.sierra.storage.healing;

import io.sierra.storage.bucket.BucketReopener;
import io.sierra.storage.bucket.BucketStore;
import io.sierra.storage.bucket.HealableBucket;
import io.sierra.storage.healing.HealingStatus.Remedy;
import io.sierra.storage.healing.HealingTask.Stage;
import io.sierra.storage.io.StorageUnavailableException;
import io.sierra.storage.segment.SegmentCheckpoint;
import io.sierra.storage.segment.SegmentHeader;
import io.sierra.storage.segment.SegmentId;
import java.io.IOException;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Executes the stages of a {@link HealingTask}: confirms that the segment is corrupt, rewrites it
 * with entries from other replicas, and reindexes it if necessary. Only the reopening of the bucket
 * then remains.
 *
 * @param patchesOpenSegment true if the open segment is patched instead of being sealed first. This
 *     is the case if startup has found the segment corrupt, because sealing would then lose the
 *     ends of its logs.
 */
record HealingTaskRunner(
        HealableBucket bucket,
        HealingTaskSet tasks,
        HealingContext context,
        int rewritesOfNode,
        boolean patchesOpenSegment) {
    private static final Logger LOG = LoggerFactory.getLogger(HealingTaskRunner.class);

    /** Runs the task's current stage. Throws if the task has to be retried later. */
    void run(HealingTask task) throws IOException {
        switch (task.stage) {
            case SUSPECTED, RECHECKING, CONFIRMED -> {
                if (!task.isConfirmed() || prepareRewrite(task)) {
                    bucket.withSegmentLock(
                            task.segment, context.isCancelled(), () -> checkAndRewrite(task));
                }
            }
            case FILE_HEALED -> {
                if (task.isIndexStale) {
                    bucket.index().reindexAfterCompaction(task.segment);
                }
                task.advanceTo(Stage.INDEX_HEALED);
            }
            case INDEX_HEALED -> {
                if (!task.isIndexStale || bucket.index().rewriteMergedIndexOf(task.segment)) {
                    task.advanceTo(Stage.READY);
                }
            }
            case READY -> {}
        }
    }

    /**
     * Returns true if the segment can be rewritten. Otherwise requests its sealing, which stores
     * the promises and log ends that are in memory.
     */
    private boolean prepareRewrite(HealingTask task) throws IOException {
        BucketStore store = bucket.store();
        boolean isOpen = task.segment == bucket.openSegment().number();
        if (task.segment < store.indexedSegmentCount() || (isOpen && patchesOpenSegment)) {
            return true;
        }
        if (isOpen) {
            store.requestSegmentRoll(task.segment);
            if (bucket.describeCorruptUncommittedEntry() != null) {
                throw new HealingException(Remedy.REPLACE_NODE, "an uncommitted entry is corrupt");
            }
        }
        String obstacle =
                store.readOnlyReason() == null
                        ? bucket.index().lastFlushError()
                        : store.readOnlyReason();
        if (obstacle != null) {
            throw new IOException("the segment cannot be sealed: " + obstacle);
        }
        return false;
    }

    private void checkAndRewrite(HealingTask task) throws IOException {
        HealableBucket.OpenSegment open = bucket.openSegment();
        SegmentHealer.Successor successor = task.segment < open.number() ? successorOf(task) : null;
        SegmentCorruptionScan scan =
                scan(
                        task.segment,
                        successor == null ? open.dataEnd() : successor.header().previousDataEnd());
        try (SegmentHealer healer = new SegmentHealer(bucket, scan, successor)) {
            Set<Integer> incomplete = healer.incompletePartitions();
            String problem = scan.problem();
            if (problem == null && !incomplete.isEmpty()) {
                problem =
                        "%s lacks entries of partitions %s"
                                .formatted(
                                        bucket.device().describe(scan.segment().dataFile()),
                                        incomplete);
            }
            if (problem != null) {
                if (onCorrupt(task, incomplete, problem)) {
                    rewrite(task, healer, scan, successor);
                }
            } else if (!task.isConfirmed()) {
                tasks.dismiss(task);
                bucket.files().mappings().invalidate(scan.segment().dataFile());
            } else if (successor == null) {
                rewrite(task, healer, scan, successor); // the sector was unreadable only at startup
            } else {
                onFileHealed(task, successor);
            }
        }
    }

    private SegmentHealer.Successor successorOf(HealingTask task) throws IOException {
        int next = task.segment + 1;
        SegmentHeader header = bucket.headerOf(next);
        List<SegmentCheckpoint.Position> checkpoint = bucket.checkpointOf(next);
        if (header != null && checkpoint != null) {
            return new SegmentHealer.Successor(header, checkpoint);
        }
        HealingTask first = tasks.suspect(next);
        throw new HealingException(
                first.remedy == Remedy.HEALING ? Remedy.WAITING : first.remedy,
                "segment %d must be healed first".formatted(next));
    }

    /**
     * Scans the segment on the disk. If it is intact there, scans it again through the page cache,
     * because the corrupt bytes may exist only in the cache.
     */
    private SegmentCorruptionScan scan(int number, long dataEnd) throws IOException {
        SegmentCorruptionScan onDisk =
                SegmentCorruptionScan.of(bucket, number, dataEnd, /* bypassesCache= */ true);
        return onDisk.problem() != null
                ? onDisk
                : SegmentCorruptionScan.of(bucket, number, dataEnd, /* bypassesCache= */ false);
    }

    /** Records corruption. Returns true if the segment can be rewritten now. */
    private boolean onCorrupt(HealingTask task, Set<Integer> incomplete, String problem)
            throws IOException {
        task.partitionIds.addAll(incomplete);
        task.problem = problem;
        if (task.stage == Stage.SUSPECTED) {
            task.advanceTo(Stage.RECHECKING);
            task.dueMillis = context.now() + context.options().recheckMillis();
            return false;
        }
        if (!task.isReported) {
            task.isReported = true;
            LOG.error("corruption detected: {}; healing the segment from other replicas", problem);
            context.onCorruption().accept(problem);
        }
        boolean wasConfirmed = task.isConfirmed();
        task.stage = Stage.CONFIRMED;
        bucket.takeOffline(task.partitionIds, problem);
        tasks.save();
        return wasConfirmed;
    }

    private void rewrite(
            HealingTask task,
            SegmentHealer healer,
            SegmentCorruptionScan scan,
            SegmentHealer.@Nullable Successor successor)
            throws IOException {
        // A missing file says nothing about the disk: cold storage may have lost all its files.
        boolean suggestsFailingDisk = !scan.isMissing();
        if (suggestsFailingDisk && !isNeededForQuorum()) {
            requireBelowLimits(task);
        }
        bucket.requireSegmentReplaceable(task.segment);
        deleteTemporaryFiles(bucket, tasks);
        try {
            SegmentHealer.Copy copy =
                    suggestsFailingDisk
                            ? writeCountedCopy(task, healer)
                            : healer.writeCopy(context.donors(), () -> {});
            task.fetchedEntries = copy.fetchedEntries();
            task.isIndexStale |=
                    !copy.matchesIndex() || copy.hasExpiredEvents() || scan.checkpoint() == null;
            task.isCatalogueStale |= copy.hasExpiredEvents() || successor == null;
            if (task.segment > 0 && (scan.header() == null || scan.checkpoint() == null)) {
                // The rebuilt header and checkpoint define where the previous segment ends, so that
                // segment must be checked and reindexed too.
                Set<Integer> partitionIds = successor == null ? Set.of() : task.partitionIds;
                tasks.confirm(task.segment - 1, partitionIds, task.problem).isIndexStale = true;
                tasks.save();
            }
            if (successor == null) {
                task.openSegmentCopy =
                        new BucketReopener.HealedCopy(copy.path(), task.segment, scan.dataEnd());
                task.advanceTo(Stage.READY);
            } else {
                bucket.replaceSegment(task.segment, copy.path());
                onFileHealed(task, successor);
            }
        } finally {
            deleteTemporaryFiles(bucket, tasks);
        }
    }

    /**
     * Writes the copy, and counts the rewrite toward the daily limits. These limits detect a
     * failing disk. An attempt therefore does not count if it fails for another reason, such as a
     * lack of space or an outage of cold storage.
     */
    private SegmentHealer.Copy writeCountedCopy(HealingTask task, SegmentHealer healer)
            throws IOException {
        List<HealingStateFile.Rewrite> before = tasks.log().recentRewrites();
        try {
            return healer.writeCopy(context.donors(), () -> tasks.log().addRewrite(task.segment));
        } catch (IOException e) {
            if (e instanceof HealingException
                    || e instanceof StorageUnavailableException
                    || !bucket.hasDiskSpace(0)) {
                tasks.log().restoreRewrites(before);
            }
            throw e;
        }
    }

    /**
     * Returns true if an offline partition of the bucket has no quorum. That partition may wait for
     * any segment, because healing a segment needs the next segment.
     */
    private boolean isNeededForQuorum() {
        return bucket.partitionIds().stream()
                .anyMatch(id ->
                        bucket.store().corruptionOf(id) != null
                                && context.donors().isQuorumUnavailable(id));
    }

    private void requireBelowLimits(HealingTask task) throws HealingException {
        long rewritesOfSegment =
                tasks.log().recentRewrites().stream()
                        .filter(rewrite -> rewrite.segment() == task.segment)
                        .count();
        if (rewritesOfSegment >= context.options().maxRewritesOfSegment()) {
            throw new HealingException(
                    Remedy.REPLACE_DISK,
                    "the segment was rewritten %d times within a day".formatted(rewritesOfSegment));
        }
        if (rewritesOfNode >= context.options().maxRewrites()) {
            throw new HealingException(
                    Remedy.REPLACE_DISK,
                    "%d corrupt segments were rewritten within a day".formatted(rewritesOfNode));
        }
    }

    private void onFileHealed(HealingTask task, SegmentHealer.Successor successor)
            throws IOException {
        bucket.completeReplacement(task.segment, context.isCancelled());
        task.isCatalogueStale |=
                !bucket.catalogue().isCompleteUpTo(task.segment, successor.checkpoint());
        task.advanceTo(Stage.FILE_HEALED);
        tasks.retryAll();
    }

    /** Deletes the files that no task needs, because later erasures would not reach them. */
    static void deleteTemporaryFiles(HealableBucket bucket, HealingTaskSet tasks)
            throws IOException {
        Set<String> needed =
                tasks.all().stream()
                        .map(task -> task.openSegmentCopy)
                        .filter(Objects::nonNull)
                        .map(BucketReopener.HealedCopy::path)
                        .collect(Collectors.toSet());
        String directory = SegmentId.bucketDirectory(bucket.store().bucketId());
        for (String name : bucket.device().list(directory)) {
            String path = directory + "/" + name;
            if (name.startsWith(HealableBucket.TEMPORARY_PREFIX) && !needed.contains(path)) {
                bucket.device().delete(path);
                bucket.device().syncDirectory(directory);
            }
        }
    }
}
