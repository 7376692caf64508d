package io.sierra.server.cli;

import static org.assertj.core.api.Assertions.assertThat;

import io.sierra.testing.IntegrationTest;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.ZoneId;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.regex.MatchResult;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import picocli.CommandLine;
import picocli.CommandLine.MissingParameterException;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Model.OptionSpec;
import picocli.CommandLine.ParameterException;

/** Passes the command lines of the manual, the help and the messages to the parser of Main. */
@IntegrationTest
final class DocumentedCommandLinesTest {
    private static final Path ROOT = Path.of("..").toAbsolutePath().normalize();

    /** A whole command: first in a line, or after a prompt, variable, wrapper or cron's fields. */
    private static final Pattern COMMAND =
            Pattern.compile(
                    "(?m)(?:^ *|\\$ |[|&] |\\* +(?:sierradb )?|-- |-c, \"|ssh \\w+ |exec \\S+"
                            + " |ExecStart=|[A-Z_]+=\\S+ )(?:[\\w/]*/)?sierradb (?=([^`\n"
                            + "]*))");

    /** A command in prose, which may omit required arguments. */
    private static final Pattern MENTION = Pattern.compile("(?<=`)(?:bin/)?sierradb\\s+([^`]*)`");

    /** A command of another program that has options with the same names. */
    private static final Pattern OTHER_PROGRAM = Pattern.compile("\\baws [^`\n|;&)]*");

    private static final Pattern CONTAINER_ARGUMENTS = Pattern.compile("args: \\[(.*)]");
    private static final Pattern END = Pattern.compile("(^| )[<>|&#].*|;.*|`.*");
    private static final Pattern WORD = Pattern.compile("(?:\"[^\"]*\"|'[^']*'|\\S)+");
    private static final Pattern PLACEHOLDER =
            Pattern.compile("(?!UTC$|START$|END$)[A-Z_]+|.*(%|\\{}|\\$|PORT|\\.\\.\\.).*");
    private static final Pattern OPTION_VALUES =
            Pattern.compile("(--[a-z-]+)[ =](\\w[\\w/:=,.+-]*\\w|\\w)((?:, \\w+)+ or \\w+)?");
    private static final Pattern LITERAL = Pattern.compile("\"((?:[^\"\\\\\n]++|\\\\.)*+)\"");

    /** Words that follow an option in a sentence. */
    private static final Set<String> PROSE =
            Set.of("and", "or", "is", "must", "cannot", "requires", "gives", "to");

    private final CommandLine parser = CommandSpecs.parserFor();
    private final List<CommandSpec> commands = withSubcommands(parser.getCommandSpec()).toList();

    @TempDir private Path home;

    @Test
    void everyCommandLineAndRecommendedValue_isAccepted() throws IOException {
        Set<String> checked = new TreeSet<>();
        List<String> rejected = new ArrayList<>();
        texts().forEach((place, text) -> {
            for (Pattern pattern : List.of(COMMAND, MENTION)) {
                for (MatchResult match : pattern.matcher(text).results().toList()) {
                    String line = END.matcher(match.group(1).replace('\n', ' ')).replaceAll("");
                    ParameterException error = errorOf(wordsOf(line));
                    checked.add(line);
                    if (error != null
                            && !(pattern.equals(MENTION)
                                    && error instanceof MissingParameterException)) {
                        rejected.add(
                                "%s: sierradb %s: %s".formatted(place, line, error.getMessage()));
                    }
                }
            }
            for (MatchResult match : OPTION_VALUES.matcher(text).results().toList()) {
                String more = match.group(3) == null ? "" : match.group(3);
                for (String value : (match.group(2) + more).split(", | or ", -1)) {
                    List<OptionSpec> options = optionsTaking(match.group(1), value);
                    if (!options.isEmpty()
                            && checked.add(match.group(1) + " " + value)
                            && options.stream().noneMatch(option -> accepts(option, value))) {
                        rejected.add("%s: %s %s".formatted(place, match.group(1), value));
                    }
                }
            }
        });

        assertThat(rejected).isEmpty();
        assertThat(checked)
                .contains(
                        "import events.csv --verify",
                        "import - --address new:9090",
                        "cluster status --wait=60",
                        "cluster remove 2",
                        "backup $(BACKUP_TARGET) --address sierradb:9090 --follow --keep-days 14",
                        "--config /etc/sierradb/sierra.toml",
                        "--format mysql",
                        "--bytea keep",
                        "--timestamps s",
                        "--timezone UTC");
    }

    @Test
    void choices_areAcceptedInAnyLetterCase() {
        for (CommandSpec command : commands) {
            for (OptionSpec option : command.options()) {
                if (option.type().isEnum()) {
                    for (Object constant : option.type().getEnumConstants()) {
                        String choice = constant.toString();
                        assertThat(option.paramLabel() + String.join(" ", option.description()))
                                .containsIgnoringCase(choice);
                        assertThat(
                                        List.of(
                                                choice.toLowerCase(Locale.ROOT),
                                                choice.toUpperCase(Locale.ROOT)))
                                .allMatch(value -> accepts(option, value));
                    }
                }
            }
        }
        assertThat(run("--log-format JSON --log INFO --admin-address OFF --mdns FALSE").err())
                .contains("no server here");
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            quoteCharacter = '"',
            textBlock =
                    """
                    import - --format größe      | one of jsonl, json, csv, mysql, not 'größe'
                    import - --timezone 客户       | '客户' must be a zone such as UTC
                    import - --retry-seconds 1.5 | '1.5' must be a whole number
                    dump --partition-key 7       | '7' must be a UUID
                    help cluster größe           | unknown command 'cluster größe'
                    """)
    void invalidValue_isExplainedWithoutJavaNames(String line, String message) {
        CommandLineResult run = run(line);

        assertThat(run.exitCode()).isEqualTo(2);
        assertThat(run.err()).contains(message).doesNotContain("java.", "Exception");
    }

    @Test
    void compactDate_isNoTimeOfAnExport() {
        assertThat(errorOf(List.of("export", "--to-time", "20240131")))
                .hasMessageContaining("gives no year from 1980");
        assertThat(errorOf(List.of("export", "--to-time", "1970-01-01T00:00:10Z"))).isNull();
    }

    @Test
    void help_listsCommandsFirstAndDescribesEachCommand() {
        assertThat(run("--help").out())
                .containsSubsequence("Commands:", "import", "help", "--admin-address")
                .startsWith("Usage: sierradb COMMAND");
        assertThat(run("help")).isEqualTo(run("--help"));
        assertThat(run("help import")).isEqualTo(run("import --help"));
        assertThat(run("help cluster recover")).isEqualTo(run("cluster recover --help"));
    }

    private CommandLineResult run(String line) {
        return CommandLineResult.of(home, line.split(" ", -1));
    }

    /** Returns the options with this name, unless the word after the name is no value. */
    private List<OptionSpec> optionsTaking(String name, String word) {
        return commands.stream()
                .flatMap(command -> Stream.ofNullable(command.findOption(name)))
                .filter(option -> option.arity().min() > 0 && !PLACEHOLDER.matcher(word).matches())
                .filter(option ->
                        (option.type().isEnum() || option.type() == ZoneId.class)
                                ? !PROSE.contains(word)
                                : word.matches(".*[\\d=].*"))
                .toList();
    }

    private boolean accepts(OptionSpec option, String value) {
        List<String> words =
                new ArrayList<>(List.of(option.command().qualifiedName().split(" ", -1)));
        words.removeFirst();
        words.addAll(List.of(option.longestName(), value));
        ParameterException error = errorOf(words);
        return error == null || error instanceof MissingParameterException;
    }

    private @Nullable ParameterException errorOf(List<String> words) {
        try {
            parser.parseArgs(words.toArray(String[]::new));
            return null;
        } catch (ParameterException e) {
            return e;
        }
    }

    private static List<String> wordsOf(String line) {
        return WORD.matcher(line)
                .results()
                .map(word -> PLACEHOLDER.matcher(word.group()).matches() ? "1" : word.group())
                .toList();
    }

    /** Returns the documents, the help texts and the string literals of the server, by place. */
    private Map<String, String> texts() throws IOException {
        Map<String, String> texts = new TreeMap<>();
        for (CommandSpec command : commands) {
            List<String> lines = new ArrayList<>(List.of(command.usageMessage().footer()));
            lines.addAll(List.of(command.usageMessage().description()));
            command.args().forEach(argument -> lines.addAll(List.of(argument.description())));
            texts.put(command.qualifiedName() + " --help", String.join("\n", lines));
        }
        for (String top :
                List.of(
                        "README.md",
                        "CHANGELOG.md",
                        "CONTRIBUTING.md",
                        "docs",
                        "deploy",
                        "docker",
                        "config")) {
            for (Path file : filesIn(top, "(?!docs/examples/).*\\.(md|yml|yaml|toml|service)")) {
                String text = Files.readString(file).replace("\\\n", " ");
                text =
                        CONTAINER_ARGUMENTS
                                .matcher(text)
                                .replaceAll(list ->
                                        Matcher.quoteReplacement(
                                                "sierradb "
                                                        + list.group(1).replaceAll("[,\"]", "")));
                texts.put(file.toString(), OTHER_PROGRAM.matcher(text).replaceAll(""));
            }
        }
        for (String module :
                List.of(
                        "storage",
                        "backup",
                        "cluster",
                        "server-common",
                        "consumers",
                        "tools",
                        "server")) {
            for (Path file : filesIn("sierra-" + module + "/src/main/java", ".*\\.java")) {
                String source = Files.readString(file).replaceAll("'(sierradb [^']*)'", "`$1`");
                if (source.contains("--") || source.contains("sierradb ")) {
                    // The prefix keeps a message that starts with the program's name from counting
                    // as a command.
                    texts.put(
                            file.toString(),
                            String.join(
                                    "\n",
                                    LITERAL.matcher(source.replaceAll("\"\\s*\\+\\s*\"", ""))
                                            .results()
                                            .map(literal -> ":" + literal.group(1))
                                            .toList()));
                }
            }
        }
        return texts;
    }

    private static List<Path> filesIn(String top, String pattern) throws IOException {
        try (Stream<Path> files = Files.walk(ROOT.resolve(top))) {
            return files.filter(file -> ROOT.relativize(file).toString().matches(pattern)).toList();
        }
    }

    private static Stream<CommandSpec> withSubcommands(CommandSpec command) {
        return Stream.concat(
                Stream.of(command),
                command.subcommands().values().stream()
                        .flatMap(child -> withSubcommands(child.getCommandSpec())));
    }
}
