package io.sierra.crash;

import java.io.IOException;
import java.io.PrintStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.SplittableRandom;

/** One run of a scenario: its directory, its random choices and its counts. */
final class Run {
    private final Path home;
    private final Path directory;
    private final int rounds;
    private final ClusterOptions clusters;
    private final SplittableRandom random;
    private final PrintStream out;
    private final Map<String, Long> counts = new LinkedHashMap<>();
    private int stores;

    /**
     * Creates a run.
     *
     * @param home the project's directory
     * @param directory an empty one, for all files of the run
     * @param rounds number of repetitions, for scenarios with rounds
     */
    Run(
            Path home,
            Path directory,
            int rounds,
            ClusterOptions clusters,
            long seed,
            PrintStream out) {
        this.home = home;
        this.directory = directory;
        this.rounds = rounds;
        this.clusters = clusters;
        this.random = new SplittableRandom(seed);
        this.out = out;
    }

    Path home() {
        return home;
    }

    Path directory() {
        return directory;
    }

    int rounds() {
        return rounds;
    }

    int nodes() {
        return clusters.nodes();
    }

    ClusterOptions clusters() {
        return clusters;
    }

    SplittableRandom random() {
        return random;
    }

    /** Creates a directory that no other store of this run uses. */
    Path newDirectory(String name) throws IOException {
        return Files.createDirectories(directory.resolve(name + "-" + stores++));
    }

    /** Prints the present step. */
    @SuppressWarnings("AnnotateFormatMethod") // the annotation is not among the libraries
    void say(String format, Object... arguments) {
        out.println("    " + format.formatted(arguments));
        out.flush();
    }

    /** Adds to a count of the summary. */
    void count(String what, long more) {
        counts.merge(what, more, Long::sum);
    }

    Map<String, Long> counts() {
        return counts;
    }
}
