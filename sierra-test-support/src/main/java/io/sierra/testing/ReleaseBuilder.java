package io.sierra.testing;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.List;

/** Builds an older commit, and keeps the build in the user's cache directory. */
public final class ReleaseBuilder {
    /** The commit of release 0.11.0, which must work in one cluster with the current version. */
    public static final String PREVIOUS = "579efa297";

    private static final String JAR = "sierra-server/target/sierra-server.jar";

    /** Prints the id of commit $1 of clone $0, or nothing if git or the commit is missing. */
    private static final String RESOLVE =
            "git -C \"$0\" rev-parse --verify --short=12 \"$1^{commit}\" 2>/dev/null || true";

    /**
     * Builds modules $4 of commit $1 of clone $0 in directory $2 with JDK $3. The first releases
     * have no quick profile, so the script skips their tests explicitly and links both build
     * directories.
     */
    private static final String BUILD =
            """
            set -e
            rm -rf "$2" "$2.building"
            mkdir "$2.building"
            git -C "$0" archive "$1" | tar -x -C "$2.building"
            cd "$2.building"
            JAVA_HOME=$3 MAVEN_OPTS="-XX:TieredStopAtLevel=1 $MAVEN_OPTS" ./mvnw -q -Dquick \\
              -Dmaven.test.skip -Dspotless.check.skip -pl "$4" -am package
            cd sierra-server/target
            if [ -d unchecked ]; then ln -s unchecked/lib unchecked/*.jar .; else ln -s . unchecked; fi
            mv "$2.building" "$2"
            """;

    private ReleaseBuilder() {}

    /**
     * Builds the server of a release unless it exists already. The build of {@link #PREVIOUS}
     * includes the libraries for applications. Skips the test if the clone lacks the commit.
     *
     * @param home the project's directory
     * @return the directory of the release
     */
    public static synchronized Path build(Path home, String commit)
            throws IOException, InterruptedException {
        boolean hasLibraries = commit.equals(PREVIOUS);
        String suffix = hasLibraries ? "-libraries" : "";
        String modules = hasLibraries ? "!sierra-bench,!sierra-system-tests" : "sierra-server";
        String id = run(RESOLVE, home.toString(), commit);
        assumeTrue(!id.isEmpty(), "commit " + commit + " is not in this clone");
        Path directory = Files.createDirectories(cache()).resolve(id + suffix);
        try (FileChannel lockFile =
                FileChannel.open(
                        cache().resolve(id + suffix + ".lock"),
                        StandardOpenOption.CREATE,
                        StandardOpenOption.WRITE)) {
            lockFile.lock(); // another process may be building the same commit
            if (!Files.exists(directory.resolve(JAR))) {
                String jdk = System.getProperty("java.home");
                run(BUILD, home.toString(), id, directory.toString(), jdk, modules);
            }
        }
        return directory;
    }

    private static String run(String script, String... arguments)
            throws IOException, InterruptedException {
        ProcessBuilder builder = new ProcessBuilder("/bin/sh", "-c", script);
        builder.command().addAll(List.of(arguments));
        Process process = builder.redirectErrorStream(true).start();
        process.getOutputStream().close();
        String output = new String(process.getInputStream().readAllBytes(), UTF_8).strip();
        if (process.waitFor() != 0) {
            throw new IOException("cannot build " + List.of(arguments) + ": " + output);
        }
        return output;
    }

    private static Path cache() {
        String configured = System.getenv().getOrDefault("XDG_CACHE_HOME", "");
        Path userCache =
                configured.startsWith("/")
                        ? Path.of(configured)
                        : Path.of(System.getProperty("user.home"), ".cache");
        return userCache.resolve("sierradb/releases");
    }
}
