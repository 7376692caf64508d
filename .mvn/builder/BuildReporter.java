package io.sierra.build;

import static java.util.concurrent.TimeUnit.NANOSECONDS;
import static java.util.concurrent.TimeUnit.SECONDS;

import java.util.Map;
import java.util.StringJoiner;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import javax.inject.Named;
import javax.inject.Singleton;
import org.apache.maven.eventspy.AbstractEventSpy;
import org.apache.maven.execution.MavenExecutionResult;
import org.apache.maven.plugin.MojoExecution;
import org.apache.maven.project.MavenProject;

/**
 * Prints the progress of the build and the test results of each module, and finally the slowest
 * plugins and test classes and the total number of tests. This class is an event spy, because Maven
 * closes the spies after its own last line of output.
 */
@Named
@Singleton
public final class BuildReporter extends AbstractEventSpy {
    private static final int PROGRESS_INTERVAL_SECONDS = 30;

    private final long startNanos = System.nanoTime();
    private final Map<String, RunningGoal> goalsByModule = new ConcurrentSkipListMap<>();
    private final TimeRanking pluginTimes = new TimeRanking("Slowest plugins, in all modules:");
    private final TimeRanking classTimes = new TimeRanking("Slowest test classes:");
    private final ScheduledExecutorService timer = Executors.newSingleThreadScheduledExecutor();
    private TestCounts total = TestCounts.NONE;
    private boolean hasFailed;

    void buildStarted() {
        timer.scheduleAtFixedRate(
                this::printProgress, PROGRESS_INTERVAL_SECONDS, PROGRESS_INTERVAL_SECONDS, SECONDS);
    }

    void goalStarted(MavenProject module, MojoExecution goal) {
        goalsByModule.put(module.getArtifactId(), new RunningGoal(module, goal));
    }

    /** Ends the module's current goal, and prints the results if the goal ran tests. */
    synchronized void goalEnded(MavenProject module) {
        RunningGoal goal = goalsByModule.remove(module.getArtifactId());
        if (goal == null) {
            return;
        }
        pluginTimes.add(goal.name(), goal.elapsed());
        TestCounts counts = TestCounts.NONE;
        for (TestClassReport report : goal.readTestReports()) {
            classTimes.add(report.className(), report.time());
            counts = counts.plus(report.counts());
        }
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
        pluginTimes.print();
        classTimes.print();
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
        goalsByModule.forEach((module, goal) -> line.add(module + " (" + goal.progress() + ")"));
        System.out.println(line);
    }
}
