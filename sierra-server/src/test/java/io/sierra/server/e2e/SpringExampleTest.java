package io.sierra.server.e2e;

import static org.assertj.core.api.Assertions.assertThat;

import io.sierra.server.testing.RealServer;
import io.sierra.testing.ChildJvm;
import io.sierra.testing.ReadsManual;
import io.sierra.testing.SystemTest;
import java.io.File;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.Timeout.ThreadMode;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Runs the Spring Data Redis example in {@code docs/examples}. */
@Timeout(value = 180, threadMode = ThreadMode.SEPARATE_THREAD)
@SystemTest
@ReadsManual
class SpringExampleTest {
    private static final Path EXAMPLE = Path.of("..", "docs", "examples", "SpringEvents.java");
    private static final Path DOCUMENT = Path.of("..", "docs", "develop", "redis-libraries.md");
    private static final Pattern EXCERPT = Pattern.compile("```java\n(.*?)```", Pattern.DOTALL);

    @ParameterizedTest
    @ValueSource(strings = {"lettuce", "jedis"})
    void appendsAndReads(String driver) throws Exception {
        try (RealServer server = new RealServer()) {
            Process process =
                    new ProcessBuilder(
                                    ChildJvm.JAVA,
                                    ChildJvm.QUICK_START,
                                    "-cp",
                                    classPath(),
                                    EXAMPLE.toString(),
                                    driver,
                                    Integer.toString(server.address().getPort()))
                            .redirectErrorStream(true)
                            .start();
            String output;
            try {
                output =
                        new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
            } finally {
                process.destroyForcibly().waitFor();
            }

            assertThat(output.lines())
                    .as(output)
                    .containsSequence(
                            "version null",
                            "version 1",
                            "OrderPlaced {\"total\": 12}",
                            "OrderShipped ")
                    .last()
                    .asString()
                    .startsWith("WRONGVER current stream version is 1 but expected empty");
        }
    }

    @Test
    void documentedSnippets_matchTheExampleSource() throws Exception {
        Matcher excerpts = EXCERPT.matcher(Files.readString(DOCUMENT));

        assertThat(excerpts.results())
                .isNotEmpty()
                .allSatisfy(excerpt ->
                        assertThat(stripped(Files.readString(EXAMPLE)))
                                .contains(stripped(excerpt.group(1))));
    }

    private static String stripped(String text) {
        return text.lines().map(String::strip).collect(Collectors.joining("\n"));
    }

    /** Returns the class path without the logger, whose output would mix with the example's. */
    private static String classPath() {
        return Arrays.stream(System.getProperty("java.class.path").split(File.pathSeparator))
                .filter(entry -> !Path.of(entry).getFileName().toString().startsWith("logback"))
                .collect(Collectors.joining(File.pathSeparator));
    }
}
