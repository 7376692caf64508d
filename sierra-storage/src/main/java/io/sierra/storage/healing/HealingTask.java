package io.sierra.storage.healing;

import io.sierra.storage.bucket.BucketReopener;
import io.sierra.storage.healing.HealingStatus.Remedy;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * Tracks the healing of one segment, from the first suspicion of corruption to its repair from
 * other replicas: the current stage, and when to try again.
 */
final class HealingTask {
    private static final long FIRST_RETRY_MILLIS = 100;

    /** Slows down the retries that will probably fail until an operator acts. */
    private static final int OPERATOR_RETRY_FACTOR = 10;

    enum Stage {
        /** A read has failed. */
        SUSPECTED,
        /** One check has found corruption, which may be a transient disk fault. */
        RECHECKING,
        /** The file must be rewritten, unless another check finds it intact. */
        CONFIRMED,
        /** The file is intact, but its index may be stale. */
        FILE_HEALED,
        /** The segment's index is current, but a merged index may be stale. */
        INDEX_HEALED,
        /** Only the reopening of the bucket remains. */
        READY
    }

    final int segment;

    /** The partitions that stay offline until this task is complete. */
    final Set<Integer> partitionIds = new TreeSet<>();

    Stage stage = Stage.SUSPECTED;
    String problem = "";
    boolean isReported;
    boolean isIndexStale;
    boolean isCatalogueStale;

    /** The number of entries that the rewrite has fetched; -1 before a rewrite. */
    long fetchedEntries = -1;

    BucketReopener.@Nullable HealedCopy openSegmentCopy;
    long dueMillis;
    Remedy remedy = Remedy.HEALING;
    private String obstacle = "";
    private long retryMillis;

    HealingTask(int segment, long dueMillis) {
        this.segment = segment;
        this.dueMillis = dueMillis;
    }

    boolean isConfirmed() {
        return stage.compareTo(Stage.CONFIRMED) >= 0;
    }

    /** Returns true if the segment was found intact, and its index current. */
    boolean isReadyWithoutChanges() {
        return stage == Stage.READY && fetchedEntries < 0 && !isIndexStale;
    }

    boolean needsOperator() {
        return remedy != Remedy.HEALING && remedy != Remedy.WAITING;
    }

    void advanceTo(Stage next) {
        stage = next;
        remedy = Remedy.HEALING;
        obstacle = "";
    }

    /** Schedules a retry. Returns true if the obstacle is new. */
    boolean postpone(Remedy newRemedy, String newObstacle, HealingContext context) {
        boolean isNew = !obstacle.equals(newObstacle);
        long maxMillis = context.options().maxRetryMillis();
        if (newRemedy == Remedy.REPLACE_NODE || newRemedy == Remedy.REPLACE_DISK) {
            maxMillis *= OPERATOR_RETRY_FACTOR;
        }
        retryMillis = Math.min(Math.max(2 * retryMillis, FIRST_RETRY_MILLIS), maxMillis);
        dueMillis = context.now() + retryMillis;
        remedy = newRemedy;
        obstacle = newObstacle;
        return isNew;
    }

    HealingStatus.Problem describe(int bucketId) {
        return new HealingStatus.Problem(
                bucketId,
                List.copyOf(partitionIds),
                remedy,
                obstacle.isEmpty() ? problem : describe(obstacle, problem));
    }

    static String describe(String obstacle, String problem) {
        return "%s (corruption: %s)".formatted(obstacle, problem);
    }
}
