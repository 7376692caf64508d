package io.sierra.server.admin;

import io.sierra.cluster.membership.QuorumState;
import io.sierra.cluster.status.ClusterStatus;
import io.sierra.cluster.status.ClusterStatus.Conflict;
import io.sierra.cluster.status.ClusterStatus.Member;
import io.sierra.cluster.status.ClusterStatus.Partition;
import io.sierra.server.info.ClusterHealth;
import io.sierra.server.info.ClusterNodes;
import io.sierra.server.info.QuorumReport;
import io.sierra.server.info.ReplicaCopyStatus;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.Function;

/** Exports the cluster metrics, as seen by this node. */
final class ClusterMetrics {
    private ClusterMetrics() {}

    static void addTo(MetricFamilyBuilder out, ClusterStatus cluster, List<QuorumState> quorums) {
        ClusterHealth health = new ClusterHealth(cluster);
        out.gauge("cluster_node_index", "Index of this node in the cluster.", cluster.nodeIndex());
        out.gauges(
                "cluster_node_up",
                "1 if this node can reach the given node and is compatible with it, otherwise 0.",
                "node",
                each(cluster, member -> member.canParticipate() ? 1 : 0));
        out.gauges(
                "cluster_clock_ahead_seconds",
                "How far the given node's clock is ahead of this node's clock. Negative if it is"
                        + " behind.",
                "node",
                clocks(cluster));
        out.gauges(
                "cluster_partitions_led",
                "Number of partitions that the given node leads.",
                "node",
                each(cluster, member -> health.partitionsLedBy(member.index()).size()));
        out.gauge(
                "cluster_partitions_without_leader",
                "Number of partitions that have no leader and therefore accept no appends.",
                health.leaderlessPartitions().size());
        out.gauge(
                "cluster_partitions_without_majority",
                "Number of partitions that cannot commit because they have no quorum.",
                new QuorumReport(cluster, quorums).partitionsWithoutQuorum().size());
        out.gauge(
                "cluster_partitions_with_few_copies",
                "Number of partitions with fewer replicas than replication.factor.",
                health.underReplicatedPartitions().size());
        out.counter(
                "cluster_leader_changes",
                "Number of leader changes that this node has observed.",
                cluster.partitions().stream().mapToLong(Partition::leaderChanges).sum());
        out.gauge(
                "cluster_lag_entries",
                "Replication lag: committed log entries that this node knows about but has not"
                        + " copied yet.",
                lagOf(cluster));
        conflicts(out, cluster);
    }

    static void addCopy(MetricFamilyBuilder out, Optional<ReplicaCopyStatus> copy) {
        String state = copy.map(ReplicaCopyStatus::state).orElse("");
        Map<String, Integer> blocked = new TreeMap<>();
        ReplicaCopyStatus.BLOCKED_STATES.forEach(
                reason -> blocked.put(reason, reason.equals(state) ? 1 : 0));
        out.gauges(
                "cluster_copy_blocked",
                "1 if this node cannot copy its partitions for the given reason, otherwise 0.",
                "reason",
                blocked);
    }

    /** Adds the conflict metrics. Conflicts occur only if a disk was restored from an old copy. */
    private static void conflicts(MetricFamilyBuilder out, ClusterStatus cluster) {
        Map<Integer, Long> firsts = new TreeMap<>();
        Map<Integer, Long> ends = new TreeMap<>();
        for (Conflict conflict : cluster.conflicts()) {
            firsts.put(conflict.partition(), conflict.firstSequence());
            ends.put(conflict.partition(), conflict.endSequence());
        }
        out.gauges(
                "cluster_conflict_first_sequence",
                "Partition sequence of the first committed event that only this node has. Present"
                        + " only during a conflict.",
                "partition",
                firsts);
        out.gauges(
                "cluster_conflict_end_sequence",
                "Partition sequence after the last committed event that only this node has. Present"
                        + " only during a conflict.",
                "partition",
                ends);
    }

    private static Map<Integer, Double> clocks(ClusterStatus cluster) {
        Map<Integer, Double> seconds = new TreeMap<>();
        for (Member member : cluster.nodes()) {
            Long millis = member.clockAheadMillis();
            if (member.isUp() && millis != null) {
                seconds.put(member.index(), millis / 1e3);
            }
        }
        return seconds;
    }

    /** Returns the lag of this node's replicas, including replicas that it is due to receive. */
    private static long lagOf(ClusterStatus cluster) {
        Long own = ClusterNodes.get(cluster, cluster.nodeIndex()).lag();
        return (own == null ? 0 : own)
                + cluster.partitions().stream().mapToLong(ClusterMetrics::toCopy).sum();
    }

    private static long toCopy(Partition partition) {
        return partition.lastIndex() < 0 // this node has no replica
                ? 0
                : Math.max(0, partition.committedIndex() - partition.lastIndex());
    }

    private static Map<Integer, Integer> each(
            ClusterStatus cluster, Function<Member, Integer> value) {
        Map<Integer, Integer> values = new TreeMap<>();
        cluster.nodes().forEach(member -> values.put(member.index(), value.apply(member)));
        return values;
    }
}
