package io.sierra.build;

import static java.util.concurrent.TimeUnit.NANOSECONDS;
import static java.util.concurrent.TimeUnit.SECONDS;

import java.util.Map;
import java.util.StringJoiner;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.function.Supplier;
import javax.inject.Named;
import javax.inject.Singleton;
import org.apache.maven.eventspy.AbstractEventSpy;
import org.apache.maven.execution.MavenExecutionResult;
import org.apache.maven.plugin.MojoExecution;
import org.apache.maven.project.MavenProject;

/**
 * Prints the test results of each module, the progress of the build, and the total number of tests.
 * This class is an event spy, because Maven closes the spies after its own last line of output.
 */
@Named
@Singleton
public final class BuildReporter extends AbstractEventSpy {
    private static final int PROGRESS_INTERVAL_SECONDS = 30;

    private final long startNanos = System.nanoTime();
    private final Map<String, Supplier<String>> activities = new ConcurrentSkipListMap<>();
    private final Map<String, SurefireReports> testRuns = new ConcurrentSkipListMap<>();
    private final ScheduledExecutorService timer = Executors.newSingleThreadScheduledExecutor();
    private TestCounts total = TestCounts.NONE;
    private boolean hasFailed;

    void buildStarted() {
        timer.scheduleAtFixedRate(
                this::printProgress, PROGRESS_INTERVAL_SECONDS, PROGRESS_INTERVAL_SECONDS, SECONDS);
    }

    void goalStarted(MavenProject module, MojoExecution goal) {
        activities.put(module.getArtifactId(), goal::getGoal);
    }

    void testsStarted(MavenProject module) {
        SurefireReports reports = new SurefireReports(module);
        testRuns.put(module.getArtifactId(), reports);
        activities.put(module.getArtifactId(), () -> reports.classCount() + " test classes done");
    }

    /** Ends the module's current activity, and prints the results if the module ran tests. */
    synchronized void goalEnded(MavenProject module) {
        activities.remove(module.getArtifactId());
        SurefireReports reports = testRuns.remove(module.getArtifactId());
        TestCounts counts = reports == null ? TestCounts.NONE : reports.counts();
        if (counts.all() > 0) {
            System.out.println(module.getArtifactId() + ": " + counts);
            total = total.plus(counts);
        }
    }

    @Override
    public synchronized void onEvent(Object event) {
        if (event instanceof MavenExecutionResult) {
            hasFailed = ((MavenExecutionResult) event).hasExceptions();
        }
    }

    @Override
    public synchronized void close() {
        timer.shutdownNow();
        System.out.println(
                "Total: "
                        + total.all()
                        + " tests, "
                        + total
                        + (hasFailed ? "; BUILD FAILURE" : ""));
    }

    private void printProgress() {
        long seconds = NANOSECONDS.toSeconds(System.nanoTime() - startNanos);
        StringJoiner line =
                new StringJoiner(", ", String.format("[%d:%02d] ", seconds / 60, seconds % 60), "");
        activities.forEach((module, activity) -> line.add(module + " (" + activity.get() + ")"));
        System.out.println(line);
    }
}
