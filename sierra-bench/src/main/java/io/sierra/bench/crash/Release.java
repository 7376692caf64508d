package io.sierra.bench.crash;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;

/** The program of an older commit, built beside the present one. */
final class Release {
    /** Releases before this version that have clusters, separated by commas. */
    static final String WITH_CLUSTERS = "01e81964,f8244ad8";

    private static final String JAR = "sierra-server/target/sierra-server.jar";

    /** Source folder that exists only in releases with clusters. */
    private static final String CLUSTERS =
            "sierra-cluster/src/main/java/io/sierra/cluster/transport";

    private Release() {}

    /** Whether the release in this directory supports clusters. */
    static boolean hasClusters(Path directory) {
        return Files.isDirectory(directory.resolve(CLUSTERS));
    }

    /**
     * Builds a release unless it exists already.
     *
     * @param home the project's directory
     * @return the directory of the release
     * @throws SkippedException if the clone does not have the commit
     */
    static Path build(Path home, String commit) throws IOException, InterruptedException {
        String id;
        try {
            id =
                    Shell.run(
                            "git",
                            "-C",
                            home.toString(),
                            "rev-parse",
                            "--short=12",
                            commit + "^{commit}");
        } catch (IOException e) {
            throw new SkippedException("commit " + commit + " is not in this clone", e);
        }
        Path directory = home.resolve("target/releases").resolve(id);
        if (!Files.exists(directory.resolve(JAR))) {
            Directories.delete(directory);
            Files.createDirectories(directory);
            String script =
                    "set -e; git -C '%s' archive %s | tar -x -C '%s'; cd '%s'; JAVA_HOME='%s'"
                                    .formatted(
                                            home,
                                            id,
                                            directory,
                                            directory,
                                            System.getProperty("java.home"))
                            // The first releases have no quick build, and would run all tests.
                            + " ./mvnw -q -Dquick -Dmaven.test.skip -Dspotless.check.skip"
                            + " -pl sierra-server -am package; cd sierra-server/target;"
                            // Links the places of a checked and of a quick build to each other.
                            + " if [ -d unchecked ]; then ln -s unchecked/lib unchecked/*.jar .;"
                            + " else ln -s . unchecked; fi";
            Shell.run("/bin/sh", "-c", script);
        }
        return directory;
    }
}
