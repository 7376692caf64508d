package io.sierra.storage.io;

import static java.lang.foreign.ValueLayout.JAVA_INT;
import static java.lang.foreign.ValueLayout.JAVA_LONG;

import java.lang.foreign.FunctionDescriptor;
import java.lang.foreign.Linker;
import java.lang.foreign.MemorySegment;
import java.lang.invoke.MethodHandle;
import org.jspecify.annotations.Nullable;
import org.slf4j.LoggerFactory;

/** A Linux function for which the JDK has no equivalent. A thread in a call allows safepoints. */
record SystemCall(MemorySegment function) {
    /**
     * All functions share one signature, because linking another slows down startup. The arguments
     * are passed in registers, so a function ignores those that it does not declare.
     */
    private static final @Nullable MethodHandle INVOKER = link();

    /** False on other operating systems, and if the JVM does not allow native access. */
    static final boolean IS_AVAILABLE = INVOKER != null;

    static final SystemCall GETPAGESIZE = named("getpagesize");
    static final SystemCall MADVISE = named("madvise");
    static final SystemCall MINCORE = named("mincore");
    static final SystemCall OPEN = named("open");
    static final SystemCall FALLOCATE = named("fallocate");
    static final SystemCall CLOSE = named("close");
    static final SystemCall STATVFS = named("statvfs");

    @SuppressWarnings("restricted")
    private static @Nullable MethodHandle link() {
        if (!System.getProperty("os.name", "").equals("Linux")
                || !SystemCall.class.getModule().isNativeAccessEnabled()) {
            return null;
        }
        try {
            return Linker.nativeLinker()
                    .downcallHandle(
                            FunctionDescriptor.of(
                                    JAVA_INT, JAVA_LONG, JAVA_LONG, JAVA_LONG, JAVA_LONG));
        } catch (RuntimeException | LinkageError e) {
            LoggerFactory.getLogger(SystemCall.class).debug("native calls are unavailable", e);
            return null;
        }
    }

    private static SystemCall named(String name) {
        return new SystemCall(
                IS_AVAILABLE
                        ? Linker.nativeLinker().defaultLookup().findOrThrow(name)
                        : MemorySegment.NULL);
    }

    /** Returns the function's result, or -1 if native calls are unavailable. */
    int call(long first, long second, long third, long fourth) {
        try {
            return INVOKER == null
                    ? -1
                    : (int) INVOKER.invokeExact(function, first, second, third, fourth);
        } catch (RuntimeException | Error e) {
            throw e;
        } catch (Throwable e) {
            throw new IllegalStateException("a native call threw a checked exception", e);
        }
    }
}
