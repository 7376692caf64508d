package io.sierra.server.commands.follow;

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

/** Partitions that a member of a group has failed to read for more than a moment. One thread. */
final class UnreadablePartitions {
    private static final Logger LOG = LoggerFactory.getLogger(UnreadablePartitions.class);

    /** Time between two looks at all partitions. */
    private static final long LOOK_NANOS = TimeUnit.MILLISECONDS.toNanos(500);

    /** Time for which a failure has to last, or to be over, before it counts: elections pass. */
    private static final long SETTLE_NANOS = TimeUnit.SECONDS.toNanos(3);

    /**
     * Time after which it may get a partition again that others have taken. Whether damage is still
     * in its way shows only when it reads.
     */
    private static final long FORGET_NANOS = TimeUnit.MINUTES.toNanos(1);

    /** Times at which a failure was seen first and last. */
    private record Seen(long firstNanos, long lastNanos) {
        boolean isLasting() {
            return lastNanos - firstNanos >= SETTLE_NANOS;
        }
    }

    private final String groupName;
    private final Map<Integer, Seen> failures = new HashMap<>();
    private long lookedNanos;

    UnreadablePartitions(String groupName, long nowNanos) {
        this.groupName = groupName;
        this.lookedNanos = nowNanos;
    }

    /** Whether it is time for a {@link #look}. */
    boolean isDue(long nowNanos) {
        return nowNanos - lookedNanos >= LOOK_NANOS;
    }

    /**
     * Notes which partitions fail now.
     *
     * @param own ids of those that the member has
     * @param problems reason why a partition cannot be read, by its id; null if none is known
     */
    void look(Set<Integer> own, IntFunction<@Nullable String> problems, long nowNanos) {
        lookedNanos = nowNanos;
        Set<Integer> ids = new HashSet<>(own);
        ids.addAll(failures.keySet());
        for (int id : ids) {
            String problem = problems.apply(id);
            Seen seen = failures.get(id);
            if (problem != null) {
                onFailure(id, problem, nowNanos);
            } else if (seen != null) {
                long keptNanos =
                        !seen.isLasting() ? 0 : own.contains(id) ? SETTLE_NANOS : FORGET_NANOS;
                if (nowNanos - seen.lastNanos() >= keptNanos) {
                    failures.remove(id);
                }
            }
        }
    }

    private void onFailure(int partitionId, String problem, long nowNanos) {
        Seen before = failures.getOrDefault(partitionId, new Seen(nowNanos, nowNanos));
        Seen seen = new Seen(before.firstNanos(), nowNanos);
        failures.put(partitionId, seen);
        if (seen.isLasting() && !before.isLasting()) {
            LOG.warn(
                    "consumer group {}: a member cannot read partition {} and continues with its"
                            + " other partitions: {}",
                    groupName,
                    partitionId,
                    problem);
        }
    }

    /** Their ids. */
    Set<Integer> ids() {
        return failures.entrySet().stream()
                .filter(failure -> failure.getValue().isLasting())
                .map(Map.Entry::getKey)
                .collect(Collectors.toSet());
    }
}
