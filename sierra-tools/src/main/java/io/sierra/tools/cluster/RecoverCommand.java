package io.sierra.tools.cluster;

import io.sierra.cluster.SingleNodeRecovery;
import io.sierra.cluster.SingleNodeRecovery.Partition;
import io.sierra.server.config.HostEnvironment;
import io.sierra.server.config.SettingsException;
import io.sierra.tools.ConfirmationPrompt;
import io.sierra.tools.store.AbstractDataDirectoryCommand;
import java.io.IOException;
import java.io.PrintWriter;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.OptionalInt;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** {@code sierradb cluster recover}: lets one node continue alone after the quorum is lost. */
@Command(
        name = "recover",
        description = {
            "Start a new cluster from one stopped node, and discard the data of all other nodes.",
            "If other nodes survive, use `cluster recover-partitions`, which keeps their data. This"
                    + " command reports which events may be missing and asks for confirmation.",
            "Stop the node first. Never start the other nodes with their old data. Start them with"
                    + " empty data directories, and they will copy all data from this node."
        },
        exitCodeList = {
            "0:Success.",
            "1:The command failed, or you did not confirm.",
            "2:Invalid usage."
        },
        footer = {
            "  sierradb cluster recover --dir /var/lib/sierradb",
            "  sierradb cluster recover --dir /var/lib/sierradb --yes"
        })
public final class RecoverCommand extends AbstractDataDirectoryCommand {
    static final String LOST_DISKS = "the disks of the other nodes are permanently lost";

    @Option(names = "--yes", description = "Do not ask for confirmation.")
    private boolean yes;

    public RecoverCommand(HostEnvironment host) {
        super(host);
    }

    @Override
    public Integer call() throws IOException, SettingsException {
        Path directory = dataDirectory();
        try (SingleNodeRecovery recovery = SingleNodeRecovery.open(directory)) {
            report(recovery);
            if (!yes && !ConfirmationPrompt.ask(LOST_DISKS, out())) {
                out().println("nothing was changed");
                return 1;
            }
            recovery.leaveCluster();
        }
        out().printf(
                        "recovered %s: start this node as before, and start the other nodes with"
                                + " empty data directories%n",
                        directory);
        return 0;
    }

    private void report(SingleNodeRecovery recovery) throws IOException {
        PrintWriter out = out();
        List<Partition> partitions = recovery.partitions();
        Map<Integer, List<Integer>> elsewhere = recovery.assignedNodesOfStalePartitions();
        OptionalInt node = recovery.nodeIndex();
        out.println(
                node.isPresent()
                        ? "node %d has a complete copy of:".formatted(node.getAsInt())
                        : "cluster.json is missing or corrupt, so it is unknown which copies are"
                                + " outdated. This node has:");
        for (Partition partition : partitions) {
            if (partition.events() > 0 && !elsewhere.containsKey(partition.id())) {
                out.printf(
                        "  partition %d up to sequence %d%s%n",
                        partition.id(),
                        partition.endSequence() - 1,
                        partition.laterEntries() == 0
                                ? ""
                                : ", plus %d later log entries that may be incomplete"
                                        .formatted(partition.laterEntries()));
            }
        }
        if (!elsewhere.isEmpty()) {
            out.println("this node has an outdated copy, or no copy, of:");
        }
        elsewhere.forEach((id, nodes) ->
                out.printf(
                        "  partition %d (%d events here), which is assigned to nodes %s%n",
                        id, partitions.get(id).events(), StatusReport.indexes(nodes)));
        List<Integer> absent =
                partitions.stream().filter(p -> !p.hasLocalData()).map(Partition::id).toList();
        if (!absent.isEmpty()) {
            out.println("this node has no data for partitions " + StatusReport.indexes(absent));
        }
        List<Integer> offline = recovery.corruptPartitions();
        if (!offline.isEmpty()) {
            out.println(
                    "offline partitions (run 'sierradb verify' for details): "
                            + StatusReport.indexes(offline));
        }
        out.println(
                "Recovery permanently discards all later events that only the other nodes had, even"
                        + " acknowledged events.");
        out.println(RecoverPartitionsCommand.ERASURES_AND_BACKUPS);
        out.println(
                recovery.isCopyingRestore() && !elsewhere.isEmpty()
                        ? "This node has not finished copying a restored store. Keep its data"
                                + " directory, and restore the backup again instead."
                        : "To keep the data of all surviving nodes, use `sierradb cluster"
                                + " recover-partitions` instead.");
    }
}
