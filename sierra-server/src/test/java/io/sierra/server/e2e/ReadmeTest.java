package io.sierra.server.e2e;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.sierra.server.testing.RealServer;
import io.sierra.server.testing.RespClient;
import io.sierra.server.testing.RespReply;
import io.sierra.testing.ChildJvm;
import io.sierra.testing.IntegrationTest;
import io.sierra.testing.ReadsManual;
import io.sierra.testing.SystemTest;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Function;
import java.util.regex.MatchResult;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The commands in the README and the quickstart work, and so does the embedding example. */
@IntegrationTest
@ReadsManual
class ReadmeTest {
    private static final Path README = Path.of("..", "README.md");
    private static final Path QUICKSTART_PAGE = Path.of("..", "docs", "start", "quickstart.md");
    private static final Pattern PROMPT =
            Pattern.compile("^127\\.0\\.0\\.1:9090(?:\\(TX\\))?> (.+)$");
    private static final Pattern SHELL = Pattern.compile("^\\$ redis-cli -p 9090 (.+)$");
    private static final Pattern QUICKSTART = Pattern.compile("^redis-cli (?:-3 )?-p 9090 (.+)$");
    private static final Pattern PYTHON = Pattern.compile("r\\.execute_command\\((.+?)\\)+$");
    private static final Pattern JAVA_PROGRAM =
            Pattern.compile(
                    "(?s)```java\n((?:(?!```).)*EventStore(?:(?!```).)*void main\\(.+?)```");
    private static final Pattern LITERAL = Pattern.compile("b?(\"([^\"]*)\"|'([^']*)')");

    @Test
    void theQuickstartWorks() throws Exception {
        List<String> lines = matches(README, QUICKSTART);
        assertThat(lines).hasSize(2);

        try (RealServer server = new RealServer();
                RespClient client = server.connect()) {
            client.send(CommandLineSplitter.of(lines.get(0)));
            assertThat(RespReply.read(client).isError()).isFalse();
            client.send(CommandLineSplitter.of(lines.get(1)));
            assertThat(RespReply.read(client).toString()).contains("OrderPlaced", "total");
            client.send(CommandLineSplitter.of(lines.get(0)));
            assertThat(RespReply.read(client).toString()).contains("WRONGVER");
        }
    }

    @Test
    void performanceFigures_areThoseOfTheBenchmarkPage() throws Exception {
        String page = Files.readString(Path.of("..", "docs", "internals", "benchmarks.md"));
        String section =
                Files.readString(README).replaceFirst("(?s).*## Performance(.*?)\n## .*", "$1");
        Pattern figure = Pattern.compile("\\d+(?:[,.]\\d+)?(?: to [\\d.]+)?(?: times|%)?");
        Function<String, List<String>> figuresIn =
                text ->
                        figure.matcher(text.replace('\n', ' '))
                                .results()
                                .map(MatchResult::group)
                                .toList();

        assertThat(figuresIn.apply(section))
                .hasSizeGreaterThan(3)
                .isSubsetOf(figuresIn.apply(page.substring(0, page.indexOf("## Method"))));
        assertThat(figuresIn.apply(section))
                .filteredOn(rate -> rate.contains(","))
                .allMatch(rate -> page.contains("clients | " + rate + " ±"));
    }

    @Test
    void theExampleSessionWorks() throws Exception {
        List<String> lines = matches(QUICKSTART_PAGE, PROMPT);
        assertThat(lines).hasSizeGreaterThan(3);

        assertNoErrors(lines.stream().map(CommandLineSplitter::of).toList());
    }

    @Test
    void theExampleSessionWorksInRedisCli() throws Exception {
        RedisCli.assumeInstalled();
        try (RealServer server = new RealServer()) {
            assertThat(RedisCli.run(server.address(), List.of(), matches(QUICKSTART_PAGE, PROMPT)))
                    .contains("QUEUED", "OrderPlaced")
                    .doesNotContain("(error)")
                    .endsWith("(integer) 0\n");
        }
    }

    @Test
    void theShellCommandsWork() throws Exception {
        List<String> lines = matches(QUICKSTART_PAGE, SHELL);
        assertThat(lines).hasSizeGreaterThan(2);

        // Each line has its own connection, as with redis-cli.
        for (String line : lines) {
            List<String[]> commands = new ArrayList<>();
            commands.add(new String[] {"EAPPEND", "order-1", "OrderPlaced"});
            commands.add(CommandLineSplitter.of(line));
            assertNoErrors(commands);
        }
    }

    @Test
    void theSierradbSubcommandsWork() throws Exception {
        List<String[]> commands = new ArrayList<>();
        for (String arguments : matches(QUICKSTART_PAGE, PYTHON)) {
            commands.add(literals(arguments));
        }
        assertThat(commands).hasSizeGreaterThan(1);

        assertNoErrors(commands);
    }

    @Test
    @SystemTest
    void theJavaProgramWorks_withoutZstd(@TempDir Path directory) throws Exception {
        Matcher program =
                JAVA_PROGRAM.matcher(Files.readString(Path.of("..", "docs/java/embedding.md")));
        assertThat(program.find()).isTrue();
        Path folder = Files.createDirectories(directory.resolve("com/example"));
        Path source = Files.writeString(folder.resolve("Orders.java"), program.group(1));
        Process process =
                new ProcessBuilder(
                                ChildJvm.JAVA,
                                ChildJvm.QUICK_START,
                                "-cp",
                                System.getProperty("java.class.path").replace("zstd-jni", "absent"),
                                source.toString())
                        .directory(directory.toFile())
                        .redirectErrorStream(true)
                        .start();

        assertThat(new String(process.getInputStream().readAllBytes(), UTF_8))
                .contains("Appended[")
                .endsWith("version 0\n");
    }

    private static void assertNoErrors(List<String[]> commands) throws IOException {
        try (RealServer server = new RealServer();
                RespClient client = server.connect()) {
            for (String[] command : commands) {
                client.send(command);
                RespReply reply = RespReply.read(client);
                assertThat(reply.isError() || reply.isNull())
                        .as("%s: %s", String.join(" ", command), reply)
                        .isFalse();
            }
        }
    }

    private static List<String> matches(Path page, Pattern pattern) throws IOException {
        List<String> found = new ArrayList<>();
        for (String line : Files.readAllLines(page)) {
            Matcher matcher = pattern.matcher(line);
            if (matcher.find()) {
                found.add(matcher.group(1));
            }
        }
        return found;
    }

    private static String[] literals(String arguments) {
        List<String> words = new ArrayList<>();
        Matcher matcher = LITERAL.matcher(arguments);
        while (matcher.find()) {
            words.add(matcher.group(2) == null ? matcher.group(3) : matcher.group(2));
        }
        return words.toArray(new String[0]);
    }
}
