package io.sierra.server.e2e;

import static org.assertj.core.api.Assertions.assertThat;

import io.sierra.server.testing.RealServer;
import io.sierra.server.testing.RespClient;
import io.sierra.server.testing.RespReply;
import io.sierra.testing.IntegrationTest;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/**
 * The commands in docs/develop and the protocol reference work, and the excerpts on these pages are
 * parts of docs/examples.
 *
 * <p>In a {@code text} block, a command is a line that begins with a word in capitals. In a block
 * with prompts, a command follows {@code "> "}, and the lines after it show its reply.
 */
@IntegrationTest
class SubscriptionDocsTest {
    private static final Path DOCS = Path.of("..", "docs");
    private static final Pattern BLOCK =
            Pattern.compile("^```(\\w*)\n(.*?)^```$", Pattern.MULTILINE | Pattern.DOTALL);
    private static final Pattern COMMAND = Pattern.compile("[A-Z]+( .*)?");
    private static final Pattern FIELD = Pattern.compile(".*\\d# (\\w+) => (.+)");
    private static final Pattern EXAMPLE_LINK =
            Pattern.compile("\\]\\(\\.\\./((?:examples|\\.\\./clients)/[^)]+)\\)");
    private static final Pattern OTHER_PAGE =
            Pattern.compile(".*/(start|concepts|develop|operate|java|reference)/[\\w-]+\\.md");
    private static final String NAME =
            "(?:E(?!VENTS )[A-Z]{3,}|X[A-Z]{3,}|ACL|CLIENT|CONFIG|INFO|P?SUBSCRIBE)";
    private static final Pattern BLOCK_COMMAND =
            Pattern.compile("(?m)^ *(?:> |.*redis-cli [-\\w ]*? )?(" + NAME + " .*)$");

    /** A command with an example argument and no ellipsis, as opposed to a fragment. */
    private static final Pattern INLINE_COMMAND =
            Pattern.compile("`(" + NAME + " (?![^`]*\\.\\.\\.)[^`\n]*[a-z0-9][^`\n]*)`");

    private static final Pattern SYNTAX_ERROR =
            Pattern.compile(
                    "INVALIDARG (?!the clock of|nothing was erased)|ERR (unknown|wrong"
                            + " number|syntax|Error in ACL|.* not an integer)");

    private static final String PROMPT = "> ";
    private static final String ERROR = "(error) ";
    private static final Set<String> VARYING_FIELDS = Set.of("event_id", "timestamp");
    private static final Set<String> SOURCE_LANGUAGES =
            Set.of("sh", "java", "python", "js", "ts", "go");

    /** Pages whose first Python block stands alone and is not an excerpt. */
    private static final Set<String> WITH_SNIPPET =
            Set.of("redis-libraries.md", "redis-streams.md", "protocol.md", "sqlalchemy.md");

    /** A fenced block, and the text of its page before it. */
    private record Block(String language, String text, String before) {}

    private record Example(String command, List<String> output) {}

    @Test
    void everyCommandWorks() throws IOException {
        List<String> commands = new ArrayList<>();
        try (RealServer server = new RealServer()) {
            for (Path page : pages()) {
                try (RespClient client = server.connect()) {
                    client.call("HELLO", "3");
                    String id = "";
                    for (Example example : examples(page)) {
                        RespReply reply = run(client, example.command.replace("<id>", id));
                        check(page, example, reply);
                        id = example.command.matches("EP?SUB .*") ? reply.text() : id;
                        commands.add(example.command);
                    }
                }
            }
        }

        assertThat(commands)
                .contains(
                        "ESUB user-123",
                        "ESUB user-123 WINDOW 100",
                        "ESUB user-123 FROM 50 WINDOW 100",
                        "ESUB user-123 FROM LATEST",
                        "ESUB user-1 user-2 user-3 FROM MAP user-1=10 user-2=20 user-3=30 WINDOW"
                                + " 50",
                        "EPSUB *",
                        "EPSUB * WINDOW 100",
                        "EPSUB * FROM 1000 WINDOW 100",
                        "EPSUB 5 FROM 100 WINDOW 50",
                        "EPSUB 1,2,3 FROM MAP 1=100 2=200 DEFAULT 0 WINDOW 500",
                        "EACK <id> 1000",
                        "EXEC")
                .anyMatch(line -> line.startsWith("EFEED GROUP"))
                .anyMatch(line -> line.startsWith("EREAD"))
                .anyMatch(line -> line.startsWith("EPREAD"));
    }

    /** Covers the operator's pages and the commands in prose, which assume an unknown state. */
    @Test
    void otherCommands_haveValidSyntax() throws IOException {
        List<String> commands = new ArrayList<>();
        try (Stream<Path> files = Files.walk(DOCS)) {
            for (Path page :
                    files.filter(file -> OTHER_PAGE.matcher(file.toString()).matches())
                            .sorted()
                            .toList()) {
                String text = Files.readString(page);
                INLINE_COMMAND
                        .matcher(text)
                        .results()
                        .forEach(found -> commands.add(found.group(1)));
                if (!pages().contains(page)) {
                    BLOCK_COMMAND
                            .matcher(text)
                            .results()
                            .forEach(found -> commands.add(found.group(1)));
                }
            }
        }
        // Disabling the default user would lock the later commands out.
        commands.sort(Comparator.comparing("ACL SETUSER default off"::equals));
        List<String> rejected = new ArrayList<>();
        try (RealServer server = new RealServer()) {
            for (String command : commands) {
                try (RespClient client = server.connect()) {
                    client.call("HELLO", "3");
                    RespReply reply =
                            run(
                                    client,
                                    command.replace("<id>", "0-0")
                                            .replace("#HASH", "#" + "0".repeat(64)));
                    if (reply.isError() && SYNTAX_ERROR.matcher(reply.text()).lookingAt()) {
                        rejected.add(command + ": " + reply.text());
                    }
                }
            }
        }

        assertThat(rejected).isEmpty();
        assertThat(commands)
                .contains(
                        "EERASE order-7 12 12",
                        "EGROUP emails FROM START",
                        "ERETAIN CLOCK 2026-12-27");
    }

    @Test
    void documentedSnippets_matchTheLinkedExampleFiles() throws IOException {
        List<String> languages = new ArrayList<>();
        for (Path page : pages()) {
            boolean snippet = WITH_SNIPPET.contains(page.getFileName().toString());
            for (Block block : blocks(page)) {
                if (snippet && block.language.equals("python")) {
                    snippet = false;
                } else if (SOURCE_LANGUAGES.contains(block.language)) {
                    List<String> links =
                            EXAMPLE_LINK
                                    .matcher(block.before)
                                    .results()
                                    .map(r -> r.group(1))
                                    .toList();
                    assertThat(links).as("%s: source of %s", page, block.text).isNotEmpty();
                    assertThat(stripped(Files.readString(DOCS.resolve(links.getLast()))))
                            .as("%s: %s", page, links.getLast())
                            .containsSequence(stripped(block.text));
                    languages.add(block.language);
                }
            }
        }
        assertThat(languages).contains("python", "java", "ts", "go");
    }

    private static RespReply run(RespClient client, String command) throws IOException {
        client.send(CommandLineSplitter.of(command));
        if (command.matches("P?SUBSCRIBE .*")) {
            client.send("PING"); // These commands reply only with pushes, unless they fail.
        }
        RespReply reply = RespReply.read(client);
        while (reply.type() == '>') {
            reply = RespReply.read(client);
        }
        return reply;
    }

    private static void check(Path page, Example example, RespReply reply) {
        String description = "%s: %s: %s".formatted(page, example.command, reply);
        String first = example.output.isEmpty() ? "" : example.output.getFirst();
        assertThat(flatten(reply).anyMatch(RespReply::isError))
                .as(description)
                .isEqualTo(first.startsWith(ERROR));
        if (first.startsWith(ERROR) || COMMAND.matcher(first).matches()) {
            assertThat(reply.text())
                    .as(description)
                    .startsWith(first.replace(ERROR, "").replace(" ...", ""));
        }
        for (String line : example.output) {
            Matcher field = FIELD.matcher(line);
            if (field.matches() && !VARYING_FIELDS.contains(field.group(1))) {
                assertThat(valuesOf(field.group(1), reply))
                        .as(description)
                        .contains(field.group(2));
            }
        }
    }

    /** The values of a field anywhere in the reply, as redis-cli prints them. */
    private static Stream<String> valuesOf(String field, RespReply reply) {
        return flatten(reply)
                .filter(part -> part.type() == '%' && part.map().containsKey(field))
                .map(part -> printed(part.get(field)));
    }

    private static String printed(RespReply value) {
        return switch (value.type()) {
            case ':' -> "(integer) " + value.text();
            case '#' -> "(" + value.bool() + ")";
            case '$' -> '"' + value.text().replace("\"", "\\\"") + '"';
            default -> value.text();
        };
    }

    private static Stream<RespReply> flatten(RespReply reply) {
        return Stream.concat(
                Stream.of(reply), reply.elements().stream().flatMap(SubscriptionDocsTest::flatten));
    }

    private static List<Example> examples(Path page) throws IOException {
        List<Example> examples = new ArrayList<>();
        for (Block block : blocks(page)) {
            if (!block.language.equals("text")) {
                continue;
            }
            for (String line : block.text.lines().toList()) {
                if (line.startsWith(PROMPT)) {
                    examples.add(new Example(line.substring(PROMPT.length()), new ArrayList<>()));
                } else if (block.text.startsWith(PROMPT)) {
                    examples.getLast().output.add(line);
                } else if (COMMAND.matcher(line).matches()) {
                    examples.add(new Example(line, List.of()));
                }
            }
        }
        return examples;
    }

    /** Removes indentation, because documentation excerpts are not indented like their source. */
    private static List<String> stripped(String text) {
        return text.lines().map(String::strip).filter(line -> !line.isEmpty()).toList();
    }

    private static List<Path> pages() throws IOException {
        try (Stream<Path> guides = Files.list(DOCS.resolve("develop"))) {
            return Stream.concat(
                            guides.sorted(),
                            Stream.of(
                                            "reference/consumer-groups.md",
                                            "reference/protocol.md",
                                            "reference/redis-compatibility.md")
                                    .map(DOCS::resolve))
                    .toList();
        }
    }

    private static List<Block> blocks(Path page) throws IOException {
        String text = Files.readString(page);
        return BLOCK.matcher(text)
                .results()
                .map(r -> new Block(r.group(1), r.group(2), text.substring(0, r.start())))
                .toList();
    }
}
