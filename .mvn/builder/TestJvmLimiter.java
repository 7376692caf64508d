package io.sierra.build;

import com.sun.management.OperatingSystemMXBean;
import java.lang.management.ManagementFactory;
import java.util.HashMap;
import java.util.Map;
import org.apache.maven.plugin.MojoExecution;
import org.apache.maven.project.MavenProject;
import org.codehaus.plexus.util.xml.Xpp3Dom;

/** Limits how many test JVMs run at once, across all modules. */
final class TestJvmLimiter {
    /** More than one, because many tests wait for timers, disks or other processes. */
    private static final double JVMS_PER_PROCESSOR = 2.5;

    /** Covers a test JVM and the servers that it starts. Maven needs the same amount. */
    private static final long BYTES_PER_JVM = 1280L << 20;

    private final Map<MavenProject, Integer> running = new HashMap<>();
    private final int limit;

    /** Takes the value of {@code -Dtests.jvms}, or null to derive the limit from the machine. */
    TestJvmLimiter(String setting) {
        if (setting != null && !setting.matches("[1-9][0-9]{0,2}")) {
            throw new IllegalArgumentException(
                    "tests.jvms must be a number from 1 to 999, but is '" + setting + "'");
        }
        limit = setting == null ? machineLimit() : Integer.parseInt(setting);
    }

    int limit() {
        return limit;
    }

    /** Caps the forks of a Surefire execution at the limit, and waits until they can all start. */
    synchronized void acquire(MavenProject module, MojoExecution surefire)
            throws InterruptedException {
        Xpp3Dom forkCount = surefire.getConfiguration().getChild("forkCount");
        int forks = Math.min(limit, Integer.parseInt(forkCount.getValue()));
        forkCount.setValue(Integer.toString(forks));
        while (running.values().stream().reduce(forks, Integer::sum) > limit) {
            wait();
        }
        running.put(module, forks);
    }

    /** Frees the module's share of the limit, if the module has one. */
    synchronized void release(MavenProject module) {
        running.remove(module);
        notifyAll();
    }

    /** The JVM's figures respect the CPU affinity and the limits of a container. */
    private static int machineLimit() {
        OperatingSystemMXBean system =
                ManagementFactory.getPlatformMXBean(OperatingSystemMXBean.class);
        long byProcessors = (long) (system.getAvailableProcessors() * JVMS_PER_PROCESSOR);
        long byMemory = system.getTotalPhysicalMemorySize() / BYTES_PER_JVM - 1;
        return (int) Math.max(1, Math.min(byProcessors, byMemory));
    }
}
