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

/**
 * Embeds a server as {@code docs/java/embedding.md} describes, with all jars on the module path.
 */
@SystemTest
class ModularApplicationTest {
    private static final String MODULE_INFO =
            """
            module app {
                requires sierra.cluster;
                requires sierra.server;
            }
            """;

    private static final String MAIN_CLASS =
            """
            package app;

            import module java.base;
            import io.sierra.cluster.LocalNode;
            import io.sierra.cluster.NodeOptions;
            import io.sierra.server.SierraServer;
            import io.sierra.server.connection.FrontEndOptions;

            public class Main {
                public static void main(String[] arguments) throws IOException {
                    var address = new InetSocketAddress("127.0.0.1", 0);
                    try (var node = LocalNode.open(NodeOptions.in(Path.of("store")));
                            var server = SierraServer.start(node, FrontEndOptions.defaultsAt(address));
                            var socket = new Socket("127.0.0.1", server.localAddress().getPort())) {
                        socket.getOutputStream().write("EAPPEND order-1 OrderPlaced\\r\\n".getBytes());
                        IO.println("reply: " + new Scanner(socket.getInputStream()).nextLine());
                    }
                }
            }
            """;

    @Test
    void embeddedServer_acceptsAppend(@TempDir Path folder) throws Exception {
        Path home = UnpackedTarball.in(folder).home();
        String modulePath =
                "--module-path="
                        + String.join(
                                File.pathSeparator,
                                home.resolve("sierra-server.jar").toString(),
                                home.resolve("lib").toString(),
                                "classes");
        ScriptRunner.write(folder.resolve("module-info.java"), MODULE_INFO);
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
                run(
                        folder,
                        "java",
                        ChildJvm.QUICK_START,
                        modulePath,
                        "--add-modules=ALL-MODULE-PATH",
                        "--module=app/app.Main");

        assertThat(output.lines()).anyMatch(line -> line.startsWith("reply: *"));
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
