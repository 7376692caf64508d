package io.sierra.apicheck;

import static org.assertj.core.api.Assertions.assertThat;

import io.sierra.protocol.internal.Internal;
import java.io.IOException;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import javax.tools.ToolProvider;

/** A project with one module, whose only source file can be replaced. */
final class SampleProject {
    private static final String ANNOTATION_PATH =
            Path.of(
                            URI.create(
                                    Internal.class
                                            .getProtectionDomain()
                                            .getCodeSource()
                                            .getLocation()
                                            .toString()))
                    .toString();

    private final Path root;
    private final Path home;
    private final String module;
    private int builds;

    SampleProject(Path root) throws IOException {
        this(root, "module");
    }

    SampleProject(Path root, String module) throws IOException {
        this.module = module;
        this.root = root;
        this.home = root.resolve("sierra-api-check");
        Files.createDirectories(home.resolve("api"));
        Files.writeString(home.resolve("api/" + module + ".txt"), "");
        accept("");
        writeEmbeddingPage("");
    }

    /** Compiles {@code types} as members of the public interface {@code p.Api}. */
    void compile(String types) throws IOException {
        compileFile(
                "package p; import java.io.*; import java.util.*;"
                        + " import io.sierra.protocol.internal.Internal; public interface Api {"
                        + types
                        + "}");
    }

    void compileFile(String source) throws IOException {
        builds++;
        String file = Files.writeString(root.resolve("Api.java"), source).toString();
        String output = root.resolve(module, classDirectory()).toString();
        int status =
                ToolProvider.getSystemJavaCompiler()
                        .run(
                                null,
                                null,
                                null,
                                "-proc:none",
                                "-cp",
                                ANNOTATION_PATH,
                                "-d",
                                output,
                                file);
        assertThat(status).as("exit status of javac").isZero();
    }

    void accept(String breaks) throws IOException {
        Files.writeString(home.resolve(AcceptedBreaksReader.FILE_NAME), breaks);
    }

    void writeEmbeddingPage(String text) throws IOException {
        Path page = root.resolve(ApiCheck.EMBEDDING_PAGE);
        Files.createDirectories(page.getParent());
        Files.writeString(page, text);
    }

    String check() throws IOException {
        return ApiCheck.run(root, classDirectory(), /* isUpdate= */ false);
    }

    String update() throws IOException {
        return ApiCheck.run(root, classDirectory(), /* isUpdate= */ true);
    }

    String signatures() throws IOException {
        return Files.readString(home.resolve("api/" + module + ".txt"));
    }

    private String classDirectory() {
        return "classes-" + builds;
    }
}
