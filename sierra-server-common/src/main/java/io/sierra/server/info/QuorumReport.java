package io.sierra.server.info;

import io.sierra.cluster.membership.QuorumState;
import io.sierra.cluster.status.ClusterStatus;
import io.sierra.cluster.status.ClusterStatus.Partition;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/**
 * Whether each partition has a quorum, as one node reports it in {@code INFO cluster}.
 *
 * @param quorums by partition id; empty if the node is fenced or has no cluster
 * @param settledLeaders the partitions whose many leader changes are old or due to maintenance
 */
public record QuorumReport(
        ClusterStatus status, List<QuorumState> quorums, Set<Integer> settledLeaders) {
    private static final String SETTLED = ",leader_settled=1";
    private static final Pattern SETTLED_FIELD =
            Pattern.compile("(?m)^cluster_partition_(\\d+):.*" + SETTLED);
    private static final Pattern FIELD =
            Pattern.compile("(?m)^cluster_partition_\\d+:.*,quorum=([a-z]+)");

    public QuorumReport(ClusterStatus status, List<QuorumState> quorums) {
        this(status, quorums, Set.of());
    }

    /** Reads the report from the {@code INFO cluster} text that {@code status} was parsed from. */
    public static QuorumReport parse(ClusterStatus status, String info) {
        List<QuorumState> quorums = new ArrayList<>();
        FIELD.matcher(info)
                .results()
                .forEach(line ->
                        quorums.add(QuorumState.valueOf(line.group(1).toUpperCase(Locale.ROOT))));
        Set<Integer> settled =
                SETTLED_FIELD
                        .matcher(info)
                        .results()
                        .map(line -> Integer.valueOf(line.group(1)))
                        .collect(Collectors.toSet());
        return new QuorumReport(status, quorums, settled);
    }

    /** Returns the suffix of a partition's line in {@code INFO}. */
    public String infoSuffixOf(Partition partition) {
        return (hasReportedQuorums() ? ",quorum=" + quorumStateName(partition) : "")
                + (settledLeaders.contains(partition.id()) ? SETTLED : "");
    }

    /** Returns those of the partitions whose leader the node does not report as settled. */
    public List<Partition> partitionsWithoutStableLeader(List<Partition> partitions) {
        return partitions.stream().filter(it -> !settledLeaders.contains(it.id())).toList();
    }

    public String quorumStateName(Partition partition) {
        return quorumStateOf(partition).name().toLowerCase(Locale.ROOT);
    }

    /** Returns false if the quorums are only estimated from the indexes of the running nodes. */
    public boolean hasReportedQuorums() {
        return !quorums.isEmpty();
    }

    public QuorumState quorumStateOf(Partition partition) {
        if (hasReportedQuorums()) {
            return quorums.get(partition.id());
        }
        return ClusterNodes.lacksMajority(status, partition, /* extraFailures= */ 0)
                ? QuorumState.UNAVAILABLE
                : QuorumState.PRESENT;
    }

    /** Returns the partitions that cannot commit, even if they have a leader. */
    public List<Partition> partitionsWithoutQuorum() {
        return status.partitions().stream()
                .filter(it -> quorumStateOf(it) != QuorumState.PRESENT)
                .toList();
    }
}
