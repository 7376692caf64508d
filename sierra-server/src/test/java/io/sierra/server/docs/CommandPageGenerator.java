package io.sierra.server.docs;

import static java.util.stream.Collectors.joining;
import static org.assertj.core.api.Assertions.assertThat;

import io.sierra.server.spec.ArgumentSpec;
import io.sierra.server.spec.CommandHelp;
import io.sierra.server.spec.CommandSpec;
import io.sierra.server.spec.CommandTable;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.function.UnaryOperator;
import java.util.regex.MatchResult;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * Generates the command reference from {@code commands.json} and the texts in {@code
 * src/docs/commands}. The README in {@code src/docs} describes their format.
 */
final class CommandPageGenerator {
    private static final Path SOURCE = Path.of("src", "docs", "commands");
    private static final Pattern TITLE = Pattern.compile("(?m)(?:\\A|(?<=\n\n))# ");
    private static final Pattern EXAMPLE = Pattern.compile("(?s)```example\n(.*?)```");

    /** Matches a bracketed command name, or a code span, which must be left unchanged. */
    private static final Pattern MENTION =
            Pattern.compile("(?s)```.*?```|`[^`]*`|\\[(([A-Z]+)(?: [A-Z]+)?)](?!\\()");

    /** The spaces between arguments, as opposed to the space between a keyword and its value. */
    private static final Pattern BREAK = Pattern.compile("(?<=[]>)…]) (?=[\\[(A-Z]|\\| MAP)");

    private static final int SYNTAX_WIDTH = 80;

    private final CommandTable table;
    private final UnaryOperator<String> examples;

    /** Takes a function that runs an example and returns its transcript. */
    CommandPageGenerator(CommandTable table, UnaryOperator<String> examples) {
        this.table = table;
        this.examples = examples;
    }

    /** Returns the content of each page by its file name. */
    Map<String, String> generate() throws IOException {
        Map<String, String> pages = new LinkedHashMap<>();
        StringBuilder index = new StringBuilder(Files.readString(SOURCE.resolve("index.md")));
        try (Stream<Path> files = Files.list(SOURCE)) {
            for (Path file : files.filter(f -> !f.endsWith("index.md")).sorted().toList()) {
                addSubject(Files.readString(file).replace("\r\n", "\n"), pages, index);
            }
        }
        pages.put("index.md", index.toString().replace("\r\n", "\n"));
        pages.replaceAll(
                (_, page) -> MENTION.matcher(page).replaceAll(name -> link(name, pages.keySet())));
        return pages;
    }

    private void addSubject(String source, Map<String, String> pages, StringBuilder index) {
        List<String> parts = List.of(TITLE.split(source, -1));
        index.append("\n## ").append(parts.get(1).strip());
        index.append("\n\n| Command | Summary |\n|---|---|\n");
        Map<String, String> texts = new LinkedHashMap<>();
        for (String part : parts.subList(2, parts.size())) {
            String[] titleAndText = part.split("\n", 2);
            texts.put(titleAndText[0], titleAndText[1].strip());
        }
        texts.forEach((title, text) -> {
            CommandSpec command = find(title);
            if (title.contains(" ")) {
                return;
            }
            if (!EXAMPLE.matcher(text).find()) {
                String description = (command.summary() + " " + text.replace('\n', ' ')).strip();
                index.append("| `%s` | %s |\n".formatted(title, description));
            } else {
                index.append("| [%s] | %s |\n".formatted(title, command.summary()));
                assertThat(pages.put(command.name() + ".md", page(command, text, texts)))
                        .as("a second text for %s", title)
                        .isNull();
            }
        });
    }

    /** Builds a command's page, with its subcommands before the first heading of {@code text}. */
    private String readKind(CommandSpec command) {
        String line = "\n* In a cluster: [current](../../concepts/guarantees.md#read-consistency)";
        return switch (table.readKindOf(command)) {
            case NONE, NODE -> "";
            case CONNECTION -> line + ", except after `READONLY`";
            case CURRENT -> line + ", even after `READONLY`";
        };
    }

    private String page(CommandSpec command, String text, Map<String, String> texts) {
        assertThat(text).as("text of %s", command.name()).contains("## See also");
        int firstHeading = ("\n" + text).indexOf("\n## ");
        List<String> blocks = new ArrayList<>();
        blocks.add("# " + title(command));
        blocks.add(command.summary());
        blocks.add(syntax(command));
        blocks.add(
                "* Since: %s\n* ACL categories: %s\n* Complexity: %s%s"
                        .formatted(
                                table.sinceVersion(command),
                                categories(command),
                                command.complexity(),
                                readKind(command)));
        blocks.add(text.substring(0, firstHeading).strip());
        for (CommandSpec sub : command.selfAndSubcommands().stream().skip(1).toList()) {
            blocks.add("## " + title(sub));
            blocks.add(syntax(sub));
            boolean inherits = sub.aclCategories().equals(command.aclCategories());
            blocks.add(
                    (sub.summary() + " " + texts.getOrDefault(title(sub), "")).strip()
                            + (inherits ? "" : "\n\nACL categories: " + categories(sub)));
        }
        blocks.add(text.substring(firstHeading));
        blocks.removeIf(String::isEmpty);
        return EXAMPLE.matcher(String.join("\n\n", blocks) + "\n")
                .replaceAll(example ->
                        Matcher.quoteReplacement(
                                "```text\n" + examples.apply(example.group(1)) + "```"));
    }

    /** Formats a command's syntax, with one line per alternative of a final keyword-less choice. */
    private static String syntax(CommandSpec command) {
        String title = title(command);
        List<ArgumentSpec> arguments = command.arguments();
        List<String> lines = new ArrayList<>();
        if (!command.subcommands().isEmpty()) {
            String form = command.hasValidArity(1) ? "[<subcommand>]" : "<subcommand>";
            lines.add(title + " " + form + " [<argument> …]");
        } else if (!arguments.isEmpty() && isPlainChoice(arguments.getLast())) {
            List<ArgumentSpec> common = arguments.subList(0, arguments.size() - 1);
            if (arguments.getLast().flags().contains("optional")) {
                lines.add(wrapped(title, common));
            }
            for (ArgumentSpec choice : arguments.getLast().arguments()) {
                lines.add(
                        wrapped(title, Stream.concat(common.stream(), Stream.of(choice)).toList()));
            }
        } else {
            lines.add(wrapped(title, arguments));
        }
        return "```text\n" + String.join("\n", lines).replace("…", "...") + "\n```";
    }

    private static boolean isPlainChoice(ArgumentSpec argument) {
        return argument.type().equals("oneof") && argument.token() == null;
    }

    private static String wrapped(String title, List<ArgumentSpec> arguments) {
        String syntax = arguments.stream().map(CommandHelp::syntax).collect(joining(" "));
        StringBuilder text = new StringBuilder(title);
        for (String piece : BREAK.split(syntax, -1)) {
            int column = text.length() - text.lastIndexOf("\n");
            text.append(column + piece.length() > SYNTAX_WIDTH ? "\n    " : " ").append(piece);
        }
        return text.toString().strip();
    }

    private String link(MatchResult mention, Set<String> pages) {
        String name = mention.group(1);
        if (name == null) {
            return Matcher.quoteReplacement(mention.group());
        }
        CommandSpec command = find(mention.group(2));
        if (!pages.contains(command.name() + ".md")) {
            return "`" + name + "`";
        }
        boolean isSubcommand = name.contains(" ") && table.find(name.replace(' ', '|')) != null;
        String anchor = isSubcommand ? "#" + name.toLowerCase(Locale.ROOT).replace(' ', '-') : "";
        return "[`%s`](%s.md%s)".formatted(name, command.name(), anchor);
    }

    private CommandSpec find(String title) {
        return Objects.requireNonNull(
                table.find(title.replace(' ', '|')), () -> title + " is not a command");
    }

    private static String title(CommandSpec command) {
        return command.name().replace('|', ' ').toUpperCase(Locale.ROOT);
    }

    private static String categories(CommandSpec command) {
        return command.aclCategories().stream().collect(joining("`, `", "`", "`"));
    }
}
