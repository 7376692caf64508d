package io.sierra.storage.concurrent;

import static java.lang.foreign.ValueLayout.JAVA_INT;

import java.lang.foreign.FunctionDescriptor;
import java.lang.foreign.Linker;
import java.lang.invoke.MethodHandle;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Lowers a thread's priority on Linux, where Java's thread priorities have no effect. */
public final class ThreadPriorityLowerer {
    private static final Logger LOG = LoggerFactory.getLogger(ThreadPriorityLowerer.class);

    /**
     * Nice value that gives a third of the normal CPU share under load. A thread cannot raise its
     * priority again, and index merges must keep up with appends, so the share must not be lower.
     */
    private static final int NICENESS = 5;

    private ThreadPriorityLowerer() {}

    /** Renices the calling thread, unless native access is disabled and would log a warning. */
    @SuppressWarnings("restricted")
    public static void lowerCurrentThread() {
        if (!System.getProperty("os.name", "").equals("Linux")
                || !ThreadPriorityLowerer.class.getModule().isNativeAccessEnabled()) {
            return;
        }
        try {
            Linker linker = Linker.nativeLinker();
            MethodHandle nice =
                    linker.downcallHandle(
                            linker.defaultLookup().findOrThrow("nice"),
                            FunctionDescriptor.of(JAVA_INT, JAVA_INT));
            var _ = (int) nice.invokeExact(NICENESS);
        } catch (Throwable e) {
            LOG.debug(
                    "cannot lower the priority of thread {}", Thread.currentThread().getName(), e);
        }
    }
}
