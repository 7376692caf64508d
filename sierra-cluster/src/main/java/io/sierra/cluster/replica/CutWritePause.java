package io.sierra.cluster.replica;

import io.sierra.storage.concurrent.PerThreadBatch;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;

/**
 * A pause of all writer threads of a node, during which nothing commits, so that a backup gets a
 * consistent snapshot. Each thread first records the committed end positions of the partitions that
 * it leads. Afterwards it verifies those leaderships with a quorum, because an isolated node cannot
 * know that it was deposed.
 */
public final class CutWritePause {
    private final long deadlineNanos;
    private final Consumer<List<Led>> onPaused;
    private final Runnable onVerified;
    private final CountDownLatch end = new CountDownLatch(1);
    private final List<Led> led = new ArrayList<>();
    private int runningThreads;
    private int unverified;
    private boolean isOver;

    /** A partition that this node leads, with the exclusive end of its committed sequences. */
    public record Led(int partitionId, long end) {}

    /**
     * Creates a pause that ends at the deadline at the latest.
     *
     * @param deadlineNanos on the clock of {@link System#nanoTime}
     * @param onPaused receives the partitions that this node leads, once all threads have paused
     * @param onVerified called once the leadership of all those partitions is verified
     */
    public CutWritePause(long deadlineNanos, Consumer<List<Led>> onPaused, Runnable onVerified) {
        this.deadlineNanos = deadlineNanos;
        this.onPaused = onPaused;
        this.onVerified = onVerified;
    }

    /** Resumes the paused threads. Thread-safe. */
    public void resumeWrites() {
        end.countDown();
    }

    /** Sets the number of threads to pause. Call before passing the pause to any thread. */
    void begin(int threads) {
        runningThreads = threads;
        unverified = threads;
    }

    /** Reports the partitions that the calling thread leads, and blocks until the pause ends. */
    void block(List<Led> ledByThread) {
        synchronized (this) {
            led.addAll(ledByThread);
            unverified += ledByThread.size();
            isOver |= System.nanoTime() - deadlineNanos >= 0;
            if (--runningThreads == 0 && !isOver) {
                onPaused.accept(List.copyOf(led));
            }
        }
        PerThreadBatch.flush(); // the pause ends only after the coordinator has received the report
        try {
            var _ = end.await(deadlineNanos - System.nanoTime(), TimeUnit.NANOSECONDS);
        } catch (InterruptedException _) {
            Thread.currentThread().interrupt();
        }
    }

    /** Counts one verified leadership, or one thread that has requested all its verifications. */
    synchronized void onVerified() {
        if (--unverified == 0) {
            onVerified.run();
        }
    }
}
