package io.sierra.server.info;

import io.sierra.cluster.membership.ReplicaFaultReport;
import io.sierra.cluster.status.ClusterStatus;
import io.sierra.cluster.status.ClusterStatus.Partition;
import java.util.BitSet;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.BiConsumer;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * Summarizes, for status reports, the corrupt data and the offline partition replicas in a cluster,
 * and their effect on the partitions' quorums.
 */
public final class ReplicaProblems {
    public static final ReplicaProblems NONE = new ReplicaProblems(List.of());

    private static final Pattern FIELD =
            Pattern.compile(
                    "(?m)^cluster_replica_problem_\\d+:node=(\\d+),partitions=([\\d+]*),remedy=(\\w+),detail=(.*)$");

    private final List<ReplicaFaultReport> problems;
    private final Map<Integer, BitSet> offlineByNode = new TreeMap<>();

    public ReplicaProblems(List<ReplicaFaultReport> problems) {
        this.problems = List.copyOf(problems);
        for (ReplicaFaultReport problem : problems) {
            for (int id : problem.partitions()) {
                offlineByNode.computeIfAbsent(problem.node(), _ -> new BitSet()).set(id);
            }
        }
    }

    public static ReplicaProblems parse(String info) {
        return new ReplicaProblems(
                FIELD.matcher(info).results().map(ReplicaProblems::problemOf).toList());
    }

    private static ReplicaFaultReport problemOf(MatchResult field) {
        List<Integer> partitions =
                Stream.of(field.group(2).split("\\+", -1))
                        .filter(id -> !id.isEmpty())
                        .map(Integer::valueOf)
                        .toList();
        return new ReplicaFaultReport(
                Integer.parseInt(field.group(1)), partitions, field.group(3), field.group(4));
    }

    /** Combines the reports of several nodes. A node's report about itself is the most recent. */
    public static ReplicaProblems merge(Map<Integer, ReplicaProblems> byReporter) {
        Map<Integer, List<ReplicaFaultReport>> byNode = new TreeMap<>();
        byReporter.forEach((reporter, report) -> {
            for (ReplicaFaultReport problem : report.problems) {
                if (problem.node() == reporter || !byNode.containsKey(problem.node())) {
                    byNode.put(problem.node(), report.of(problem.node()));
                }
            }
        });
        return new ReplicaProblems(byNode.values().stream().flatMap(List::stream).toList());
    }

    private List<ReplicaFaultReport> of(int node) {
        return problems.stream().filter(problem -> problem.node() == node).toList();
    }

    public void writeFields(BiConsumer<String, String> out) {
        for (int i = 0; i < problems.size(); i++) {
            ReplicaFaultReport problem = problems.get(i);
            String partitions = ClusterInfoSection.indexes(problem.partitions());
            out.accept(
                    "cluster_replica_problem_" + i,
                    "node=%d,partitions=%s,remedy=%s,detail=%s"
                            .formatted(
                                    problem.node(),
                                    partitions,
                                    problem.remedy(),
                                    problem.detail()));
        }
    }

    public List<ReplicaFaultReport> all() {
        return problems;
    }

    public boolean hasCorruptReplica() {
        return offlineByNode.keySet().stream().anyMatch(this::hasCorruptReplicaOn);
    }

    public boolean hasCorruptReplicaOn(int node) {
        return of(node).stream()
                .anyMatch(it -> it.knownRemedy().isPresent() && !it.partitions().isEmpty());
    }

    public boolean hasOfflineReplica(int node) {
        return offlineByNode.containsKey(node);
    }

    public boolean isOffline(int node, int partitionId) {
        BitSet offline = offlineByNode.get(node);
        return offline != null && offline.get(partitionId);
    }

    /** Returns why the restart of some node would cost a quorum; empty if none would. */
    public String reasonRestartIsUnsafe(ClusterStatus status) {
        for (Partition partition : status.partitions()) {
            List<Integer> voters = votersOf(partition);
            for (int node : voters) {
                if (isOffline(node, partition.id())
                        && !voters.stream().allMatch(it -> keepsQuorum(status, partition, it))) {
                    String obstacle =
                            "partition %d is offline on node %d".formatted(partition.id(), node);
                    boolean canRestart =
                            status.partitions().stream()
                                    .allMatch(it -> keepsQuorum(status, it, node));
                    return canRestart
                            ? obstacle + "; node %d itself can be restarted".formatted(node)
                            : obstacle;
                }
            }
        }
        return "";
    }

    private boolean keepsQuorum(ClusterStatus status, Partition partition, int stopped) {
        return 2 * onlineWithout(status, partition, stopped) > votersOf(partition).size();
    }

    private long onlineWithout(ClusterStatus status, Partition partition, int stopped) {
        return votersOf(partition).stream()
                .filter(node -> node != stopped && !isOffline(node, partition.id()))
                .filter(node -> ClusterNodes.get(status, node).canParticipate())
                .count();
    }

    /**
     * Returns the voters, or the planned replicas if the reporting node does not know the voters.
     * That happens if the node cannot open the partition's bucket.
     */
    private static List<Integer> votersOf(Partition partition) {
        return partition.voters().isEmpty() ? partition.wanted() : partition.voters();
    }
}
