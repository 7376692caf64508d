package io.sierra.tools.cluster;

import io.sierra.tools.ToolCommand;
import picocli.CommandLine.Command;

/** {@code sierradb cluster}: the parent of the cluster subcommands. */
@Command(
        name = "cluster",
        description = "Manage a cluster.",
        subcommands = {
            ClusterKeysCommand.class,
            StatusCommand.class,
            ClusterResizeCommand.class,
            RemoveCommand.class,
            RebalanceCommand.class,
            RecoverPartitionsCommand.class
        },
        exitCodeList = {"0:Success.", "1:The command failed.", "2:Invalid usage."},
        footer = {
            "  sierradb cluster keys cluster.keys",
            "  sierradb cluster status --address 127.0.0.1:9090",
            "  sierradb cluster resize 5",
            "  sierradb cluster recover --dir /var/lib/sierradb"
        })
public final class ClusterCommand extends ToolCommand {
    @Override
    public Integer call() {
        throw wrongUsage("cluster requires a subcommand");
    }
}
