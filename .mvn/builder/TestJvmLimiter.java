package io.sierra.build;

import com.sun.management.OperatingSystemMXBean;
import java.lang.management.ManagementFactory;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Semaphore;
import org.apache.maven.execution.MavenSession;
import org.apache.maven.plugin.MojoExecution;
import org.apache.maven.project.MavenProject;
import org.codehaus.plexus.util.xml.Xpp3Dom;

/** Limits how many test JVMs run at once, across all modules. */
final class TestJvmLimiter {
    /** Covers a test JVM and the servers that it starts. Maven needs the same amount. */
    private static final long BYTES_PER_JVM = 1280L << 20;

    private final Map<MavenProject, Integer> running = new ConcurrentHashMap<>();
    private final int limit;
    private final Semaphore available;

    TestJvmLimiter(MavenSession session) {
        String setting = session.getUserProperties().getProperty("tests.jvms");
        if (setting != null && !setting.matches("[1-9][0-9]{0,2}")) {
            throw new IllegalArgumentException(
                    "tests.jvms must be a number from 1 to 999, but is '" + setting + "'");
        }
        limit =
                setting == null
                        ? machineLimit(session.getTopLevelProject())
                        : Integer.parseInt(setting);
        // Fair, so that modules with few forks do not delay the modules that take longest.
        available = new Semaphore(limit, true);
    }

    int limit() {
        return limit;
    }

    /** Caps the forks of a Surefire execution at the limit, and waits until they can all start. */
    void acquire(MavenProject module, MojoExecution surefire) throws InterruptedException {
        Xpp3Dom forkCount = surefire.getConfiguration().getChild("forkCount");
        int forks = Math.min(limit, Integer.parseInt(forkCount.getValue()));
        forkCount.setValue(Integer.toString(forks));
        available.acquire(forks);
        running.put(module, forks);
    }

    /** Frees the module's share of the limit, if the module has one. */
    void release(MavenProject module) {
        available.release(running.getOrDefault(module, 0));
        running.remove(module);
    }

    /** The JVM's figures respect the CPU affinity and the limits of a container. */
    private static int machineLimit(MavenProject project) {
        double perProcessor =
                Double.parseDouble(
                        project.getProperties().getProperty("tests.jvmsPerProcessor", "1"));
        long byProcessors = (long) (Runtime.getRuntime().availableProcessors() * perProcessor);
        long byMemory = memoryBytes() / BYTES_PER_JVM - 1;
        return (int) Math.max(1, Math.min(byProcessors, byMemory));
    }

    static long memoryBytes() {
        return ManagementFactory.getPlatformMXBean(OperatingSystemMXBean.class)
                .getTotalPhysicalMemorySize();
    }
}
