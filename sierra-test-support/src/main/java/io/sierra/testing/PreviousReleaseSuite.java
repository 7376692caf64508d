package io.sierra.testing;

import static org.junit.jupiter.api.Assertions.fail;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import java.io.File;
import java.io.IOException;
import java.lang.management.ManagementFactory;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * Takes the previous release's tests of the current module from the git history, and compiles and
 * runs them against the current build. Omits the sources that use an internal package.
 *
 * <p>Only an exhaustive run repeats the tests that are unchanged in the current sources.
 */
public final class PreviousReleaseSuite {
    private static final String RELEASE = ReleaseBuilder.PREVIOUS;

    private static final Pattern USES_INTERNALS =
            Pattern.compile("io\\.sierra\\.[a-z.]*\\binternal\\b");
    private static final Set<String> ALWAYS_EXCLUDED =
            Set.of("package-info", "PreviousReleaseTest");
    private static final Path MODULE = Path.of("").toAbsolutePath();
    private static final Path DIFFERENCES = MODULE.resolve("src/test/intended-differences.txt");

    private final Path checkout;
    private final Path oldModule;

    /** Extracts the release into an empty directory, or skips the test if the clone lacks it. */
    public PreviousReleaseSuite(Path checkout) throws IOException, InterruptedException {
        this.checkout = checkout;
        this.oldModule = checkout.resolve(MODULE.getFileName());
        assumeTrue(
                succeeds(MODULE, List.of("sh", "-c", "git cat-file -e " + RELEASE)),
                "the tests of " + RELEASE + ": git or its history is missing");
        execute(
                MODULE,
                List.of("git", "-C", "..", "archive", "-o", checkout + "/release.tar", RELEASE));
        execute(checkout, List.of("tar", "-xf", "release.tar"));
    }

    /** Returns the directory into which {@link #run} compiles the released tests. */
    public Path classes() {
        return checkout.resolve("classes");
    }

    /**
     * Fails unless exactly the tests in the module's {@code intended-differences.txt} fail.
     *
     * @param sources source files and directories, relative to the module
     * @param excluded the tests to omit, as {@code Class}, {@code Class#method} or a directory name
     * @param alwaysRun classes that run even if unchanged, because they read files of the release
     */
    public void run(List<String> sources, Set<String> excluded, Set<String> alwaysRun)
            throws IOException, InterruptedException {
        String classes = Files.createDirectories(classes()).toString();
        List<String> entries = new ArrayList<>(List.of(classes, "src/test/resources"));
        Stream.of(System.getProperty("java.class.path").split(File.pathSeparator))
                .filter(entry ->
                        !(Path.of(entry).startsWith(MODULE) && entry.endsWith("test-classes")))
                .forEach(entries::add);
        String classPath = String.join(File.pathSeparator, entries);

        List<String> javac =
                new ArrayList<>(List.of(ChildJvm.JAVA + "c", "-J" + ChildJvm.QUICK_START));
        javac.addAll(List.of("-proc:none", "-parameters", "-cp", classPath, "-d", classes));
        List<Path> files = new ArrayList<>();
        for (String source : sources) {
            files.addAll(sourceFiles(oldModule.resolve(source), excluded));
        }
        files.forEach(file -> javac.add(file.toString()));
        execute(oldModule, javac);

        List<String> java = new ArrayList<>(List.of(ChildJvm.JAVA));
        java.addAll(ManagementFactory.getRuntimeMXBean().getInputArguments());
        java.addAll(List.of("-Dsierra.passwordIterations=1000", "-Dsierra.countWaitMillis=5000"));
        java.add("-Dsierra.pendingSealLimit=256");
        if (!TestScale.isExhaustive()) {
            // Some tests run the Java programs among their resources.
            files.addAll(sourceFiles(oldModule.resolve("src/test/resources"), excluded));
            Set<String> selected = new TreeSet<>(changedTests(files));
            selected.addAll(alwaysRun);
            System.out.println("Selected: " + selected);
            java.add("-D" + PreviousReleaseRunner.SELECTED + "=" + String.join(",", selected));
        }
        java.addAll(List.of("-cp", classPath, PreviousReleaseRunner.class.getName()));
        java.addAll(List.of(classes, DIFFERENCES.toString()));
        java.addAll(excluded);
        execute(oldModule, java);
    }

    private Set<String> changedTests(List<Path> releasedFiles) throws IOException {
        ChangedTestFinder finder = new ChangedTestFinder();
        for (Path released : releasedFiles) {
            Path current = MODULE.resolve(oldModule.relativize(released));
            finder.compare(
                    classNameOf(released),
                    Files.readString(released),
                    Files.exists(current) ? Files.readString(current) : "");
        }
        return finder.changedNames();
    }

    private static String classNameOf(Path source) {
        return source.getFileName().toString().replace(".java", "");
    }

    private static List<Path> sourceFiles(Path root, Set<String> excluded) throws IOException {
        List<Path> selected = new ArrayList<>();
        try (Stream<Path> files = Files.walk(root)) {
            for (Path file : files.filter(path -> path.toString().endsWith(".java")).toList()) {
                String name = classNameOf(file);
                String directory = file.getName(file.getNameCount() - 2).toString();
                if (!ALWAYS_EXCLUDED.contains(name)
                        && !excluded.contains(name)
                        && !excluded.contains(directory)
                        && !USES_INTERNALS.matcher(Files.readString(file)).find()) {
                    selected.add(file);
                }
            }
        }
        return selected;
    }

    private void execute(Path directory, List<String> command)
            throws IOException, InterruptedException {
        boolean isSuccess = succeeds(directory, command);
        String output = Files.readString(checkout.resolve("output"));
        if (!isSuccess) {
            fail("The tests of release " + RELEASE + " fail with this build:\n" + output);
        }
        System.out.print(output);
        output.lines()
                .filter(line -> line.startsWith(SkippedTestPrinter.PREFIX))
                .forEach(PreviousReleaseSuite::reportSkip);
    }

    /** The skip fails no run, because the current version of the test reports a missing program. */
    private static void reportSkip(String line) {
        String details = line.replace(SkippedTestPrinter.PREFIX, "");
        new SkippedTestPrinter().print("release " + RELEASE, "not applicable here: " + details);
    }

    private boolean succeeds(Path directory, List<String> command)
            throws IOException, InterruptedException {
        Process process =
                new ProcessBuilder(command)
                        .directory(directory.toFile())
                        .redirectErrorStream(true)
                        .redirectOutput(checkout.resolve("output").toFile())
                        .start();
        try {
            return process.waitFor() == 0;
        } finally {
            process.destroy();
        }
    }
}
