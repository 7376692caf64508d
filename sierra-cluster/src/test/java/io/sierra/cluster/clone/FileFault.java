package io.sierra.cluster.clone;

import io.sierra.storage.io.DiskFaultInjector;
import io.sierra.storage.io.MemoryDevice;
import io.sierra.testing.TestScale;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.SplittableRandom;
import java.util.function.Consumer;
import java.util.function.UnaryOperator;
import java.util.stream.IntStream;

/** A failure at one file operation, and the disk that the next process finds. */
record FileFault(
        String name, Consumer<DiskFaultInjector> arm, UnaryOperator<MemoryDevice> aftermath) {
    private static final int ERROR_STRIDE = 11;
    private static final int CRASH_STRIDE = 5;

    /**
     * Runs the work once, and returns an I/O error, a kill and two power losses for its operations.
     * Outside an exhaustive run, returns a sample that has an error for each kind of operation.
     */
    static List<FileFault> allOf(DiskFaultInjector disk, DiskFaultInjector.Action work)
            throws IOException {
        DiskFaultInjector.Operation[] kinds = DiskFaultInjector.Operation.values();
        long[] before = Arrays.stream(kinds).mapToLong(disk::count).toArray();
        long start = disk.count();
        work.run();

        List<FileFault> faults = new ArrayList<>();
        for (int i = 0; i < kinds.length; i++) {
            int count = Math.toIntExact(disk.count(kinds[i]) - before[i]);
            int[] calls = IntStream.rangeClosed(1, count).toArray();
            for (int nth : TestScale.sample(calls, ERROR_STRIDE)) {
                faults.add(error(kinds[i], nth));
            }
        }
        int[] points = IntStream.of(disk.crashPoints()).filter(point -> point >= start).toArray();
        for (int point : TestScale.sample(points, CRASH_STRIDE)) {
            faults.addAll(crashesAfter(point - start));
        }
        return faults;
    }

    private static FileFault error(DiskFaultInjector.Operation kind, long nth) {
        return new FileFault(
                "error at %s %d".formatted(kind, nth),
                disk -> disk.failOnce(kind, nth),
                UnaryOperator.identity());
    }

    private static List<FileFault> crashesAfter(long operations) {
        Consumer<DiskFaultInjector> crash = disk -> disk.crashAfter(operations);
        return List.of(
                new FileFault("kill after " + operations, crash, UnaryOperator.identity()),
                new FileFault(
                        "power loss after " + operations,
                        crash,
                        MemoryDevice::crashLosingAllUnsynced),
                new FileFault(
                        "torn power loss after " + operations,
                        crash,
                        disk -> disk.crash(new SplittableRandom(operations))));
    }
}
