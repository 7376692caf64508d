package io.sierra.server.cli;

import io.sierra.server.config.HostEnvironment;
import java.nio.file.Path;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;
import picocli.CommandLine;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.ParseResult;

/** Exposes the command-line definition to the generators of the reference manual. */
public final class CommandSpecs {
    private CommandSpecs() {}

    /** The command {@code sierradb} with its subcommands. */
    public static CommandSpec root() {
        return parserFor().getCommandSpec();
    }

    /** Parses a command line as {@link Main} does, without running the command. */
    public static ParseResult parse(String... arguments) {
        return parserFor(arguments).parseArgs(arguments);
    }

    static CommandLine parserFor(String... arguments) {
        HostEnvironment host =
                new HostEnvironment(Map.of(), Path.of("."), Path.of("."), "Linux", 2);
        ServerLauncher none =
                _ -> {
                    throw new IllegalStateException("nothing is started here");
                };
        return CommandLineFactory.create(
                host, new RunServerCommand(host, none, new StopSignal()), arguments);
    }

    /** Returns the long name of the server flag that overrides a setting, if there is one. */
    public static Optional<String> flagOf(String key) {
        return Stream.of(ServerFlag.values())
                .filter(flag -> key.equals(flag.setting()))
                .map(flag -> flag.names().getLast())
                .findFirst();
    }
}
