package io.sierra.year;

import com.sun.management.ThreadMXBean;
import com.sun.management.UnixOperatingSystemMXBean;
import io.sierra.storage.io.Device;
import java.io.IOException;
import java.lang.management.ManagementFactory;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Proxy;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.FutureTask;
import java.util.concurrent.atomic.AtomicLong;

/**
 * Measures the work of all threads except the calling thread, which plays the clients. Needs Linux.
 * Bytes that are read through a mapping show only as CPU time.
 */
final class Meter {
    /** Exceeds the pauses of a merge that lookups wait for. */
    private static final Duration QUIET_TIME = Duration.ofMillis(40);

    private static final int PAGE_BYTES = 4096;

    private final ThreadMXBean threads = ManagementFactory.getPlatformMXBean(ThreadMXBean.class);
    private final CpuClock cpu = new CpuClock();
    private final AtomicLong openedFiles = new AtomicLong();
    private final Figures emptyProcess = process();

    interface Work {
        void run() throws Exception;
    }

    /** Call before the nodes start. */
    Meter() throws IOException {}

    /** Runs work of the product on another thread, so that it is measured. */
    static void onOtherThread(Work work) throws Exception {
        FutureTask<Boolean> task =
                new FutureTask<>(() -> {
                    work.run();
                    return true;
                });
        Thread.ofPlatform().daemon().name("year-work").start(task).join();
        var _ = task.get();
    }

    /** Returns a view of a node's disk that counts the opened files. */
    Device counting(Device device) {
        return (Device)
                Proxy.newProxyInstance(
                        Device.class.getClassLoader(),
                        new Class<?>[] {Device.class},
                        (_, method, arguments) -> {
                            if (method.getName().startsWith("open")) {
                                openedFiles.incrementAndGet();
                            }
                            try {
                                return method.invoke(device, arguments);
                            } catch (InvocationTargetException e) {
                                throw e.getCause();
                            }
                        });
    }

    Figures costOf(Work work) throws Exception {
        Figures before = totals();
        work.run();
        return totals().minus(before);
    }

    /** Also measures the background work that follows, such as merges of indexes. */
    Figures settledCostOf(Work work) throws Exception {
        return costOf(() -> {
            work.run();
            awaitQuietDisks();
        });
    }

    private void awaitQuietDisks() throws IOException, InterruptedException {
        long before = -1;
        for (long now = diskActivity(); now != before; now = diskActivity()) {
            before = now;
            Thread.sleep(QUIET_TIME);
        }
    }

    /** Ignores the few bytes with which threads wake each other. */
    private long diskActivity() throws IOException {
        return openedFiles.get() + totals().get(Metric.WRITTEN_BYTES) / PAGE_BYTES;
    }

    /** Repeats the work, and returns the lowest value of each metric. */
    Figures lowestCostOf(int repetitions, Work work) throws Exception {
        Figures lowest = costOf(work);
        for (int i = 1; i < repetitions; i++) {
            lowest = lowest.min(costOf(work));
        }
        return lowest;
    }

    /** Returns the live heap and the file descriptors that the scenario has added. */
    Figures footprint() {
        return process().minus(emptyProcess);
    }

    private static Figures process() {
        long heapBytes = Long.MAX_VALUE;
        for (int i = 0; i < 4; i++) { // only every fourth serial collection compacts completely
            System.gc();
            heapBytes =
                    Math.min(
                            heapBytes,
                            ManagementFactory.getMemoryPoolMXBeans().stream()
                                    .filter(pool -> pool.getCollectionUsage() != null)
                                    .mapToLong(pool -> pool.getCollectionUsage().getUsed())
                                    .sum());
        }
        long descriptors =
                ManagementFactory.getPlatformMXBean(UnixOperatingSystemMXBean.class)
                        .getOpenFileDescriptorCount();
        return new Figures(Map.of(Metric.HEAP_BYTES, heapBytes, Metric.DESCRIPTORS, descriptors));
    }

    private Figures totals() throws IOException {
        List<String> all = Files.readAllLines(Path.of("/proc/self/io"));
        List<String> own = Files.readAllLines(Path.of("/proc/thread-self/io"));
        return new Figures(
                Map.of(
                        Metric.CPU_TIME,
                        cpu.nanos() - threads.getCurrentThreadCpuTime(),
                        Metric.ALLOCATED_BYTES,
                        threads.getTotalThreadAllocatedBytes()
                                - threads.getCurrentThreadAllocatedBytes(),
                        Metric.READ_BYTES,
                        field(all, "rchar: ") - field(own, "rchar: "),
                        Metric.WRITTEN_BYTES,
                        field(all, "wchar: ") - field(own, "wchar: "),
                        Metric.OPENED_FILES,
                        openedFiles.get()));
    }

    private static long field(List<String> lines, String name) {
        String line =
                lines.stream().filter(each -> each.startsWith(name)).findFirst().orElseThrow();
        return Long.parseLong(line.substring(name.length()));
    }
}
