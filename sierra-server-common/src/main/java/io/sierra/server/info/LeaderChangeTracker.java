package io.sierra.server.info;

import io.sierra.cluster.status.ClusterStatus;
import io.sierra.cluster.status.ClusterStatus.Member;
import io.sierra.cluster.status.ClusterStatus.Partition;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;

/**
 * Detects unstable leadership, by counting each partition's recent leader changes that maintenance
 * does not explain. A count is reset after a quiet period, when the placement of replicas changes,
 * or when a node starts. Repeated starts of the same node do not reset the count, so a crash loop
 * is still reported. One thread samples, and any thread may read.
 */
final class LeaderChangeTracker {
    private static final long QUIET_NANOS = TimeUnit.MINUTES.toNanos(10);

    private final Map<Integer, Sample> samples = new ConcurrentHashMap<>();
    private final Map<Integer, Long> startMillisByNode = new HashMap<>();
    private final Map<Integer, Long> restartNanosByNode = new HashMap<>();

    /** Of the {@code total} changes, the first {@code ignored} are old or explained. */
    private record Sample(long total, long ignored, long changedNanos, List<Integer> placement) {}

    void sample(ClusterStatus status, long nowNanos) {
        boolean hasAnotherNodeStarted = recordStarts(status.nodes(), nowNanos);
        for (Partition partition : status.partitions()) {
            long total = partition.leaderChanges();
            Sample last = samples.get(partition.id());
            if (last == null || total < last.total) {
                last = new Sample(total, /* ignored= */ 0, nowNanos, partition.wanted());
            }
            long changedNanos = total == last.total ? last.changedNanos : nowNanos;
            boolean restartsCount =
                    hasAnotherNodeStarted
                            || !partition.wanted().equals(last.placement)
                            || nowNanos - changedNanos >= QUIET_NANOS;
            long ignored = restartsCount ? total : last.ignored;
            samples.put(
                    partition.id(), new Sample(total, ignored, changedNanos, partition.wanted()));
        }
    }

    /** Returns true if a node has started for the first time within the quiet period. */
    private boolean recordStarts(List<Member> nodes, long nowNanos) {
        boolean hasAnotherNodeStarted = false;
        for (Member node : nodes) {
            Long before = startMillisByNode.put(node.index(), node.upSinceMillis());
            if (before != null && before != node.upSinceMillis()) {
                Long previous = restartNanosByNode.put(node.index(), nowNanos);
                hasAnotherNodeStarted |= previous == null || nowNanos - previous >= QUIET_NANOS;
            }
        }
        return hasAnotherNodeStarted;
    }

    long recentChanges(Partition partition) {
        Sample last = samples.get(partition.id());
        return partition.leaderChanges() - (last == null ? 0 : last.ignored);
    }
}
