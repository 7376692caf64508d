package io.sierra.server.e2e;

import io.sierra.testing.ChildJvm;
import io.sierra.testing.ServerProcess;
import io.sierra.testing.TestScale;
import java.io.File;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.channels.FileLock;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.stream.Collectors;

/**
 * The JVM options of a {@link ServerProcess}. The system tier starts many processes, so it runs the
 * packaged jar with the CDS archive of {@code bin/sierradb}. Other tiers run the compiled classes.
 */
final class ServerJvmOptions {
    private static final String OPTIONS_FILE = "../bin/jvm.options";
    private static final String PASSWORD_ITERATIONS = "sierra.passwordIterations";

    /** Takes the arguments of {@code make_class_archive}, and keeps an archive that is current. */
    private static final String UPDATE_ARCHIVE =
            """
            . ../bin/class-archive.sh
            is_class_archive_current "$3" "$4" || make_class_archive "$@"
            """;

    private ServerJvmOptions() {}

    static List<String> create() throws IOException {
        List<String> options =
                new ArrayList<>(List.of("@" + OPTIONS_FILE, ChildJvm.QUICK_START, "-ea"));
        options.add("-D" + PASSWORD_ITERATIONS + "=" + System.getProperty(PASSWORD_ITERATIONS, ""));
        String jar = System.getProperty("sierra.serverJar");
        if (jar != null && TestScale.isFull()) {
            options.addAll(List.of("-XX:SharedArchiveFile=" + archiveOf(jar), "-cp", jar));
        } else {
            options.addAll(List.of("-cp", classPath()));
        }
        return options;
    }

    /** Returns the CDS archive, which the first test JVM creates while the others wait. */
    private static String archiveOf(String jar) throws IOException {
        String archive = Path.of(jar).resolveSibling("sierra-server.jsa").toString();
        ProcessBuilder update = new ProcessBuilder("sh", "-c", UPDATE_ARCHIVE, "sh");
        update.command().addAll(List.of(ChildJvm.JAVA, OPTIONS_FILE, jar, archive));
        try (FileChannel lockFile =
                        FileChannel.open(
                                Path.of(archive + ".lock"),
                                StandardOpenOption.CREATE,
                                StandardOpenOption.WRITE);
                FileLock _ = lockFile.lock()) {
            update.start().onExit().join();
        }
        return archive;
    }

    /** Returns the class path without the test classes, which have their own log configuration. */
    private static String classPath() {
        return Arrays.stream(System.getProperty("java.class.path").split(File.pathSeparator))
                .filter(e -> !e.endsWith("test-classes"))
                .collect(Collectors.joining(File.pathSeparator));
    }
}
