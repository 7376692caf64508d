package io.sierra.year;

import static java.lang.foreign.ValueLayout.ADDRESS;
import static java.lang.foreign.ValueLayout.JAVA_INT;
import static java.lang.foreign.ValueLayout.JAVA_LONG;

import java.io.IOException;
import java.lang.foreign.Arena;
import java.lang.foreign.FunctionDescriptor;
import java.lang.foreign.Linker;
import java.lang.foreign.MemorySegment;
import java.lang.invoke.MethodHandle;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;

/**
 * The CPU time of this process on Linux, without the JIT compilers and the serial collector, whose
 * work belongs to no single operation. The JDK's own figure advances only every 10 ms.
 */
final class CpuClock {
    private static final int CLOCK_PROCESS_CPUTIME_ID = 2;

    private final MethodHandle clockGettime;
    private final List<Path> jvmThreads = new ArrayList<>();

    @SuppressWarnings("restricted")
    CpuClock() throws IOException {
        Linker linker = Linker.nativeLinker();
        clockGettime =
                linker.downcallHandle(
                        linker.defaultLookup().findOrThrow("clock_gettime"),
                        FunctionDescriptor.ofVoid(JAVA_INT, ADDRESS));
        try (DirectoryStream<Path> threads = Files.newDirectoryStream(Path.of("/proc/self/task"))) {
            for (Path thread : threads) {
                if (read(thread.resolve("comm")).matches("C[12] Compiler.*|VM Thread")) {
                    jvmThreads.add(thread);
                }
            }
        }
    }

    long nanos() {
        long nanos = processNanos();
        for (Path thread : jvmThreads) {
            String statistics = read(thread.resolve("schedstat"));
            if (!statistics.isEmpty()) {
                nanos -= Long.parseLong(statistics.substring(0, statistics.indexOf(' ')));
            }
        }
        return nanos;
    }

    private long processNanos() {
        try (Arena arena = Arena.ofConfined()) {
            MemorySegment time = arena.allocate(JAVA_LONG, 2);
            clockGettime.invokeExact(CLOCK_PROCESS_CPUTIME_ID, time);
            return TimeUnit.SECONDS.toNanos(time.getAtIndex(JAVA_LONG, 0))
                    + time.getAtIndex(JAVA_LONG, 1);
        } catch (Throwable e) {
            throw new IllegalStateException("cannot read the CPU time", e);
        }
    }

    /** Returns an empty text if the thread has ended. */
    private static String read(Path threadFile) {
        try {
            return Files.readString(threadFile).strip();
        } catch (IOException _) {
            return "";
        }
    }
}
