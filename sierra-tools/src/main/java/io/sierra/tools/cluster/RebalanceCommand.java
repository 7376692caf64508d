package io.sierra.tools.cluster;

import java.util.List;
import java.util.Optional;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** {@code sierradb cluster rebalance}: moves the replicas of a scattered cluster into cells. */
@Command(
        name = "rebalance",
        description = {
            "Divide the nodes of a running cluster into cells, and move each partition into one"
                    + " cell.",
            "The nodes of a cell replicate only to each other, which takes less CPU than replicas"
                + " that are scattered over all nodes. The cluster keeps serving during the move.",
            "All nodes must be up. You cannot undo the move, and releases without cells can no"
                    + " longer open the cluster's data."
        },
        exitCodeList = {
            "0:The move has started, or the cluster already has cells.",
            "1:The command failed.",
            "2:Invalid usage."
        },
        footer = {
            "  sierradb cluster rebalance --cells --dry-run",
            "  sierradb cluster rebalance --cells",
            "  sierradb cluster status --watch"
        })
final class RebalanceCommand extends AbstractMembershipChangeCommand {
    @Option(names = "--cells", required = true, description = "Move the replicas into cells.")
    @SuppressWarnings("UnusedVariable") // the only placement that can be requested
    private boolean cells;

    @Override
    List<String> request() {
        return List.of("ERESIZE", "CELLS");
    }

    @Override
    String confirmation() {
        return "the cluster has cells: `sierradb cluster status --watch` exits when all partitions"
                + " have moved into them";
    }

    @Override
    Optional<Integer> nodeCountAfter() {
        return Optional.empty();
    }
}
