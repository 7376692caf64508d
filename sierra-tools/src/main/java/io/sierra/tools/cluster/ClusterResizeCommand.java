package io.sierra.tools.cluster;

import io.sierra.cluster.status.ClusterStatus;
import io.sierra.cluster.status.ClusterStatus.Member;
import io.sierra.server.info.ClusterNodes;
import java.io.IOException;
import java.util.List;
import java.util.Optional;
import picocli.CommandLine.Command;
import picocli.CommandLine.Parameters;

/** {@code sierradb cluster resize}: changes the number of nodes in a running cluster. */
@Command(
        name = "resize",
        description = {
            "Change the number of nodes in a running cluster.",
            "A smaller cluster drops the highest node indexes, and a larger cluster adds the lowest"
                    + " unused indexes. The partitions move as soon as all N nodes are up. Running"
                    + " nodes need no restart.",
            "After the first resize, --node-count applies only to a node that has not joined the"
                    + " cluster yet. To change the number of nodes again, run another resize."
        },
        exitCodeList = {
            "0:All nodes that are up have accepted the new size.",
            "1:The command failed.",
            "2:Invalid usage."
        },
        footer = {
            "  sierradb cluster resize 5",
            "  sierradb cluster resize 3 --address 10.0.0.1:9090",
            "  sierradb cluster status --watch"
        })
final class ClusterResizeCommand extends AbstractMembershipChangeCommand {

    @Parameters(paramLabel = "N", description = "New number of nodes, at least 2.")
    private int nodes;

    @Override
    List<String> request() {
        return List.of("ERESIZE", "" + nodes);
    }

    @Override
    String confirmation() throws IOException {
        return "resizing the cluster to %d nodes%s"
                .formatted(nodes, statusIfPermitted().map(this::nextStep).orElse(""));
    }

    @Override
    Optional<Integer> nodeCountAfter() {
        return Optional.of(nodes);
    }

    private String nextStep(ClusterStatus status) {
        List<Integer> up =
                status.nodes().stream().filter(Member::canParticipate).map(Member::index).toList();
        List<Integer> target = ClusterNodes.nodesAfterResize(status, nodes);
        List<Integer> missing = target.stream().filter(node -> !up.contains(node)).toList();
        if (!missing.isEmpty()) {
            return ": " + ResizeAdvice.of(status, missing, nodes);
        }
        List<Integer> leaving = up.stream().filter(node -> !target.contains(node)).toList();
        return leaving.isEmpty()
                ? ""
                : ": stop node %s when `sierradb cluster status` reports that it can be stopped"
                        .formatted(StatusReport.indexes(leaving));
    }
}
