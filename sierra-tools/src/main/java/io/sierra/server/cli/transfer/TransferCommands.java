package io.sierra.server.cli.transfer;

import io.sierra.server.cli.tool.ToolCommand;
import io.sierra.server.cli.transfer.internal.exports.ExportCommand;
import io.sierra.server.cli.transfer.internal.imports.ImportCommand;
import java.util.List;

/** Factory for the {@code import} and {@code export} subcommands. */
public final class TransferCommands {
    private TransferCommands() {}

    /** Creates the subcommands in the order in which the help lists them. */
    public static List<ToolCommand> create() {
        return List.of(new ImportCommand(), new ExportCommand());
    }
}
