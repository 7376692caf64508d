package io.sierra.bench.load;

import picocli.CommandLine;
import picocli.CommandLine.Command;

/** Entry point of the load generators. Each is a subcommand that prints one line of results. */
@Command(
        name = "load",
        subcommands = {
            AppendLatencyCommand.class,
            YearlyDiskUsageCommand.class,
            ConsumerGroupCommand.class
        })
final class LoadMain {
    private LoadMain() {}

    public static void main(String[] arguments) {
        System.exit(new CommandLine(new LoadMain()).execute(arguments));
    }
}
