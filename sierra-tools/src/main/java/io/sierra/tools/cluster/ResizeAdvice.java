package io.sierra.tools.cluster;

import io.sierra.cluster.status.ClusterStatus;
import io.sierra.cluster.status.ClusterStatus.Member;
import io.sierra.server.info.ClusterHealth;
import io.sierra.server.info.ClusterNodes;
import java.util.ArrayList;
import java.util.List;

/**
 * Builds the messages that tell the operator why a change of the cluster's node count (a resize) is
 * waiting, and what to do about it.
 */
final class ResizeAdvice {
    private ResizeAdvice() {}

    /** Explains why the cluster has not adopted the size that some of its nodes want. */
    static List<String> obstacles(ClusterStatus status, ZoneReport zones) {
        List<Member> wanting = new ClusterHealth(status).nodesWithMismatchedSize();
        if (wanting.isEmpty()) {
            return List.of();
        }
        Member first = wanting.getFirst();
        List<Integer> target = ClusterNodes.nodesAfterResize(status, first.wantedNodes());
        List<Member> up =
                status.nodes().stream()
                        .filter(node -> node.canParticipate() && target.contains(node.index()))
                        .toList();
        List<Member> others =
                up.stream()
                        .filter(node ->
                                node.wantedNodes() > 0 && !sizeOf(node).equals(sizeOf(first)))
                        .toList();
        if (!others.isEmpty()) {
            // If all current nodes want the change, then a new node is the exception.
            boolean isSplit =
                    others.stream()
                            .anyMatch(node ->
                                    ClusterNodes.currentNodes(status).contains(node.index()));
            return (isSplit ? wanting : others)
                    .stream()
                            .map(node ->
                                    "node %d has %s: partitions move only when these settings match on all nodes"
                                            .formatted(node.index(), sizeOf(node)))
                            .toList();
        }
        List<Integer> down = new ArrayList<>(target);
        down.removeAll(up.stream().map(Member::index).toList());
        if (!down.isEmpty()) {
            return List.of(of(status, down, first.wantedNodes()));
        }
        List<Integer> withoutZone = new ArrayList<>(target);
        zones.nodesByZone().values().forEach(withoutZone::removeAll);
        return List.of(
                withoutZone.isEmpty() || withoutZone.equals(target)
                        ? "the nodes are agreeing on " + sizeOf(first)
                        : "the resize waits for the zone of node %s: set node.zone there, and restart the node"
                                .formatted(StatusReport.indexes(withoutZone)));
    }

    private static String sizeOf(Member node) {
        return "node.count = %d and replication.factor = %d"
                .formatted(node.wantedNodes(), node.wantedCopies());
    }

    /** Returns the steps that bring up the nodes in {@code missing}, which must be sorted. */
    static String of(ClusterStatus status, List<Integer> missing, int nodeCount) {
        int count = ClusterNodes.nodesAfterResize(status, nodeCount).getLast() + 1;
        List<Integer> members = ClusterNodes.currentNodes(status);
        List<Integer> added = new ArrayList<>();
        List<String> steps = new ArrayList<>();
        for (int node : missing) {
            if (ClusterNodes.get(status, node).isUp()) {
                steps.add(
                        "node %d cannot join: see its line in `sierradb cluster status`"
                                .formatted(node));
            } else if (members.contains(node)) {
                steps.add(
                        "the resize waits for node %d, which is down: start that node or, if its disk is lost, an empty node with --node-index %d --node-count %d"
                                .formatted(node, node, count));
            } else {
                added.add(node);
            }
        }
        if (!added.isEmpty()) {
            steps.addFirst(
                    "start node %s with --node-count %d"
                            .formatted(StatusReport.indexes(added), count));
        }
        return String.join("; ", steps);
    }
}
