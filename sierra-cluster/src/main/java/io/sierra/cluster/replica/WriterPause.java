package io.sierra.cluster.replica;

import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;

/**
 * Pause of the threads that own this node's buckets, so that nothing is confirmed here. Each first
 * notes the ends of the partitions that this node leads. After the pause they find out whether it
 * did lead them, which a node that hears nothing cannot know.
 */
public final class WriterPause {
    private final long deadlineNanos;
    private final Consumer<List<Led>> onPaused;
    private final Runnable onSure;
    private final CountDownLatch end = new CountDownLatch(1);
    private final List<Led> led = new ArrayList<>();
    private int moving;
    private int unsure;
    private boolean isOver;

    /**
     * A partition that this node leads.
     *
     * @param end exclusive, of the sequences that are confirmed
     */
    public record Led(int partitionId, long end) {}

    /**
     * Creates a pause that ends by itself.
     *
     * @param deadlineNanos latest end of it, by {@link System#nanoTime}
     * @param onPaused receives the partitions that this node leads, once all of its threads pause
     * @param onSure called when it is certain that this node led all of them
     */
    public WriterPause(long deadlineNanos, Consumer<List<Led>> onPaused, Runnable onSure) {
        this.deadlineNanos = deadlineNanos;
        this.onPaused = onPaused;
        this.onSure = onSure;
    }

    /** Ends the pause. Any thread. */
    public void end() {
        end.countDown();
    }

    /** Sets the number of threads that have to pause, before any of them is handed the pause. */
    void begin(int threads) {
        moving = threads;
        unsure = threads;
    }

    /**
     * Pauses the calling thread until the end.
     *
     * @param mine partitions of this thread that the node leads
     */
    void stand(List<Led> mine) {
        synchronized (this) {
            led.addAll(mine);
            unsure += mine.size();
            isOver |= System.nanoTime() - deadlineNanos >= 0;
            if (--moving == 0 && !isOver) {
                onPaused.accept(List.copyOf(led));
            }
        }
        try {
            var _ = end.await(deadlineNanos - System.nanoTime(), TimeUnit.NANOSECONDS);
        } catch (InterruptedException _) {
            Thread.currentThread().interrupt();
        }
    }

    /** Counts a partition that this node did lead, or a thread that has asked for all its own. */
    synchronized void onSure() {
        if (--unsure == 0) {
            onSure.run();
        }
    }
}
