package io.sierra.build;

import java.time.Duration;
import java.util.List;
import org.apache.maven.plugin.MojoExecution;
import org.apache.maven.project.MavenProject;

/** The goal that a module is executing. Create this object when the goal starts. */
final class RunningGoal {
    private final long startNanos = System.nanoTime();
    private final MojoExecution goal;

    /** Null unless the goal runs tests. */
    private final SurefireReports reports;

    RunningGoal(MavenProject module, MojoExecution goal) {
        this.goal = goal;
        reports = runsTests(goal) ? new SurefireReports(module) : null;
    }

    static boolean runsTests(MojoExecution goal) {
        return goal.getArtifactId().equals("maven-surefire-plugin");
    }

    String name() {
        return goal.getArtifactId() + ":" + goal.getGoal();
    }

    Duration elapsed() {
        return Duration.ofNanos(System.nanoTime() - startNanos);
    }

    String progress() {
        return reports == null ? goal.getGoal() : reports.classCount() + " test classes done";
    }

    List<TestClassReport> readTestReports() {
        return reports == null ? List.of() : reports.read();
    }
}
