package io.sierra.client.test;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.annotation.JsonProperty;
import com.fasterxml.jackson.core.JsonFactory;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.sierra.client.SierraClient;
import io.sierra.protocol.id.StreamId;
import io.sierra.testing.SystemTest;
import java.io.IOException;
import java.net.URISyntaxException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Assumptions;
import org.junit.jupiter.api.Test;

/** Checks that programs on Java 17 can use the client and its fixtures. */
@SystemTest
class Java17Test {
    private static final Path SYSTEM_JDKS = Path.of("/usr/lib/jvm");

    @Test
    void programOnJava17_usesClientAndFixtures() throws Exception {
        Optional<Path> java = findJava17();
        Assumptions.assumeTrue(java.isPresent(), "the client on Java 17: no JDK 17 is installed");
        Process program =
                new ProcessBuilder(
                                java.orElseThrow().toString(),
                                "-Dfile.encoding=UTF-8",
                                "-cp",
                                classPath(),
                                "src/test/resources/Java17ClientProgram.java")
                        .redirectErrorStream(true)
                        .start();
        String output = new String(program.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
        assertThat(program.waitFor()).as(output).isZero();
        assertThat(output).isEqualTo("3 2 true\n");
    }

    private static Optional<Path> findJava17() throws IOException {
        List<Path> homes = new ArrayList<>();
        Optional.ofNullable(System.getenv("JAVA17_HOME")).map(Path::of).ifPresent(homes::add);
        if (Files.isDirectory(SYSTEM_JDKS)) {
            try (Stream<Path> found = Files.list(SYSTEM_JDKS)) {
                found.filter(home -> home.getFileName().toString().contains("17"))
                        .forEach(homes::add);
            }
        }
        return homes.stream()
                .map(home -> home.resolve("bin").resolve("java"))
                .filter(java -> Files.isExecutable(java.resolveSibling("javac")))
                .findFirst();
    }

    /** Returns the class path for a program that uses the client and its test support. */
    static String classPath() throws URISyntaxException {
        List<String> places = new ArrayList<>();
        for (Class<?> type :
                List.of(
                        TestStore.class,
                        SierraClient.class,
                        StreamId.class,
                        ObjectMapper.class,
                        JsonFactory.class,
                        JsonProperty.class)) {
            places.add(
                    Path.of(type.getProtectionDomain().getCodeSource().getLocation().toURI())
                            .toString());
        }
        return places.stream().collect(Collectors.joining(java.io.File.pathSeparator));
    }
}
