package io.sierra.releases;

import static java.util.stream.Collectors.joining;
import static org.assertj.core.api.Assertions.assertThat;

import io.sierra.testing.ChildJvm;
import io.sierra.testing.ReleaseBuilder;
import io.sierra.testing.ServerProcess;
import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;

/** Runs the server, the tools and the client libraries of a release in child processes. */
final class ReleaseBinaries {
    private final Path home;
    private final Path scratch;
    private Map<String, String> environment = Map.of();

    /** Builds the release. The output of all processes goes to a file in {@code scratch}. */
    ReleaseBinaries(Release release, Path scratch) throws IOException, InterruptedException {
        this.home = ReleaseBuilder.build(Path.of("..").toRealPath(), release.commit());
        this.scratch = scratch;
    }

    Path home() {
        return home;
    }

    /** Gives a password to all tools that start from now on. */
    void setPassword(String password) {
        environment = Map.of("REDISCLI_AUTH", password);
    }

    /** Starts {@code sierradb}. */
    ServerProcess launch(List<String> arguments) throws IOException {
        String jar = home.resolve("sierra-server/target/sierra-server.jar").toString();
        return java(List.of("@" + home.resolve("bin/jvm.options"), "-jar", jar), arguments);
    }

    /** Runs a tool of {@code sierradb}, which must succeed. */
    void run(String... arguments) throws IOException, InterruptedException {
        requireSuccess(launch(List.of(arguments)));
    }

    /** Compiles a program of this package against the release's libraries, and runs it. */
    void runProgram(Class<?> program, String... arguments)
            throws IOException, InterruptedException {
        String classes = scratch.resolve("classes").toString();
        String classPath = classes + File.pathSeparator + libraries();
        String sourcePath =
                home.resolve("sierra-kafka-connect/src/main/java")
                        + File.pathSeparator
                        + "src/test/java";
        String source = "src/test/java/" + program.getName().replace('.', '/') + ".java";
        requireSuccess(
                java(
                        List.of("-m", "jdk.compiler/com.sun.tools.javac.Main", "-proc:none"),
                        List.of(
                                "-d",
                                classes,
                                "-cp",
                                classPath,
                                "-sourcepath",
                                sourcePath,
                                source)));
        requireSuccess(java(List.of("-cp", classPath, program.getName()), List.of(arguments)));
    }

    /** Returns the release's jars, followed by this JVM's libraries except the current product. */
    private String libraries() throws IOException {
        Stream<String> others =
                Stream.of(System.getProperty("java.class.path").split(File.pathSeparator))
                        .filter(path -> !path.contains("sierra-") || path.contains("test-support"));
        try (Stream<Path> jars = Files.list(home.resolve("sierra-server/target/lib"))) {
            return Stream.concat(jars.map(Path::toString), others)
                    .collect(joining(File.pathSeparator));
        }
    }

    private ServerProcess java(List<String> options, List<String> arguments) throws IOException {
        List<String> command = new ArrayList<>(List.of(ChildJvm.JAVA, ChildJvm.QUICK_START));
        command.addAll(options);
        command.addAll(arguments);
        return ServerProcess.launch(command, environment, scratch.resolve("output.log"));
    }

    private static void requireSuccess(ServerProcess process)
            throws IOException, InterruptedException {
        try (process) {
            assertThat(process.awaitExit()).as("%s", process.log()).isZero();
        }
    }
}
