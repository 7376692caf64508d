package io.sierra.tools.cluster;

import io.sierra.cluster.status.ClusterStatus;
import java.io.IOException;
import java.util.List;
import java.util.Optional;
import picocli.CommandLine.Command;
import picocli.CommandLine.Parameters;

/** {@code sierradb cluster remove}: removes one node from a running cluster. */
@Command(
        name = "remove",
        description = {
            "Remove a running or failed node, and rebuild its replicas on the other nodes.",
            "The command fails if a partition of that node has no quorum, because the removal could"
                    + " then lose events. The other nodes keep their indexes."
        },
        exitCodeList = {"0:The removal has started.", "1:The command failed.", "2:Invalid usage."},
        footer = {
            "  sierradb cluster remove 2 --dry-run",
            "  sierradb cluster remove 2",
            "  sierradb cluster status --watch"
        })
final class RemoveCommand extends AbstractMembershipChangeCommand {
    @Parameters(paramLabel = "INDEX", description = "Index of the node to remove.")
    private int index;

    @Override
    List<String> request() {
        return List.of("ERESIZE", "REMOVE", "" + index);
    }

    /** Asks the server, because a resize may have taken effect just before the removal. */
    @Override
    Optional<Integer> nodeCountAfter() throws IOException {
        return statusIfPermitted().map(ClusterStatus::nodeCount);
    }

    @Override
    String confirmation() {
        return "removing node %d: if the node is running, stop it only when `sierradb cluster status --watch` reports that it can be stopped"
                .formatted(index);
    }
}
