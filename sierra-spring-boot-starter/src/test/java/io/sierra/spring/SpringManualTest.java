package io.sierra.spring;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** Checks that each example in the Spring pages is part of a tested source file. */
class SpringManualTest {
    private static final Pattern EXAMPLE = Pattern.compile("(?ms)^```java\n(.*?)^```$");

    @Test
    void documentedExamples_appearInTestedSources() throws IOException {
        StringBuilder sources = new StringBuilder();
        for (String folder : List.of("../examples/spring/src", "src/test/java")) {
            try (Stream<Path> files = Files.walk(Path.of(folder))) {
                for (Path file : files.filter(Files::isRegularFile).toList()) {
                    sources.append(stripped(Files.readString(file)));
                }
            }
        }
        String manual =
                Files.readString(Path.of("../docs/java/spring.md"))
                        + Files.readString(Path.of("../docs/reference/spring-configuration.md"));
        List<String> examples =
                EXAMPLE.matcher(manual).results().map(example -> example.group(1)).toList();
        assertThat(examples)
                .hasSizeGreaterThan(5)
                .allMatch(example -> sources.indexOf(stripped(example)) >= 0);
    }

    private static String stripped(String code) {
        return code.replaceAll("\\s", "");
    }
}
