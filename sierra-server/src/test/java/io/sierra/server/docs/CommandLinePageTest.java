package io.sierra.server.docs;

import static io.sierra.server.docs.ReferencePageBuilder.code;
import static io.sierra.server.docs.ReferencePageBuilder.markUp;
import static org.assertj.core.api.Assertions.assertThat;

import io.sierra.server.cli.CommandSpecs;
import io.sierra.testing.IntegrationTest;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import picocli.CommandLine.Model.ArgSpec;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Model.OptionSpec;
import picocli.CommandLine.Model.UsageMessageSpec;

/** Generates the command-line reference from the texts of {@code --help}. */
@IntegrationTest
final class CommandLinePageTest {
    @Test
    void committedPage_matchesGeneratedText() {
        List<CommandSpec> commands = withSubcommands(CommandSpecs.root()).toList();
        ReferencePageBuilder page = new ReferencePageBuilder("Command-line reference");
        page.add(
                """
                `sierradb` without a subcommand runs the server. The subcommands are administration tools.
                Every command accepts `--help` (`-h`) and `--version` (`-V`). In a clone of the repository, run `bin/sierradb`.

                `import`, `export`, `cluster status`, `cluster resize`, `cluster rebalance`, `cluster recover-partitions` and `cluster remove` need a running server. `repair`, `reindex` and `cluster recover` need a stopped server.
                Every command that takes `--dir` also accepts the server's configuration and [flags](#sierradb), and ignores the network and cluster settings.
                Such a command needs `--node-index` only if the `[[nodes]]` entries differ in `dir`, cold storage or `segment.codec`.
                Commands print results to standard output and errors to standard error. They show progress only on a terminal, except for `restore`.
                A path or the value of a server flag must not be empty or start with `-`, `~` or `$`: write `./-data` for such a name.
                Separate a short flag from its value, as in `-d data`. If the value of a server flag is the name of a command, write `--dir=backup`.
                An argument that starts with `@` is taken literally and does not name an argument file.
                """);
        page.table(
                List.of("Command", "Purpose"),
                commands.stream()
                        .map(command ->
                                List.of(
                                        "[%s](#%s)"
                                                .formatted(
                                                        code(command.qualifiedName()),
                                                        command.qualifiedName("-")),
                                        markUp(command.usageMessage().description()[0])))
                        .toList());
        commands.forEach(command -> describe(page, command));
        page.add("## Environment variables");
        page.add(
                "Every [setting](configuration.md) has an environment variable. The following"
                        + " variables are not settings.");
        page.table(
                List.of("Variable", "Purpose"),
                List.of(
                        List.of(
                                "`REDISCLI_AUTH`",
                                "Password for the commands that connect to a server."),
                        List.of(
                                "`SIERRA_HEAP`",
                                "Maximum Java heap size for the server and the tools, for example"
                                        + " `2g`."),
                        List.of(
                                "`SIERRA_JAVA_OPTS`",
                                "Additional JVM options, for example"
                                        + " `-Djava.io.tmpdir=/var/tmp`.")));
        page.assertCurrent("command-line.md", "the `--help` texts");
    }

    private static Stream<CommandSpec> withSubcommands(CommandSpec command) {
        return Stream.concat(
                Stream.of(command),
                command.subcommands().values().stream()
                        .flatMap(child -> withSubcommands(child.getCommandSpec())));
    }

    private static void describe(ReferencePageBuilder page, CommandSpec command) {
        UsageMessageSpec usage = command.usageMessage();
        assertThat(usage.footer()).as("examples of %s", command.name()).isNotEmpty();
        assertThat(usage.exitCodeList()).as("exit codes of %s", command.name()).isNotEmpty();
        page.add("## " + command.qualifiedName());
        page.add(markUp(usage.description()[0]));
        page.add("```sh\n%s```".formatted(String.join("\n", usage.footer()).stripIndent() + "\n"));
        Stream.of(usage.description()).skip(1).forEach(paragraph -> page.add(markUp(paragraph)));
        List<List<String>> arguments =
                Stream.<ArgSpec>concat(
                                command.positionalParameters().stream(),
                                command.options().stream()
                                        .filter(option ->
                                                !option.usageHelp() && !option.versionHelp()))
                        .filter(argument -> !argument.hidden())
                        .map(argument ->
                                List.of(code(syntaxOf(argument)), markUp(argument.description())))
                        .toList();
        if (!arguments.isEmpty()) {
            page.table(List.of("Argument", "Description"), arguments);
        }
        page.table(
                List.of("Exit code", "Meaning"),
                usage.exitCodeList().entrySet().stream()
                        .map(exit -> List.of(exit.getKey(), markUp(exit.getValue())))
                        .toList());
    }

    private static String syntaxOf(ArgSpec argument) {
        // A pipe in a code span in a table renders differently on GitHub and in MkDocs.
        String label = argument.paramLabel().replace("|", " or ");
        String value = argument.arity().min() == 0 ? "[" + label + "]" : label;
        if (argument instanceof OptionSpec option) {
            return String.join(", ", option.names())
                    + (option.arity().max() == 0 ? "" : " " + value);
        }
        return value;
    }
}
