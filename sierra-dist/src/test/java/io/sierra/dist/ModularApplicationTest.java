package io.sierra.dist;

import static org.assertj.core.api.Assertions.assertThat;

import io.sierra.testing.ChildJvm;
import io.sierra.testing.SystemTest;
import java.io.File;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Runs an application with {@code module-info.java}, with the released jars on the module path. */
@SystemTest
class ModularApplicationTest {
    private static final String MAIN_CLASS =
            """
            package app;

            import io.sierra.server.cli.transfer.Credentials;
            import io.sierra.server.connection.FrontEndOptions;
            import io.sierra.server.groups.PositionStreams;
            import io.sierra.server.text.GlobPattern;

            public class Main {
                public static void main(String[] arguments) {
                    System.out.println(FrontEndOptions.class.getModule().getName());
                    System.out.println(GlobPattern.of("order-*").matches("order-1"));
                    System.out.println(PositionStreams.isOne("$group-mail"));
                    System.out.println(new Credentials("reader", "secret").user());
                }
            }
            """;

    @Test
    void requiringTheServer_providesCommonGroupAndToolClasses(@TempDir Path folder)
            throws Exception {
        Path home = UnpackedTarball.in(folder).home();
        String modulePath =
                "--module-path="
                        + String.join(
                                File.pathSeparator,
                                home.resolve("sierra-server.jar").toString(),
                                home.resolve("lib").toString(),
                                "classes");
        ScriptRunner.write(
                folder.resolve("module-info.java"), "module app { requires sierra.server; }");
        ScriptRunner.write(folder.resolve("app/Main.java"), MAIN_CLASS);

        run(
                folder,
                "javac",
                "-J" + ChildJvm.QUICK_START,
                modulePath,
                "-d",
                "classes",
                "module-info.java",
                "app/Main.java");
        String output =
                run(folder, "java", ChildJvm.QUICK_START, modulePath, "--module=app/app.Main");

        assertThat(output.lines()).containsExactly("sierra.server", "true", "true", "reader");
    }

    private static String run(Path folder, String tool, String... arguments)
            throws IOException, InterruptedException {
        List<String> command = new ArrayList<>(List.of(arguments));
        command.addFirst(Path.of(System.getProperty("java.home"), "bin", tool).toString());
        ProcessBuilder builder = new ProcessBuilder(command).directory(folder.toFile());
        ScriptRunner.Result result = ScriptRunner.start(builder, folder).await();
        assertThat(result.exitCode()).as("%s%s", result.out(), result.err()).isZero();
        return result.out();
    }
}
