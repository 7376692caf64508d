package io.sierra.tools.cluster;

import io.sierra.cluster.status.ClusterStatus;
import io.sierra.cluster.status.ClusterStatus.Partition;
import io.sierra.server.info.ReplicaCopyStatus;
import io.sierra.server.info.ReplicationLag;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * How many log entries the new replicas of moving partitions have copied, and how many they need.
 * The counts exclude the nodes in {@code unknown}, which did not respond.
 */
record PartitionMoveProgress(long copied, long entries, List<Integer> unknown) {
    /**
     * Sums the progress of the moving partitions, from each node's log positions or copy status.
     * The logs of a cloning node stay empty until the clone is installed.
     */
    static PartitionMoveProgress of(
            List<Partition> moving,
            Collection<ClusterStatus> statuses,
            Map<Integer, ReplicaCopyStatus> copies) {
        Map<Integer, ClusterStatus> byNode = new HashMap<>();
        statuses.forEach(status -> byNode.put(status.nodeIndex(), status));
        Map<Integer, Long> committed = ReplicationLag.highestCommittedIndexes(statuses);
        Map<Integer, Long> remaining = new HashMap<>();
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
                    remaining.merge(node, needed - Math.clamp(last, 0, needed), Long::sum);
                    entries += needed;
                }
            }
        }
        copies.forEach((node, copy) ->
                remaining.computeIfPresent(
                        node, (_, missing) -> Math.min(missing, copy.remainingEntries())));
        long copied = entries - remaining.values().stream().mapToLong(Long::longValue).sum();
        return new PartitionMoveProgress(copied, entries, unknown);
    }

    private static List<Integer> joining(Partition partition) {
        return partition.wanted().stream()
                .filter(node -> !partition.voters().contains(node))
                .toList();
    }
}
