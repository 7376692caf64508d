package io.sierra.bench.load;

import picocli.CommandLine;
import picocli.CommandLine.Command;

/** Programs that put load on a server: each is a subcommand that prints one line. */
@Command(
        name = "load",
        subcommands = {
            AppendCommand.class,
            FillCommand.class,
            FollowCommand.class,
            RedisFillCommand.class,
            RedisScanCommand.class,
            LatencyCommand.class,
            SizeFillCommand.class,
            SizeCommand.class,
            YearCommand.class,
            ClientCommand.class,
            ProjectCommand.class,
            WorkersCommand.class
        })
final class LoadMain {
    private LoadMain() {}

    /** Runs the program. */
    public static void main(String[] arguments) {
        System.exit(new CommandLine(new LoadMain()).execute(arguments));
    }
}
