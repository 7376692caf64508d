package io.sierra.server.cli.cluster;

import io.sierra.cluster.ClusterStatus;
import io.sierra.server.info.internal.ClusterNodes;
import java.util.ArrayList;
import java.util.List;

/** Tells the operator how to provide the nodes that a resize waits for. */
final class ResizeAdvice {
    private ResizeAdvice() {}

    /** Returns the steps that bring up the nodes in {@code missing}, which must be sorted. */
    static String of(ClusterStatus status, List<Integer> missing, int nodeCount) {
        int count = ClusterNodes.afterResize(status, nodeCount).getLast() + 1;
        List<Integer> members = ClusterNodes.assigned(status);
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
