package io.sierra.crash;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;

/** Builds the server of an older commit, and keeps the build in the user's cache directory. */
final class ReleaseBuilder {
    /** Comma-separated commits of the earlier releases that support clusters. */
    static final String WITH_CLUSTERS =
            "01e81964,f8244ad8,6e0bf516,44fe331c,6a71eeaf,188c6f6a,a6881184,07b8c5e7,caefe3fc";

    private static final String JAR = "sierra-server/target/sierra-server.jar";

    /** Source folder that exists only in releases with clusters. */
    private static final String CLUSTERS =
            "sierra-cluster/src/main/java/io/sierra/cluster/transport";

    /**
     * Builds commit $1 of clone $0 in directory $2 with JDK $3. The first releases have no quick
     * profile, so the script skips their tests explicitly and links both build directories.
     */
    private static final String BUILD =
            """
            set -e
            git -C "$0" archive "$1" | tar -x -C "$2"
            cd "$2"
            JAVA_HOME=$3 MAVEN_OPTS="-XX:TieredStopAtLevel=1 $MAVEN_OPTS" ./mvnw -q -Dquick \\
              -Dmaven.test.skip -Dspotless.check.skip -pl sierra-server -am package
            cd sierra-server/target
            if [ -d unchecked ]; then ln -s unchecked/lib unchecked/*.jar .; else ln -s . unchecked; fi
            """;

    private ReleaseBuilder() {}

    /** Whether the release in this directory supports clusters. */
    static boolean hasClusters(Path directory) {
        return Files.isDirectory(directory.resolve(CLUSTERS));
    }

    /**
     * Builds a release unless it exists already.
     *
     * @param home the project's directory
     * @return the directory of the release
     * @throws ScenarioSkippedException if the clone does not have the commit
     */
    static Path build(Path home, String commit) throws IOException, InterruptedException {
        String id;
        try {
            id =
                    ShellCommandRunner.run(
                            "git",
                            "-C",
                            home.toString(),
                            "rev-parse",
                            "--short=12",
                            commit + "^{commit}");
        } catch (IOException e) {
            throw new ScenarioSkippedException("commit " + commit + " is not in this clone", e);
        }
        Path directory = cache().resolve(id);
        if (!Files.exists(directory.resolve(JAR))) {
            Path building = Files.createTempDirectory(Files.createDirectories(cache()), id + "-");
            try {
                ShellCommandRunner.run(
                        "/bin/sh",
                        "-c",
                        BUILD,
                        home.toString(),
                        id,
                        building.toString(),
                        System.getProperty("java.home"));
                // Another clone may have built the same commit in the meantime.
                if (!Files.exists(directory.resolve(JAR))) {
                    DirectoryTreeUtils.delete(directory);
                    Files.move(building, directory, StandardCopyOption.ATOMIC_MOVE);
                }
            } finally {
                DirectoryTreeUtils.delete(building);
            }
        }
        return directory;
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
