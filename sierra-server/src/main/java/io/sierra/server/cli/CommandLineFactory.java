package io.sierra.server.cli;

import io.sierra.server.cli.cluster.ClusterCommand;
import io.sierra.server.cli.cluster.RecoverCommand;
import io.sierra.server.cli.store.StoreCommands;
import io.sierra.server.cli.tool.ToolCommand;
import io.sierra.server.cli.tool.Version;
import io.sierra.server.cli.transfer.TransferCommands;
import io.sierra.server.config.Host;
import java.nio.file.Path;
import java.util.EnumMap;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.Callable;
import picocli.CommandLine;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Model.OptionSpec;
import picocli.CommandLine.Model.UsageMessageSpec;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.ParseResult;

/** Assembles the commands for picocli. */
final class CommandLineFactory {
    /** Width in columns. */
    private static final int HELP_WIDTH = 100;

    private static final Set<String> PASSED_ON = Set.of("--dir", "--config");

    private CommandLineFactory() {}

    /** Creates the command that starts a server, and the subcommands, which start none. */
    static CommandLine create(Host host, ServerCommand server) {
        CommandLine commandLine = new CommandLine(new Start(server).spec);
        TransferCommands.create().forEach(commandLine::addSubcommand);
        StoreCommands.create(host).forEach(commandLine::addSubcommand);
        commandLine.addSubcommand(
                new CommandLine(new ClusterCommand()).addSubcommand(new RecoverCommand(host)));
        commandLine.setAllowSubcommandsAsOptionParameters(true); // a directory may have such a name
        commandLine.setExpandAtFiles(false); // a stream may have a name like @x
        commandLine.setExecutionStrategy(parsed -> {
            if (parsed.hasSubcommand()) {
                Logging.useStandardError();
                passFlagsOn(parsed);
            }
            return new CommandLine.RunLast().execute(parsed);
        });
        commandLine.setExecutionExceptionHandler((failure, failed, _) -> {
            if (failed.getCommand() instanceof ToolCommand command) {
                command.clearProgress();
            }
            Failures.print(failure, failed.getErr());
            return failed.getCommand() instanceof Start
                    ? ServiceManager.exitCodeOf(failure, host.environment())
                    : CommandLine.ExitCode.SOFTWARE;
        });
        commandLine.setParameterExceptionHandler((wrong, _) -> {
            WrongUsage.print(wrong);
            return CommandLine.ExitCode.USAGE;
        });
        return commandLine;
    }

    /**
     * Gives a subcommand the {@code --dir} and {@code --config} that stand before it, or it would
     * work on another store. The server's other flags mean nothing to it.
     */
    private static void passFlagsOn(ParseResult parsed) {
        CommandLine command = parsed.asCommandLineList().getLast();
        for (OptionSpec flag : parsed.matchedOptions()) {
            String name = flag.longestName();
            OptionSpec own = command.getCommandSpec().findOption(name);
            if (flag.type() != String.class) {
                continue; // --help and --version
            }
            if (own == null || !PASSED_ON.contains(name)) {
                command.getErr()
                        .printf(
                                "sierradb: ignoring %s before %s: this flag applies only to the"
                                        + " server%n",
                                name, command.getCommandName());
            } else if (!command.getParseResult().hasMatchedOption(own)) {
                String value = flag.getValue();
                own.setValue(own.type() == Path.class ? Path.of(value) : value);
            }
        }
    }

    /** Command that picocli calls to start a server; its spec knows what picocli has read. */
    private static final class Start implements Callable<Integer> {
        final CommandSpec spec = serverSpec(this);
        private final ServerCommand server;

        Start(ServerCommand server) {
            this.server = server;
        }

        @Override
        public Integer call() throws Exception {
            server.run(arguments(spec.commandLine()));
            return CommandLine.ExitCode.OK;
        }
    }

    private static CommandSpec serverSpec(Callable<Integer> start) {
        CommandSpec spec =
                CommandSpec.wrapWithoutInspection(start)
                        .name("sierradb")
                        .mixinStandardHelpOptions(true)
                        .versionProvider(new Version());
        spec.usageMessage()
                .width(HELP_WIDTH)
                .description(
                        "Run the SierraDB server, an event store that speaks the Redis protocol.",
                        "Flags override environment variables such as SIERRA_SYNC_POLICY, and"
                                + " environment variables override the configuration file. The file"
                                + " config/sierra.toml describes every setting and its default.")
                .exitCodeListHeading("%nExit codes:%n")
                .exitCodeList(
                        UsageMessageSpec.keyValuesMap(
                                "0:The server was stopped by SIGINT or SIGTERM.",
                                "1:The server could not start.",
                                "2:Invalid usage.",
                                "75:Under systemd only: the server could not start, but a retry may"
                                        + " succeed.",
                                "78:The server has too little memory. Under systemd also: a setting"
                                        + " is invalid."))
                .footerHeading("%nExamples:%n")
                .footer(
                        "  sierradb",
                        "  sierradb --dir /var/lib/sierradb --client-address 127.0.0.1:9090",
                        "  sierradb --config /etc/sierradb/sierra.toml --log debug");
        for (ServerFlag flag : ServerFlag.values()) {
            spec.addOption(
                    OptionSpec.builder(flag.names().toArray(String[]::new))
                            .type(String.class)
                            .arity("1")
                            .paramLabel(flag.valueLabel())
                            .description(flag.description())
                            .build());
        }
        return spec;
    }

    /**
     * Reads a server's flags as picocli has parsed them.
     *
     * @throws ParameterException if a level of the log is unknown
     */
    static ServerArguments arguments(CommandLine commandLine) {
        ParseResult parsed = commandLine.getParseResult();
        Map<ServerFlag, String> values = new EnumMap<>(ServerFlag.class);
        for (ServerFlag flag : ServerFlag.values()) {
            String value = parsed.matchedOptionValue(flag.names().getFirst(), null);
            if (value != null) {
                values.put(flag, value);
            }
        }
        try {
            return new ServerArguments(values);
        } catch (IllegalArgumentException e) {
            throw new ParameterException(commandLine, String.valueOf(e.getMessage()));
        }
    }
}
