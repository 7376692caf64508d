package io.sierra.testing;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.abort;
import static org.junit.platform.engine.discovery.DiscoverySelectors.selectClass;

import java.io.ByteArrayOutputStream;
import java.io.PrintStream;
import java.util.List;
import org.junit.jupiter.api.Test;

final class PreviousReleaseRunnerTest {
    private static final String LISTED = "Reason: A correction.\n  Example#fails\n";

    private final ByteArrayOutputStream skips = new ByteArrayOutputStream();

    /** Stands for a released test. Surefire does not run static nested classes itself. */
    static class Example {
        @Test
        void passes() {}

        @Test
        void fails() {
            throw new AssertionError("another result");
        }

        @Test
        void lacksADatabase() {
            abort();
        }
    }

    @Test
    void unlistedFailure_isReported() {
        assertThat(run("")).singleElement().asString().contains("Example#fails", "another result");
    }

    @Test
    void listedTest_mayFailOrBeSkipped() {
        assertThat(run(LISTED + "  Example#lacksADatabase")).isEmpty();
        assertThat(skips.toString(UTF_8)).startsWith("SKIPPED: Example#lacksADatabase");
    }

    @Test
    void entryOfPassingOrUnknownTest_isStale() {
        assertThat(run(LISTED + "  Example#passes\n  Example#unknown"))
                .hasSize(2)
                .allMatch(problem -> problem.startsWith("Stale entry"));
    }

    @Test
    void entryWithoutReason_isReported() {
        assertThat(run("Reason: Of another entry.\n\n  Example#fails"))
                .containsExactly("Expected a 'Reason:' line above Example#fails");
    }

    @Test
    void runWithoutPassingTest_fails() {
        assertThat(run(LISTED, "Example#passes")).containsExactly("No test passed.");
    }

    @Test
    void selection_runsNamedClassesAndMethods_andListedTests() {
        assertThat(runSelected("", "passes")).isEmpty();
        assertThat(runSelected(LISTED, "passes")).isEmpty();
        assertThat(runSelected("", "Example")).singleElement().asString().contains("Example#fails");
    }

    private List<String> runSelected(String differences, String name) {
        return new PreviousReleaseRunner(differences, new PrintStream(skips, true, UTF_8))
                .run(List.of(selectClass(Example.class)), name::equals, List.of());
    }

    private List<String> run(String differences, String... excluded) {
        return new PreviousReleaseRunner(differences, new PrintStream(skips, true, UTF_8))
                .run(List.of(selectClass(Example.class)), name -> true, List.of(excluded));
    }
}
