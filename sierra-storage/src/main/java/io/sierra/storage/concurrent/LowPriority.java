package io.sierra.storage.concurrent;

import static java.lang.foreign.ValueLayout.JAVA_INT;

import java.lang.foreign.FunctionDescriptor;
import java.lang.foreign.Linker;
import java.lang.invoke.MethodHandle;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Lets a thread give way to others on Linux, where the priorities of Java do nothing. */
public final class LowPriority {
    private static final Logger LOG = LoggerFactory.getLogger(LowPriority.class);

    /**
     * A third of the usual share of a busy processor. Not less: a thread cannot take it back, and
     * merges have to keep up with appends.
     */
    private static final int NICENESS = 5;

    private LowPriority() {}

    /** Does nothing in a program that has not allowed native access: Java would warn of it. */
    @SuppressWarnings("restricted")
    public static void takeForThisThread() {
        if (!System.getProperty("os.name", "").equals("Linux")
                || !LowPriority.class.getModule().isNativeAccessEnabled()) {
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
            LOG.debug("{} keeps its priority", Thread.currentThread().getName(), e);
        }
    }
}
