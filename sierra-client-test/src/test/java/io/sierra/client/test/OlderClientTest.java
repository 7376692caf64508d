package io.sierra.client.test;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.annotation.JsonProperty;
import com.fasterxml.jackson.core.JsonFactory;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.sierra.server.testing.RealServer;
import io.sierra.testing.LongRunningTest;
import java.io.ByteArrayOutputStream;
import java.io.File;
import java.io.IOException;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.function.Function;
import javax.tools.ToolProvider;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Assumptions;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Shows how an older client mishandles trimmed streams, so writers must be upgraded first. */
@LongRunningTest
class OlderClientTest {
    private static final String RELEASE = "f8244ad8";

    private @TempDir Path folder;

    @Test
    void olderClient_readsTrimmedStreams_butRebuildsWrongState() throws Exception {
        try (URLClassLoader older = compile();
                RealServer server = new RealServer()) {
            @SuppressWarnings("unchecked") // the type that OlderClientProgram implements
            Function<String, Map<String, String>> program =
                    (Function<String, Map<String, String>>)
                            older.loadClass("OlderClientProgram").getConstructor().newInstance();

            Map<String, String> seen = program.apply("127.0.0.1:" + server.address().getPort());

            assertThat(seen).containsEntry("read", "[3, 4]").containsEntry("follow", "3");
            assertThat(seen).as("6 is right").containsEntry("trimmed", "Count[events=3]");
            assertThat(seen).as("1 is right").containsEntry("remembered", "Count[events=6]");
            assertThat(seen)
                    .as("the second expects version 0")
                    .containsEntry("two events", "ConflictException");
            assertThat(seen)
                    .as("stored, with a version that it does not expect")
                    .containsEntry("deleted", "OutcomeUnknownException")
                    .containsEntry("used again", "Count[events=1]");
        }
    }

    /** Compiles the program against the older release's sources, in an isolated class loader. */
    private URLClassLoader compile() throws Exception {
        String sources =
                sourcesOf("sierra-client") + File.pathSeparator + sourcesOf("sierra-protocol");
        List<URL> places = new ArrayList<>();
        List<String> libraries = new ArrayList<>();
        for (Class<?> type :
                List.of(
                        ObjectMapper.class,
                        JsonFactory.class,
                        JsonProperty.class,
                        Nullable.class)) {
            URL library = type.getProtectionDomain().getCodeSource().getLocation();
            places.add(library);
            libraries.add(Path.of(library.toURI()).toString());
        }
        ByteArrayOutputStream compilerOutput = new ByteArrayOutputStream();
        String[] arguments = {
            "-proc:none",
            "-parameters",
            "-d",
            folder.toString(),
            "-sourcepath",
            sources,
            "-cp",
            String.join(File.pathSeparator, libraries),
            "src/test/resources/OlderClientProgram.java"
        };
        int status =
                ToolProvider.getSystemJavaCompiler()
                        .run(null, compilerOutput, compilerOutput, arguments);
        assertThat(status).as(compilerOutput.toString(UTF_8)).isZero();
        places.add(folder.toUri().toURL());
        return new URLClassLoader(places.toArray(URL[]::new), ClassLoader.getPlatformClassLoader());
    }

    private Path sourcesOf(String module) throws InterruptedException {
        Path archive = folder.resolve(module + ".zip");
        boolean isAvailable;
        try {
            Process git =
                    new ProcessBuilder(
                                    "git",
                                    "archive",
                                    "-o",
                                    archive.toString(),
                                    RELEASE + ":" + module + "/src/main/java")
                            .directory(new File(".."))
                            .redirectError(ProcessBuilder.Redirect.DISCARD)
                            .start();
            isAvailable = git.waitFor() == 0;
        } catch (IOException _) {
            isAvailable = false;
        }
        Assumptions.assumeTrue(
                isAvailable, "the client of " + RELEASE + ": git or its history is missing");
        return archive;
    }
}
