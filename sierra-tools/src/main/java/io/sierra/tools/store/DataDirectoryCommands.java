package io.sierra.tools.store;

import io.sierra.server.config.HostEnvironment;
import io.sierra.tools.ToolCommand;
import java.util.List;

/** Factory for the subcommands that work on a store's files. */
public final class DataDirectoryCommands {
    private DataDirectoryCommands() {}

    /** Creates the subcommands in the order in which the help lists them. */
    public static List<ToolCommand> create(HostEnvironment host) {
        return List.of(
                new IntegrityCheckCommands.VerifyCommand(host),
                new IntegrityCheckCommands.ScrubCommand(host),
                new BackupCommand(host),
                new RestoreCommand(host),
                new RepairCommand(host),
                new ReindexCommand(host),
                new DumpCommand(host),
                new FindCommand(host),
                new StatsCommand(host));
    }
}
