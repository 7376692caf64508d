package io.sierra.server.admin;

import io.sierra.cluster.Node;
import io.sierra.cluster.node.Cluster;
import io.sierra.cluster.partition.FencingReason;
import io.sierra.cluster.status.ClusterStatus;
import io.sierra.cluster.status.NodeStatus;
import io.sierra.server.info.ClusterHealth;
import java.util.List;
import java.util.stream.IntStream;

/**
 * The result of the readiness probe, which decides whether clients are routed to a node.
 *
 * <p>A node is ready if it can read most partitions and forward their appends to a leader. A single
 * corrupt or leaderless partition affects all nodes alike, so it does not make a node unready. A
 * node is unready if its disk has failed, or if its disk is full or stalled while other nodes make
 * progress, or if it misses a leader while another node reaches all leaders.
 *
 * @param reason why the node is not ready, or empty if it is
 */
record ReadinessStatus(String reason) {

    static ReadinessStatus of(Node node) {
        String hang = node.availability().describeClusterThreadHang();
        if (!hang.isEmpty()) {
            return new ReadinessStatus(hang);
        }
        FencingReason fence = node.availability().fencingReason();
        if (fence != null) {
            return new ReadinessStatus(fence.reason());
        }
        if (node.restoreState().isSealed()) {
            return new ReadinessStatus(
                    "the store is sealed, because a restored store has taken over its backup");
        }
        int partitions = node.partitioning().partitionCount();
        long readable =
                IntStream.range(0, partitions).filter(id -> node.failureOf(id) == null).count();
        if (2 * readable < partitions) {
            return new ReadinessStatus(
                    "only %d of %d partitions are readable".formatted(readable, partitions));
        }
        List<NodeStatus.BucketStatus> buckets = node.storeStatus().summary().buckets();
        long failed = buckets.stream().filter(bucket -> bucket.state().equals("failed")).count();
        if (2 * failed > buckets.size()) {
            return new ReadinessStatus(
                    "%d of %d buckets have failed and reject writes; see the server log"
                            .formatted(failed, buckets.size()));
        }
        Cluster member = node.cluster();
        if (member == null) {
            return new ReadinessStatus("");
        }
        ClusterStatus cluster = member.status();
        if (!cluster.waitsFor().isEmpty()) {
            return new ReadinessStatus("the cluster is waiting for nodes " + cluster.waitsFor());
        }
        if (!node.availability().stallReason().isEmpty()) {
            return new ReadinessStatus(node.availability().stallReason());
        }
        int known = cluster.partitions().size();
        int led = known - new ClusterHealth(cluster).leaderlessPartitions().size();
        return new ReadinessStatus(
                2 * led < known
                        ? "only %d of %d partitions have a reachable leader".formatted(led, known)
                        : node.availability().describeBrokenLink());
    }
}
