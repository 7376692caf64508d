package io.sierra.server.info.internal;

import io.sierra.cluster.ClusterStatus;
import io.sierra.cluster.ClusterStatus.Partition;
import io.sierra.cluster.internal.Quorum;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.regex.Pattern;

/**
 * The quorum of each partition, as one node reports it.
 *
 * @param quorums by partition id; empty if the node is fenced, has no cluster, or predates 0.6.0
 */
public record QuorumReport(ClusterStatus status, List<Quorum> quorums) {
    private static final Pattern FIELD =
            Pattern.compile("(?m)^cluster_partition_\\d+:.*,quorum=([a-z]+)");

    /** Reads the report from the {@code INFO cluster} text that {@code status} was parsed from. */
    public static QuorumReport parse(ClusterStatus status, String info) {
        List<Quorum> quorums = new ArrayList<>();
        FIELD.matcher(info)
                .results()
                .forEach(line ->
                        quorums.add(Quorum.valueOf(line.group(1).toUpperCase(Locale.ROOT))));
        return new QuorumReport(status, quorums);
    }

    /** Returns the suffix of a partition's line in {@code INFO}. */
    public String fieldOf(Partition partition) {
        return isChecked() ? ",quorum=" + nameOf(partition) : "";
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
