package io.sierra.server.admin;

import io.sierra.cluster.ClusterStatus;
import io.sierra.cluster.Node;
import io.sierra.cluster.NodeStatus;
import io.sierra.server.info.ClusterHealth;
import java.util.List;
import java.util.stream.IntStream;

/**
 * Whether clients should be sent to a node.
 *
 * <p>A node is ready if it can read most partitions and pass their appends to a leader. A single
 * partition that is damaged, or has no leader for a moment, is the same on every node, so turning
 * clients away from the rest would help nobody. A node is not ready once its disk has failed,
 * because it gets no more events, or when its disk is full or hangs while other nodes go on.
 *
 * @param reason why not; empty if it is ready
 */
record Readiness(String reason) {

    static Readiness of(Node node) {
        int partitions = node.partitioning().partitionCount();
        long readable =
                IntStream.range(0, partitions).filter(id -> node.failureOf(id) == null).count();
        if (2 * readable < partitions) {
            return new Readiness(
                    "only %d of %d partitions are readable".formatted(readable, partitions));
        }
        List<NodeStatus.BucketStatus> buckets = node.status().buckets();
        long failed = buckets.stream().filter(bucket -> bucket.state().equals("failed")).count();
        if (2 * failed > buckets.size()) {
            return new Readiness(
                    "%d of %d buckets have failed and reject writes; see the server log"
                            .formatted(failed, buckets.size()));
        }
        ClusterStatus cluster = node.clusterStatus();
        if (cluster == null) {
            return new Readiness("");
        }
        if (!cluster.waitsFor().isEmpty()) {
            return new Readiness("the cluster is waiting for nodes " + cluster.waitsFor());
        }
        if (!node.stall().isEmpty()) {
            return new Readiness(node.stall());
        }
        int known = cluster.partitions().size();
        int led = known - new ClusterHealth(cluster).withoutLeader().size();
        return new Readiness(
                2 * led < known
                        ? "only %d of %d partitions have a reachable leader".formatted(led, known)
                        : "");
    }
}
