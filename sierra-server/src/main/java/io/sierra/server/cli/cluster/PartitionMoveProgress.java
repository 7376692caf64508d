package io.sierra.server.cli.cluster;

import io.sierra.cluster.ClusterStatus;
import io.sierra.cluster.ClusterStatus.Partition;
import io.sierra.server.info.Lag;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * How many log entries the new replicas of moving partitions have copied, and how many they need.
 * The counts exclude the nodes in {@code unknown}, which did not respond.
 */
record PartitionMoveProgress(long copied, long entries, List<Integer> unknown) {
    /** Sums the progress of the moving partitions, from the log positions each node reports. */
    static PartitionMoveProgress of(List<Partition> moving, Collection<ClusterStatus> statuses) {
        Map<Integer, ClusterStatus> byNode = new HashMap<>();
        statuses.forEach(status -> byNode.put(status.nodeIndex(), status));
        Map<Integer, Long> committed = Lag.confirmed(statuses);
        long copied = 0;
        long entries = 0;
        List<Integer> unknown =
                moving.stream()
                        .flatMap(partition -> joining(partition).stream())
                        .filter(node -> !byNode.containsKey(node))
                        .distinct()
                        .sorted()
                        .toList();
        for (Partition partition : moving) {
            long needed = committed.getOrDefault(partition.id(), 0L);
            for (int node : joining(partition)) {
                ClusterStatus status = byNode.get(node);
                if (status != null) {
                    long last = status.partitions().get(partition.id()).lastIndex();
                    copied += Math.clamp(last, 0, needed);
                    entries += needed;
                }
            }
        }
        return new PartitionMoveProgress(copied, entries, unknown);
    }

    private static List<Integer> joining(Partition partition) {
        return partition.wanted().stream()
                .filter(node -> !partition.voters().contains(node))
                .toList();
    }
}
