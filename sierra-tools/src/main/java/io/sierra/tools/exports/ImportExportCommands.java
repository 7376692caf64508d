package io.sierra.tools.exports;

import io.sierra.tools.ToolCommand;
import io.sierra.tools.imports.ImportCommand;
import java.util.List;

/** Factory for the {@code import} and {@code export} subcommands. */
public final class ImportExportCommands {
    private ImportExportCommands() {}

    /** Creates the subcommands in the order in which the help lists them. */
    public static List<ToolCommand> create() {
        return List.of(new ImportCommand(), new ExportCommand());
    }
}
