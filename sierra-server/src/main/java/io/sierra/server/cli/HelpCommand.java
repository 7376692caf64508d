package io.sierra.server.cli;

import io.sierra.tools.ToolCommand;
import java.util.ArrayList;
import java.util.List;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Parameters;

/** {@code sierradb help}: unlike picocli's command, this one also finds nested commands. */
@Command(
        name = "help",
        description = "Show the help of a command.",
        exitCodeList = {"0:Success.", "2:Invalid usage."},
        footer = {"  sierradb help import", "  sierradb help cluster status"})
final class HelpCommand extends ToolCommand {
    private final CommandLine root;

    @Parameters(paramLabel = "COMMAND", description = "Command to describe. Default: the server.")
    private List<String> names = new ArrayList<>();

    HelpCommand(CommandLine root) {
        this.root = root;
    }

    @Override
    public Integer call() {
        CommandLine command = root;
        for (String name : names) {
            command = command.getSubcommands().get(name);
            if (command == null) {
                throw new CommandLine.ParameterException(
                        root, "unknown command '%s'".formatted(String.join(" ", names)));
            }
        }
        command.usage(out());
        return CommandLine.ExitCode.OK;
    }
}
