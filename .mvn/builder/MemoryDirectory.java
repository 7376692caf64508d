package io.sierra.build;

import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.Comparator;
import java.util.stream.Stream;
import org.apache.maven.execution.MavenSession;

/** Moves the temporary files of tests to a memory file system, where fsync is a no-op. */
final class MemoryDirectory {
    private static final Path SHARED_MEMORY = Path.of("/dev/shm");
    private static final long REQUIRED_BYTES = 3L << 30;

    /** The files count against the memory, which the test JVMs of a smaller machine need. */
    private static final long REQUIRED_MEMORY_BYTES = 12L << 30;

    private MemoryDirectory() {}

    /**
     * Sets {@code tests.tmpdir} in all modules, unless {@code tests.inMemory} is false or the file
     * system is unsuitable. The directory is deleted when Maven exits.
     */
    static void useIfPossible(MavenSession session) {
        String configured =
                session.getTopLevelProject().getProperties().getProperty("tests.inMemory");
        if (!Boolean.parseBoolean(
                        session.getUserProperties().getProperty("tests.inMemory", configured))
                || SHARED_MEMORY.toFile().getUsableSpace() < REQUIRED_BYTES
                || TestJvmLimiter.memoryBytes() < REQUIRED_MEMORY_BYTES) {
            return;
        }
        try {
            Path directory = Files.createTempDirectory(SHARED_MEMORY, "sierra-tests-");
            Runtime.getRuntime().addShutdownHook(new Thread(() -> delete(directory)));
            // Database servers run as other users.
            Files.setPosixFilePermissions(directory, PosixFilePermissions.fromString("rwx--x--x"));
            if (allowsPrograms(directory)) {
                String option = "-Djava.io.tmpdir=" + directory;
                session.getProjects()
                        .forEach(module -> module.getProperties().put("tests.tmpdir", option));
            }
        } catch (IOException e) {
            System.out.println("Tests use the disk, because " + SHARED_MEMORY + " failed: " + e);
        }
    }

    /** Tests run scripts and load native libraries from their temporary directories. */
    private static boolean allowsPrograms(Path directory) throws IOException {
        File probe = Files.createFile(directory.resolve("probe")).toFile();
        return probe.setExecutable(true) && probe.canExecute();
    }

    private static void delete(Path directory) {
        try (Stream<Path> files = Files.walk(directory)) {
            files.sorted(Comparator.reverseOrder()).forEach(file -> file.toFile().delete());
        } catch (IOException | RuntimeException e) {
            System.err.println("Cannot delete " + directory + ": " + e);
        }
    }
}
