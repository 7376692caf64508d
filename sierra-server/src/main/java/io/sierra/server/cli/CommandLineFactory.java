package io.sierra.server.cli;

import io.sierra.server.config.HostEnvironment;
import io.sierra.tools.ToolCommand;
import io.sierra.tools.VersionProvider;
import io.sierra.tools.cluster.ClusterCommand;
import io.sierra.tools.cluster.RecoverCommand;
import io.sierra.tools.exports.ImportExportCommands;
import io.sierra.tools.store.AbstractDataDirectoryCommand;
import io.sierra.tools.store.DataDirectoryCommands;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.EnumSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.Callable;
import picocli.CommandLine;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Model.OptionSpec;
import picocli.CommandLine.Model.UsageMessageSpec;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.ParseResult;

/** Builds the picocli command tree of {@code sierradb}. */
final class CommandLineFactory {
    private static final int HELP_WIDTH_COLUMNS = 100;

    /** The server flags that a {@link AbstractDataDirectoryCommand} does not declare. */
    private static final Set<ServerFlag> ADDED_FLAGS =
            EnumSet.complementOf(EnumSet.of(ServerFlag.DIR, ServerFlag.CONFIG));

    private CommandLineFactory() {}

    /** Creates the root command, which starts the server, and its subcommands. */
    static CommandLine create(HostEnvironment host, RunServerCommand server, String... arguments) {
        CommandLine commandLine = new CommandLine(new StartCommand(server).spec);
        addSubcommands(commandLine, host, arguments);
        addServerFlagsToOfflineTools(commandLine);
        ArgumentConverters.register(commandLine);
        listCommandsFirst(commandLine);
        commandLine.setAllowSubcommandsAsOptionParameters(true); // see MistypedValueCheck
        commandLine.setPosixClusteredShortOptionsAllowed(false); // -debug is not -d ebug
        commandLine.setExpandAtFiles(false); // a stream id may start with @
        commandLine.setExecutionStrategy(parsed -> {
            MistypedValueCheck.check(parsed);
            if (parsed.hasSubcommand()) {
                RuntimeLogSettings.useStandardError();
                forwardFlags(parsed);
                applyServerFlags(parsed.asCommandLineList().getLast());
            }
            return new CommandLine.RunLast().execute(parsed);
        });
        commandLine.setExecutionExceptionHandler((failure, failed, _) -> {
            if (failed.getCommand() instanceof ToolCommand command) {
                command.clearProgress();
            }
            FailurePrinter.print(failure, failed.getErr());
            return failed.getCommand() instanceof StartCommand
                    ? SystemdNotifier.exitCodeOf(failure, host.environment())
                    : SystemdNotifier.exitCodeOfTool(failure, host.environment());
        });
        commandLine.setParameterExceptionHandler((usageError, _) -> {
            UsageErrorPrinter.print(usageError);
            return CommandLine.ExitCode.USAGE;
        });
        return commandLine;
    }

    /**
     * Adds the subcommand that the first argument names, or else all subcommands. Picocli inspects
     * each command by reflection, which dominates the startup time of a tool.
     */
    private static void addSubcommands(CommandLine root, HostEnvironment host, String[] arguments) {
        List<ToolCommand> tools = new ArrayList<>(ImportExportCommands.create());
        tools.addAll(DataDirectoryCommands.create(host));
        for (ToolCommand tool : tools) {
            String name = tool.getClass().getAnnotation(CommandLine.Command.class).name();
            if (arguments.length > 0 && arguments[0].equals(name)) {
                root.addSubcommand(tool);
                return;
            }
        }
        tools.forEach(root::addSubcommand);
        root.addSubcommand(
                new CommandLine(new ClusterCommand()).addSubcommand(new RecoverCommand(host)));
        root.addSubcommand(new HelpCommand(root));
    }

    /** Lets the commands that work on a node's files accept the command line of that node. */
    private static void addServerFlagsToOfflineTools(CommandLine command) {
        if (command.getCommand() instanceof AbstractDataDirectoryCommand) {
            ADDED_FLAGS.forEach(flag ->
                    command.getCommandSpec().addOption(optionOf(flag).hidden(true).build()));
        }
        command.getSubcommands().values().forEach(CommandLineFactory::addServerFlagsToOfflineTools);
    }

    private static void applyServerFlags(CommandLine command) {
        if (command.getCommand() instanceof AbstractDataDirectoryCommand tool) {
            ServerArguments arguments = arguments(command, ADDED_FLAGS);
            tool.useServerFlags(arguments.settings());
            if (!arguments.log().isEmpty()) {
                RuntimeLogSettings.apply(arguments.log());
            }
        }
    }

    private static void listCommandsFirst(CommandLine root) {
        List<String> commands =
                List.of(
                        UsageMessageSpec.SECTION_KEY_COMMAND_LIST_HEADING,
                        UsageMessageSpec.SECTION_KEY_COMMAND_LIST);
        List<String> sections = new ArrayList<>(root.getHelpSectionKeys());
        sections.removeAll(commands);
        sections.addAll(
                sections.indexOf(UsageMessageSpec.SECTION_KEY_DESCRIPTION_HEADING), commands);
        root.getCommandSpec().usageMessage().sectionKeys(sections);
    }

    /**
     * Forwards the server flags that precede an offline tool, which would otherwise use the wrong
     * store. Warns that other subcommands ignore these flags.
     */
    private static void forwardFlags(ParseResult parsed) {
        CommandLine command = parsed.asCommandLineList().getLast();
        for (OptionSpec flag : parsed.matchedOptions()) {
            String name = flag.longestName();
            OptionSpec subcommandOption = command.getCommandSpec().findOption(name);
            if (flag.type() != String.class) {
                continue; // --help and --version
            }
            if (subcommandOption == null
                    || !(command.getCommand() instanceof AbstractDataDirectoryCommand)) {
                command.getErr()
                        .printf(
                                "sierradb: ignoring %s before %s: this flag applies only to the"
                                        + " server%n",
                                name, command.getCommandName());
            } else if (!command.getParseResult().hasMatchedOption(subcommandOption)) {
                String value = flag.getValue();
                subcommandOption.setValue(
                        subcommandOption.type() == Path.class ? Path.of(value) : value);
            }
        }
    }

    /** The root command, which starts the server with the flags that picocli has parsed. */
    private static final class StartCommand implements Callable<Integer> {
        final CommandSpec spec = serverSpec(this);
        private final RunServerCommand server;

        StartCommand(RunServerCommand server) {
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
                        .versionProvider(new VersionProvider());
        spec.usageMessage()
                .width(HELP_WIDTH_COLUMNS)
                .customSynopsis("sierradb COMMAND [ARGUMENT...]", "   or: sierradb [FLAG...]")
                .commandListHeading("%nCommands:%n")
                .descriptionHeading("%nWithout a command:%n")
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
                                        + " is invalid.",
                                "129:The server was stopped by SIGHUP."))
                .footerHeading("%nExamples:%n")
                .footer(
                        "  sierradb",
                        "  sierradb --dir /var/lib/sierradb --client-address 127.0.0.1:9090",
                        "  sierradb --config /etc/sierradb/sierra.toml --log debug");
        for (ServerFlag flag : ServerFlag.values()) {
            spec.addOption(optionOf(flag).build());
        }
        return spec;
    }

    private static OptionSpec.Builder optionOf(ServerFlag flag) {
        return OptionSpec.builder(flag.names().toArray(String[]::new))
                .type(String.class)
                .arity("1")
                .paramLabel(flag.valueLabel())
                .description(flag.description());
    }

    /** Returns the parsed server flags; an unknown log level is a usage error. */
    static ServerArguments arguments(CommandLine commandLine) {
        return arguments(commandLine, EnumSet.allOf(ServerFlag.class));
    }

    private static ServerArguments arguments(CommandLine commandLine, Set<ServerFlag> flags) {
        Map<ServerFlag, String> values = new EnumMap<>(ServerFlag.class);
        for (ServerFlag flag : flags) {
            String value =
                    commandLine.getCommandSpec().findOption(flag.names().getFirst()).getValue();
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
