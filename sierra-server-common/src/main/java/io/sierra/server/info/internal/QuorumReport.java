package io.sierra.server.info.internal;

import io.sierra.cluster.ClusterStatus;
import io.sierra.cluster.ClusterStatus.Partition;
import io.sierra.cluster.internal.Quorum;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/**
 * The quorum of each partition, as one node reports it.
 *
 * @param quorums by partition id; empty if the node is fenced, has no cluster, or predates 0.6.0
 * @param settledLeaders the partitions whose many leader changes are old or due to maintenance
 */
public record QuorumReport(
        ClusterStatus status, List<Quorum> quorums, Set<Integer> settledLeaders) {
    private static final String SETTLED = ",leader_settled=1";
    private static final Pattern SETTLED_FIELD =
            Pattern.compile("(?m)^cluster_partition_(\\d+):.*" + SETTLED);
    private static final Pattern FIELD =
            Pattern.compile("(?m)^cluster_partition_\\d+:.*,quorum=([a-z]+)");

    public QuorumReport(ClusterStatus status, List<Quorum> quorums) {
        this(status, quorums, Set.of());
    }

    /** Reads the report from the {@code INFO cluster} text that {@code status} was parsed from. */
    public static QuorumReport parse(ClusterStatus status, String info) {
        List<Quorum> quorums = new ArrayList<>();
        FIELD.matcher(info)
                .results()
                .forEach(line ->
                        quorums.add(Quorum.valueOf(line.group(1).toUpperCase(Locale.ROOT))));
        Set<Integer> settled =
                SETTLED_FIELD
                        .matcher(info)
                        .results()
                        .map(line -> Integer.valueOf(line.group(1)))
                        .collect(Collectors.toSet());
        return new QuorumReport(status, quorums, settled);
    }

    /** Returns the suffix of a partition's line in {@code INFO}. */
    public String fieldOf(Partition partition) {
        return (isChecked() ? ",quorum=" + nameOf(partition) : "")
                + (settledLeaders.contains(partition.id()) ? SETTLED : "");
    }

    /** Returns those of the partitions whose leader the node does not report as settled. */
    public List<Partition> unsettled(List<Partition> partitions) {
        return partitions.stream().filter(it -> !settledLeaders.contains(it.id())).toList();
    }

    public String nameOf(Partition partition) {
        return of(partition).name().toLowerCase(Locale.ROOT);
    }

    /** Returns false if the quorums are only estimated from the indexes of the running nodes. */
    public boolean isChecked() {
        return !quorums.isEmpty();
    }

    public Quorum of(Partition partition) {
        if (isChecked()) {
            return quorums.get(partition.id());
        }
        return ClusterNodes.lacksMajority(status, partition, /* extraFailures= */ 0)
                ? Quorum.UNAVAILABLE
                : Quorum.PRESENT;
    }

    /** Returns the partitions that cannot commit, even if they have a leader. */
    public List<Partition> withoutQuorum() {
        return status.partitions().stream().filter(it -> of(it) != Quorum.PRESENT).toList();
    }
}
