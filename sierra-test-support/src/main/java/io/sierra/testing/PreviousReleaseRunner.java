package io.sierra.testing;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.platform.engine.discovery.DiscoverySelectors.selectClasspathRoots;

import java.io.IOException;
import java.io.OutputStream;
import java.io.PrintStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.junit.platform.engine.DiscoverySelector;
import org.junit.platform.engine.FilterResult;
import org.junit.platform.engine.TestExecutionResult;
import org.junit.platform.engine.TestSource;
import org.junit.platform.engine.support.descriptor.MethodSource;
import org.junit.platform.launcher.PostDiscoveryFilter;
import org.junit.platform.launcher.TestExecutionListener;
import org.junit.platform.launcher.TestIdentifier;
import org.junit.platform.launcher.core.LauncherConfig;
import org.junit.platform.launcher.core.LauncherDiscoveryRequestBuilder;
import org.junit.platform.launcher.core.LauncherFactory;

/**
 * The child process of {@link PreviousReleaseSuite}: runs tests, and compares their failures with
 * the intended differences.
 */
final class PreviousReleaseRunner implements TestExecutionListener {
    /** System property that limits the run to these comma-separated class and method names. */
    static final String SELECTED = "sierra.selectedTests";

    private final Set<String> intended = new TreeSet<>();
    private final Set<String> failedOrSkipped = new HashSet<>();
    private final List<String> problems = new ArrayList<>();
    private final PrintStream skips;
    private int passed;

    /** Takes the text of an {@code intended-differences.txt}, and the stream for skipped tests. */
    PreviousReleaseRunner(String differences, PrintStream skips) {
        this.skips = skips;
        boolean hasReason = false;
        for (String line : differences.lines().toList()) {
            hasReason = line.matches("Reason: +\\S.*") || (hasReason && !line.isBlank());
            if (line.startsWith(" ") && !line.isBlank()) {
                intended.add(line.strip());
                if (!hasReason) {
                    problems.add("Expected a 'Reason:' line above " + line.strip());
                }
            }
        }
    }

    /** Takes the class directory, the file of intended differences, and the excluded tests. */
    public static void main(String[] arguments) throws IOException {
        PrintStream console = new PrintStream(System.out, true, UTF_8);
        System.setOut(new PrintStream(OutputStream.nullOutputStream(), false, UTF_8));
        System.setErr(System.out);
        Thread.currentThread()
                .setUncaughtExceptionHandler((thread, e) -> e.printStackTrace(console));
        PreviousReleaseRunner runner =
                new PreviousReleaseRunner(Files.readString(Path.of(arguments[1])), console);
        String selected = System.getProperty(SELECTED);
        List<String> problems =
                runner.run(
                        selectClasspathRoots(Set.of(Path.of(arguments[0]))),
                        selected == null
                                ? name -> true
                                : List.of(selected.split(",", -1))::contains,
                        List.of(arguments).subList(2, arguments.length));
        problems.forEach(console::println);
        console.printf("%d tests passed. Intended differences: %s%n", runner.passed, arguments[1]);
        System.exit(problems.isEmpty() ? 0 : 1);
    }

    /**
     * Runs the selected tests and the intended differences, and returns the unlisted failures and
     * the stale entries.
     *
     * @param isSelected tests the simple name of a class or a method
     */
    List<String> run(
            List<? extends DiscoverySelector> tests,
            Predicate<String> isSelected,
            List<String> excluded) {
        Predicate<String> isNeeded =
                name ->
                        intended.contains(name)
                                || Stream.of(name.split("#", 2)).anyMatch(isSelected);
        Predicate<String> isOmitted = isNeeded.negate().or(excluded::contains);
        PostDiscoveryFilter filter =
                test ->
                        FilterResult.includedIf(
                                nameOf(test.getSource()).filter(isOmitted).isEmpty());
        LauncherConfig config =
                LauncherConfig.builder().enableTestExecutionListenerAutoRegistration(false).build();
        LauncherFactory.create(config)
                .execute(
                        LauncherDiscoveryRequestBuilder.request()
                                .selectors(tests)
                                .filters(filter)
                                .configurationParameter(
                                        "junit.jupiter.extensions.autodetection.enabled", "false")
                                .configurationParameter(
                                        "junit.jupiter.execution.timeout.default", "3m")
                                .build(),
                        this,
                        new SkippedTestPrinter(skips));
        intended.stream()
                .filter(test -> !failedOrSkipped.contains(test))
                .forEach(test -> problems.add("Stale entry, which matches no failure: " + test));
        if (passed == 0) {
            problems.add("No test passed.");
        }
        return problems;
    }

    @Override
    public void executionFinished(TestIdentifier test, TestExecutionResult result) {
        if (result.getStatus() == TestExecutionResult.Status.SUCCESSFUL) {
            passed += test.isTest() ? 1 : 0;
            return;
        }
        String name = nameOf(test.getSource()).orElse(test.getDisplayName());
        failedOrSkipped.add(name);
        if (result.getStatus() == TestExecutionResult.Status.FAILED && !intended.contains(name)) {
            String trace = result.getThrowable().map(StackTraceFormatter::format).orElse("");
            problems.add(
                    "Unlisted difference: " + name + " " + test.getDisplayName() + "\n" + trace);
        }
    }

    private static Optional<String> nameOf(Optional<TestSource> source) {
        return source.filter(MethodSource.class::isInstance)
                .map(MethodSource.class::cast)
                .map(method ->
                        method.getJavaClass().getSimpleName() + "#" + method.getMethodName());
    }
}
