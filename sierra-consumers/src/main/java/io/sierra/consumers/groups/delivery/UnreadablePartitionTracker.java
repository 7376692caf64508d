package io.sierra.consumers.groups.delivery;

import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.function.IntFunction;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Tracks the partitions that a group member persistently fails to read. Not thread-safe. */
final class UnreadablePartitionTracker {
    private static final Logger LOG = LoggerFactory.getLogger(UnreadablePartitionTracker.class);

    private static final long CHECK_INTERVAL_NANOS = TimeUnit.MILLISECONDS.toNanos(500);

    /** How long a failure or recovery must last to be reported, so elections are ignored. */
    private static final long SETTLE_NANOS = TimeUnit.SECONDS.toNanos(3);

    /**
     * Time after which a partition that moved to another member may be assigned here again. Only
     * another read can show whether the corruption is still there.
     */
    private static final long FORGET_NANOS = TimeUnit.MINUTES.toNanos(1);

    /** The times at which a partition's failure was first and last observed. */
    private record FailurePeriod(long firstNanos, long lastNanos) {
        boolean isPersistent() {
            return lastNanos - firstNanos >= SETTLE_NANOS;
        }
    }

    private final String groupName;
    private final Map<Integer, FailurePeriod> failures = new HashMap<>();
    private long lastCheckNanos;

    UnreadablePartitionTracker(String groupName, long nowNanos) {
        this.groupName = groupName;
        this.lastCheckNanos = nowNanos;
    }

    boolean isDue(long nowNanos) {
        return nowNanos - lastCheckNanos >= CHECK_INTERVAL_NANOS;
    }

    /**
     * Records which partitions are failing now.
     *
     * @param assigned the ids of the partitions that the member is reading
     * @param problems returns why a partition cannot be read, or null if no problem is known
     */
    void check(Set<Integer> assigned, IntFunction<@Nullable String> problems, long nowNanos) {
        lastCheckNanos = nowNanos;
        Set<Integer> ids = new HashSet<>(assigned);
        ids.addAll(failures.keySet());
        for (int id : ids) {
            String problem = problems.apply(id);
            FailurePeriod period = failures.get(id);
            if (problem != null) {
                onFailure(id, problem, nowNanos);
            } else if (period != null) {
                long keptNanos =
                        !period.isPersistent()
                                ? 0
                                : assigned.contains(id) ? SETTLE_NANOS : FORGET_NANOS;
                if (nowNanos - period.lastNanos() >= keptNanos) {
                    failures.remove(id);
                }
            }
        }
    }

    private void onFailure(int partitionId, String problem, long nowNanos) {
        FailurePeriod before =
                failures.getOrDefault(partitionId, new FailurePeriod(nowNanos, nowNanos));
        FailurePeriod period = new FailurePeriod(before.firstNanos(), nowNanos);
        failures.put(partitionId, period);
        if (period.isPersistent() && !before.isPersistent()) {
            LOG.warn(
                    "consumer group {}: a member cannot read partition {} and continues with its"
                            + " other partitions: {}",
                    groupName,
                    partitionId,
                    problem);
        }
    }

    /** Returns the ids of the partitions with a persistent failure. */
    Set<Integer> ids() {
        return failures.entrySet().stream()
                .filter(failure -> failure.getValue().isPersistent())
                .map(Map.Entry::getKey)
                .collect(Collectors.toSet());
    }
}
