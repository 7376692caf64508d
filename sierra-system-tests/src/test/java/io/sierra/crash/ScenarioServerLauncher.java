package io.sierra.crash;

import io.sierra.testing.ChildJvm;
import io.sierra.testing.ServerProcess;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;

/** Starts the server of any built release, with the flags of {@code bin/sierradb}. */
final class ScenarioServerLauncher {
    /** Environment variable for the client address. If unset, a free local port is used. */
    static final String CLIENT_ADDRESS = "SIERRA_NETWORK_CLIENT_ADDRESS";

    /** Saves processor time in a sample. Releases before 0.12.0 use ZGC, and later ones G1. */
    private static final List<String> SAMPLE_FLAGS =
            List.of(
                    "-XX:-UseZGC",
                    "-XX:-UseG1GC",
                    "-XX:+UseSerialGC",
                    "-XX:MetaspaceSize=128m",
                    "-Dsierra.passwordIterations=1000");

    private ScenarioServerLauncher() {}

    /**
     * Starts a server, by default on a free port.
     *
     * @param home the project directory
     * @param limits shell commands to run first, such as {@code ulimit -n 100}
     * @param settings environment variables
     * @param logFile file to which the server's output is appended
     */
    static ServerProcess launch(
            Path home, Path data, String limits, Map<String, String> settings, Path logFile)
            throws IOException {
        List<String> command = new ArrayList<>();
        if (!limits.isEmpty()) {
            // The shell replaces itself, so signals reach the server.
            command.addAll(List.of("/bin/sh", "-c", limits + "; exec \"$@\"", "sh"));
        }
        command.addAll(program(home));
        command.addAll(
                List.of(
                        "--dir",
                        data.toString(),
                        "--client-address",
                        settings.getOrDefault(CLIENT_ADDRESS, "127.0.0.1:0")));
        return ServerProcess.launch(command, settings, logFile);
    }

    /** Returns the JVM command line that runs {@code sierradb}, without application arguments. */
    static List<String> program(Path home) throws IOException {
        List<String> command = new ArrayList<>();
        command.add(ChildJvm.JAVA);
        command.add("@" + home.resolve("bin/jvm.options"));
        if (Boolean.getBoolean(ScenarioScale.SHORT_RUN)) {
            command.add(ChildJvm.QUICK_START);
        }
        if (ScenarioScale.isSample()) {
            command.addAll(SAMPLE_FLAGS);
        }
        Path archive = buildOf(home).resolve("sierra-server.jsa");
        if (Files.isRegularFile(archive) && Files.size(archive) > 0) {
            command.add("-XX:SharedArchiveFile=" + archive);
        }
        command.addAll(
                List.of("-ea:io.sierra...", "-cp", classPath(home), "io.sierra.server.cli.Main"));
        return command;
    }

    /** Creates the CDS archive as {@code bin/sierradb} does, which halves the startup time. */
    static void createCdsArchive(Path home) throws IOException, InterruptedException {
        Path script = home.resolve("bin/class-archive.sh");
        Path jar = buildOf(home).resolve("sierra-server.jar");
        Path archive = buildOf(home).resolve("sierra-server.jsa");
        if (Files.exists(script) && jar.toFile().lastModified() > archive.toFile().lastModified()) {
            ShellCommandRunner.run(
                    "/bin/sh",
                    "-c",
                    ". \"$0\"; make_class_archive \"$@\"",
                    script.toString(),
                    program(home).getFirst(),
                    home.resolve("bin/jvm.options").toString(),
                    jar.toString(),
                    archive.toString());
        }
    }

    /**
     * Returns the server jar, or this JVM's class path if no jar was built. A single jar is
     * preferred because the JVM keeps every file on its class path open.
     */
    private static String classPath(Path home) {
        Path jar = buildOf(home).resolve("sierra-server.jar");
        return Files.isRegularFile(jar) ? jar.toString() : System.getProperty("java.class.path");
    }

    private static Path buildOf(Path home) {
        return buildOf(home, "sierra-server");
    }

    /** Returns a module's build directory for the profile that built these tests. */
    static Path buildOf(Path home, String module) {
        boolean isQuick = System.getProperty("java.class.path").contains("/target/unchecked/");
        return home.resolve(module).resolve(isQuick ? "target/unchecked" : "target");
    }
}
