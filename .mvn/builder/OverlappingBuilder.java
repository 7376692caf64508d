package io.sierra.build;

import java.lang.reflect.InvocationHandler;
import java.lang.reflect.Proxy;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;
import javax.inject.Inject;
import javax.inject.Named;
import org.apache.maven.execution.ExecutionEvent;
import org.apache.maven.execution.ExecutionListener;
import org.apache.maven.execution.MavenSession;
import org.apache.maven.lifecycle.internal.LifecycleModuleBuilder;
import org.apache.maven.lifecycle.internal.ProjectBuildList;
import org.apache.maven.lifecycle.internal.ProjectSegment;
import org.apache.maven.lifecycle.internal.ReactorBuildStatus;
import org.apache.maven.lifecycle.internal.ReactorContext;
import org.apache.maven.lifecycle.internal.TaskSegment;
import org.apache.maven.lifecycle.internal.builder.Builder;
import org.apache.maven.plugin.MojoExecution;
import org.apache.maven.project.MavenProject;

/**
 * Starts each module as soon as its dependencies are packaged. Maven's own builders also wait for
 * the tests of the dependencies, which leaves processors idle in a chain of modules.
 *
 * <p>A module's {@code verify} phase still waits until its dependencies are finished, so that it
 * can aggregate their test results. {@code use.sh} compiles and enables this builder.
 */
@Named("overlapping")
public final class OverlappingBuilder implements Builder {
    private final LifecycleModuleBuilder modules;
    private final BuildReporter reporter;
    private final Map<MavenProject, CompletableFuture<Void>> packaged = new ConcurrentHashMap<>();
    private final Map<MavenProject, CompletableFuture<Void>> finished = new ConcurrentHashMap<>();
    private TestJvmLimiter testJvms;

    @Inject
    public OverlappingBuilder(LifecycleModuleBuilder modules, BuildReporter reporter) {
        this.modules = modules;
        this.reporter = reporter;
    }

    @Override
    public void build(
            MavenSession session,
            ReactorContext context,
            ProjectBuildList projects,
            List<TaskSegment> taskSegments,
            ReactorBuildStatus status)
            throws ExecutionException, InterruptedException {
        testJvms = new TestJvmLimiter(session);
        System.out.println("Limit of concurrent test JVMs (-Dtests.jvms): " + testJvms.limit());
        MemoryDirectory.useIfPossible(session);
        reporter.buildStarted();
        session.setParallel(true);
        session.getRequest().setExecutionListener(phaseTracker(session));
        for (TaskSegment tasks : taskSegments) {
            List<FutureTask<Void>> builds = new ArrayList<>();
            for (ProjectSegment module : projects.getByTaskSegment(tasks)) {
                module.getSession().setParallel(true);
                packaged.put(module.getProject(), new CompletableFuture<>());
                finished.put(module.getProject(), new CompletableFuture<>());
                builds.add(new FutureTask<>(() -> build(session, context, module, status), null));
            }
            builds.forEach(build -> new Thread(build, "module-builder").start());
            for (FutureTask<Void> build : builds) {
                build.get();
            }
        }
    }

    private void build(
            MavenSession session,
            ReactorContext context,
            ProjectSegment module,
            ReactorBuildStatus status) {
        MavenProject project = module.getProject();
        try {
            awaitDependencies(session, project, packaged);
            if (!status.isHalted()) {
                modules.buildProject(
                        module.getSession(), session, context, project, module.getTaskSegment());
            }
        } finally {
            goalEnded(project);
            packaged.get(project).complete(null);
            finished.get(project).complete(null);
        }
    }

    /** Wraps Maven's console logger. The wrapper drops the two lines that announce each goal. */
    private ExecutionListener phaseTracker(MavenSession session) {
        ExecutionListener logger = session.getRequest().getExecutionListener();
        InvocationHandler handler =
                (proxy, method, arguments) -> {
                    if (!method.getName().equals("mojoStarted")) {
                        return method.invoke(logger, arguments);
                    }
                    ExecutionEvent event = (ExecutionEvent) arguments[0];
                    goalEnded(event.getProject());
                    beforeGoal(session, event.getProject(), event.getMojoExecution());
                    return null;
                };
        Class<?>[] interfaces = {ExecutionListener.class};
        return (ExecutionListener)
                Proxy.newProxyInstance(getClass().getClassLoader(), interfaces, handler);
    }

    private void beforeGoal(MavenSession session, MavenProject project, MojoExecution goal)
            throws InterruptedException {
        if ("integration-test".equals(goal.getLifecyclePhase())) {
            packaged.get(project).complete(null);
        } else if ("verify".equals(goal.getLifecyclePhase())) {
            awaitDependencies(session, project, finished);
        }
        if (RunningGoal.runsTests(goal)) {
            testJvms.acquire(project, goal);
        }
        reporter.goalStarted(project, goal);
    }

    private void goalEnded(MavenProject project) {
        testJvms.release(project);
        reporter.goalEnded(project);
    }

    private static void awaitDependencies(
            MavenSession session,
            MavenProject project,
            Map<MavenProject, CompletableFuture<Void>> milestone) {
        session.getProjectDependencyGraph().getUpstreamProjects(project, true).stream()
                .filter(milestone::containsKey)
                .forEach(dependency -> milestone.get(dependency).join());
    }
}
