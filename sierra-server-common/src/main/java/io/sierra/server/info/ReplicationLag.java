package io.sierra.server.info;

import io.sierra.cluster.status.ClusterStatus;
import io.sierra.cluster.status.ClusterStatus.Partition;
import java.util.Collection;
import java.util.HashMap;
import java.util.Map;
import java.util.TreeMap;

/**
 * Computes replication lag from the status reports of the nodes: the number of committed log
 * entries that each node lacks. Heartbeats report the same value with a short delay.
 */
public final class ReplicationLag {
    private ReplicationLag() {}

    /** Returns the lag by node index, given the cluster status that each node reported. */
    public static Map<Integer, Long> lagByNode(Collection<ClusterStatus> reports) {
        Map<Integer, Long> confirmed = highestCommittedIndexes(reports);
        Map<Integer, Long> lag = new TreeMap<>();
        for (ClusterStatus report : reports) {
            long missing = 0;
            for (Partition partition : report.partitions()) {
                if (partition.lastIndex() >= 0) { // negative if the node has no replica
                    long last = confirmed.getOrDefault(partition.id(), 0L);
                    missing += Math.max(0, last - partition.lastIndex());
                }
            }
            lag.put(report.nodeIndex(), missing);
        }
        return lag;
    }

    /** Returns the highest commit index that any node reported, by partition id. */
    public static Map<Integer, Long> highestCommittedIndexes(Collection<ClusterStatus> reports) {
        Map<Integer, Long> confirmed = new HashMap<>();
        for (ClusterStatus report : reports) {
            report.partitions()
                    .forEach(p -> confirmed.merge(p.id(), p.committedIndex(), Math::max));
        }
        return confirmed;
    }
}
