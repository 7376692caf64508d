package io.sierra.storage.testing;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.LongSummaryStatistics;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.stream.LongStream;

/** Runs a simulation with many seeds on several threads. */
public final class SimulationRun {
    private final Simulation simulation;
    private final AtomicLong next;
    private final long end;
    private final AtomicLong done = new AtomicLong();
    private final ConcurrentLinkedQueue<FailedSeed> failures = new ConcurrentLinkedQueue<>();

    public record FailedSeed(long seed, Throwable problem) {}

    /** Prepares to run the seeds from {@code first} (inclusive) to {@code end} (exclusive). */
    public SimulationRun(Simulation simulation, long first, long end) {
        this.simulation = simulation;
        this.next = new AtomicLong(first);
        this.end = end;
    }

    /**
     * Runs consecutive seeds on all processors, and fails with the commands that replay failed
     * seeds.
     *
     * @param option the option of {@code dev/simulate} that selects the simulation
     */
    public static void assertPasses(String option, Simulation simulation, LongStream seeds) {
        LongSummaryStatistics range = seeds.summaryStatistics();
        SimulationRun run = new SimulationRun(simulation, range.getMin(), range.getMax() + 1);

        run.run(Runtime.getRuntime().availableProcessors(), () -> false, _ -> {});

        assertThat(run.failures())
                .withFailMessage(() -> SimulationLauncher.describe(option, run.failures()))
                .isEmpty();
    }

    /**
     * Runs all seeds, or stops early once {@code enough} is true before a seed.
     *
     * @param onFailure called immediately, from any of the threads
     */
    public void run(int threads, BooleanSupplier enough, Consumer<FailedSeed> onFailure) {
        List<Thread> workers = new ArrayList<>();
        for (int i = 0; i < threads; i++) {
            workers.add(
                    Thread.ofPlatform()
                            .name("simulation-" + i)
                            .start(() -> work(enough, onFailure)));
        }
        for (Thread worker : workers) {
            try {
                worker.join();
            } catch (InterruptedException e) {
                throw new IllegalStateException("interrupted while seeds are run", e);
            }
        }
    }

    private void work(BooleanSupplier enough, Consumer<FailedSeed> onFailure) {
        while (!enough.getAsBoolean()) {
            long seed = next.getAndIncrement();
            if (seed >= end) {
                return;
            }
            try {
                simulation.run(seed, SimulationTrace.off());
            } catch (Exception | Error e) {
                FailedSeed failed = new FailedSeed(seed, e);
                failures.add(failed);
                onFailure.accept(failed);
            }
            done.incrementAndGet();
        }
    }

    /** Returns the number of completed seeds, including failed seeds. */
    long done() {
        return done.get();
    }

    public List<FailedSeed> failures() {
        return failures.stream().sorted(Comparator.comparingLong(FailedSeed::seed)).toList();
    }
}
