package io.sierra.server.retention;

import io.sierra.cluster.Node;
import io.sierra.server.retention.TombstoneWriter.PreparedTombstone;
import io.sierra.storage.age.SegmentAges;
import java.io.IOException;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * Enforces the retention policies that delete idle streams ({@code IDLE}), in the partitions that
 * this node leads. Once a day, it runs an {@link IdleStreamPass} for each policy. A partition that
 * a pass could not finish is retried sooner, at growing intervals. Not thread-safe.
 */
final class IdleRetentionTask {
    private static final int RETRY_GROWTH = 4;

    private final Node node;
    private final SegmentAges ages;
    private final TombstoneWriter tombstoneWriter;
    private final IdleStreamPlanner planner;

    private final Map<RetentionPolicy, IdleStreamPass> passes = new HashMap<>();
    private final Map<PolicyPartition, Visit> visits = new HashMap<>();
    private PolicySet rules = PolicySet.NONE;

    private record PolicyPartition(RetentionPolicy rule, int partitionId) {}

    /**
     * When a policy is next applied to a partition.
     *
     * @param retryMillis the delay if that pass needs a retry
     */
    private record Visit(long dueMillis, long retryMillis) {
        static final Visit FIRST = at(Long.MIN_VALUE);

        static Visit at(long dueMillis) {
            return new Visit(dueMillis, AgeRetentionTask.CHECK_MILLIS);
        }

        Visit retryAfter(long nowMillis) {
            return new Visit(
                    Math.min(dueMillis, nowMillis + retryMillis),
                    Math.min(RETRY_GROWTH * retryMillis, AgeRetentionTask.INTERVAL_MILLIS));
        }
    }

    IdleRetentionTask(
            Node node,
            SegmentAges ages,
            TombstoneWriter tombstoneWriter,
            IdleStreamPlanner planner) {
        this.node = node;
        this.ages = ages;
        this.tombstoneWriter = tombstoneWriter;
        this.planner = planner;
    }

    /** Advances the pass of each policy by one page. Returns true if more work is ready. */
    boolean step(PolicySet current) throws IOException, RetentionException {
        if (!current.equals(rules)) {
            rules = current;
            restart();
        }
        List<RetentionPolicy> byIdleness = rules.ofKind(RetentionPolicy.Keep.IDLE);
        if (byIdleness.isEmpty()) {
            return false;
        }
        long now = ages.checkClockAndRollSegments();
        if (hasClockJumped()) {
            restart(); // the ages and due times came from a clock that may be wrong
            return false;
        }
        if (!node.deliversTrims()) {
            return false;
        }
        FailureCollector failures = new FailureCollector();
        boolean hasMore = false;
        for (RetentionPolicy rule : byIdleness) {
            hasMore |= failures.attempt(() -> advance(rule, now));
        }
        return hasMore || failures.throwIfAny();
    }

    private void restart() {
        passes.clear();
        visits.clear();
    }

    private boolean hasClockJumped() {
        return ages.clockJumpDetector().jumpMillis() != 0;
    }

    private boolean advance(RetentionPolicy rule, long nowMillis)
            throws IOException, RetentionException {
        IdleStreamPass pass = passes.get(rule);
        if (pass == null) {
            return beginPass(rule, nowMillis);
        }
        boolean hasMore = pass.step(rules, this::write);
        if (pass.isFinished()) {
            passes.remove(rule);
            for (int id : pass.partitionIds()) {
                visits.computeIfPresent(
                        new PolicyPartition(rule, id),
                        (_, next) ->
                                pass.needsRetry(id)
                                        ? next.retryAfter(nowMillis)
                                        : Visit.at(next.dueMillis));
            }
        }
        return hasMore;
    }

    /** Begins a pass for the partitions that are due; returns false if there are none. */
    private boolean beginPass(RetentionPolicy rule, long nowMillis) throws IOException {
        Map<Integer, Long> agedEnds = new HashMap<>();
        Map<PolicyPartition, Visit> nextVisits = new HashMap<>();
        for (int id = 0; id < node.partitioning().partitionCount(); id++) {
            PolicyPartition partition = new PolicyPartition(rule, id);
            Visit visit = visits.getOrDefault(partition, Visit.FIRST);
            if (nowMillis >= visit.dueMillis && node.isLeader(id) && node.failureOf(id) == null) {
                long end =
                        node.storeStatus().endSequenceOlderThan(id, Duration.ofDays(rule.count()));
                long delayMillis =
                        end == 0 ? AgeRetentionTask.CHECK_MILLIS : AgeRetentionTask.INTERVAL_MILLIS;
                nextVisits.put(partition, new Visit(nowMillis + delayMillis, visit.retryMillis));
                if (end > 0) {
                    agedEnds.put(id, end);
                }
            }
        }
        visits.putAll(nextVisits);
        if (!agedEnds.isEmpty()) {
            passes.put(rule, new IdleStreamPass(node, rule, agedEnds, planner));
        }
        return !agedEnds.isEmpty();
    }

    /** Writes tombstones; returns false if the clock has jumped or the policies have changed. */
    private boolean write(List<PreparedTombstone> tombstones)
            throws IOException, RetentionException {
        var _ = ages.checkClockAndRollSegments();
        return !hasClockJumped() && tombstoneWriter.write(rules, tombstones);
    }
}
