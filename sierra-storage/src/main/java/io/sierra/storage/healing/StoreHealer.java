package io.sierra.storage.healing;

import io.sierra.storage.bucket.Bucket;
import io.sierra.storage.bucket.HealableBucket;
import io.sierra.storage.check.StoreFiles;
import io.sierra.storage.healing.HealingStatus.Problem;
import io.sierra.storage.healing.HealingStatus.Remedy;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Repairs the corrupt segments of a running node from other replicas, through one {@link
 * BucketHealer} per bucket. One thread calls {@link #step}; the other methods are thread-safe.
 */
public final class StoreHealer {
    private static final Logger LOG = LoggerFactory.getLogger(StoreHealer.class);
    private static final long RETRY_MILLIS = 1_000;

    private final List<Bucket> buckets;
    private final Map<Integer, BucketHealer> healers = new HashMap<>();
    private final Map<Integer, Obstacle> obstacles = new HashMap<>();

    /** The reported segments, by bucket. */
    private final Map<Integer, Set<Integer>> suspects = new ConcurrentHashMap<>();

    /** The status of each bucket after its last step. */
    private final Map<Integer, HealingStatus> statuses = new ConcurrentHashMap<>();

    /** A failure that affects a whole bucket. */
    private record Obstacle(String message, long retryMillis) {}

    public StoreHealer(List<Bucket> buckets) {
        this.buckets = buckets;
    }

    /**
     * Returns true if a bucket's files or indexes still need work, even if its partitions are
     * online.
     */
    public static boolean hasSegmentsToHeal(HealableBucket bucket) throws IOException {
        return HealingStateFile.hasUnfinishedSegments(bucket);
    }

    /** Makes a stopped replica heal segments after its next start, even those in cold storage. */
    public static void scheduleHealingAtStartup(
            StoreFiles store, int bucketId, Set<Integer> segments) throws IOException {
        if (!segments.isEmpty()) {
            HealingStateFile.addSegments(store, bucketId, segments);
        }
    }

    public void scheduleCheck(int bucketId, int segmentNumber) {
        suspects.computeIfAbsent(bucketId, _ -> ConcurrentHashMap.newKeySet()).add(segmentNumber);
    }

    /**
     * Does the work that is due, and may wait for donors. Returns true if more work is due at once.
     */
    public boolean step(HealingContext context) {
        boolean hasAdvanced = false;
        for (Bucket bucket : buckets) {
            int id = bucket.bucketId();
            HealableBucket open = HealableBucket.of(bucket);
            Obstacle obstacle = obstacles.get(id);
            if (open == null || (obstacle != null && context.now() < obstacle.retryMillis)) {
                continue;
            }
            try {
                hasAdvanced |= step(bucket, open, context);
                obstacles.remove(id);
            } catch (IOException | RuntimeException | InternalError e) {
                boolean isExpected = e instanceof IOException;
                String message = isExpected ? String.valueOf(e.getMessage()) : e.toString();
                if (obstacle == null || !obstacle.message.equals(message)) {
                    LOG.warn(
                            "healing of bucket {} is suspended: {}",
                            id,
                            message,
                            isExpected ? null : e);
                }
                long delayMillis = isExpected ? RETRY_MILLIS : context.options().maxRetryMillis();
                obstacles.put(id, new Obstacle(message, context.now() + delayMillis));
            }
            publishStatus(bucket);
        }
        return hasAdvanced;
    }

    private boolean step(Bucket bucket, HealableBucket open, HealingContext context)
            throws IOException {
        BucketHealer healer = healers.get(bucket.bucketId());
        if (healer == null) {
            healers.put(bucket.bucketId(), new BucketHealer(bucket, open, context));
            return true; // the limit on rewrites needs the records of all buckets first
        }
        for (Iterator<Integer> reported =
                        suspects.getOrDefault(bucket.bucketId(), Set.of()).iterator();
                reported.hasNext(); ) {
            int segment = reported.next();
            reported.remove();
            if (segment >= 0 && segment <= open.openSegment().number()) {
                healer.tasks().suspect(segment);
            }
        }
        return healer.step(() ->
                healers.values().stream()
                        .mapToInt(each -> each.tasks().log().recentRewrites().size())
                        .sum());
    }

    /**
     * Ends the pauses between retries, because the cluster has changed. Only the stepping thread.
     */
    public void retryNow() {
        healers.values().forEach(healer -> healer.tasks().retryAll());
    }

    private void publishStatus(Bucket bucket) {
        BucketHealer healer = healers.get(bucket.bucketId());
        HealingStatus status = healer == null ? HealingStatus.NONE : healer.status();
        Obstacle obstacle = obstacles.get(bucket.bucketId());
        if (obstacle != null) {
            List<Problem> blocked =
                    withOfflinePartitions(bucket, status).problems().stream()
                            .map(problem ->
                                    problem.remedy() != Remedy.HEALING
                                            ? problem
                                            : new Problem(
                                                    problem.bucketId(),
                                                    problem.partitionIds(),
                                                    Remedy.WAITING,
                                                    HealingTask.describe(
                                                            obstacle.message, problem.detail())))
                            .toList();
            status = new HealingStatus(status.healedSegments(), blocked);
        }
        statuses.put(bucket.bucketId(), status);
    }

    public HealingStatus status() {
        HealingStatus all = HealingStatus.NONE;
        for (Bucket bucket : buckets) {
            all =
                    all.plus(
                            withOfflinePartitions(
                                    bucket,
                                    statuses.getOrDefault(bucket.bucketId(), HealingStatus.NONE)));
        }
        return all;
    }

    /** Adds the offline partitions that no task has covered yet. */
    private static HealingStatus withOfflinePartitions(Bucket bucket, HealingStatus status) {
        List<Problem> problems = new ArrayList<>(status.problems());
        Remedy remedy = bucket.state() instanceof Bucket.Open ? Remedy.HEALING : Remedy.WAITING;
        for (int id : bucket.partitionIds()) {
            String corruption = bucket.corruptionOf(id);
            if (corruption != null
                    && status.problems().stream()
                            .noneMatch(problem -> problem.partitionIds().contains(id))) {
                problems.add(new Problem(bucket.bucketId(), List.of(id), remedy, corruption));
            }
        }
        return new HealingStatus(status.healedSegments(), problems);
    }
}
