package io.sierra.cluster.writers;

import io.sierra.cluster.routing.Visibility;
import io.sierra.protocol.id.Partitioning;
import io.sierra.storage.read.EventReader;
import java.time.Duration;
import java.util.Iterator;
import java.util.Map;
import java.util.Queue;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.LongSupplier;

/**
 * Tracks how far readers of this node see, and requests that wait for more: an append that another
 * node has judged is answered when its client can read the events here, too.
 */
final class VisibilityWaiter implements Visibility {
    private final Partitioning partitioning;
    private final EventReader reader;
    private final EndListener onToldEnd;
    private final long patienceNanos;
    private final LongSupplier nanoClock;

    /** Waiting requests by partition id. */
    private final Map<Integer, Queue<Waiter>> waiters = new ConcurrentHashMap<>();

    private record Waiter(long endSequence, long deadlineNanos, Runnable then, AtomicBoolean done) {
        void run() {
            if (done.compareAndSet(false, true)) {
                then.run();
            }
        }
    }

    /** Receives ends that other nodes report. */
    @FunctionalInterface
    interface EndListener {
        /**
         * Takes the exclusive end up to which a partition is confirmed.
         *
         * @param isLate whether the copy of this node has been waited for in vain: its readers have
         *     to ask others
         */
        void onEnd(int partitionId, long end, boolean isLate);
    }

    /**
     * Begins without waiting requests.
     *
     * @param onToldEnd may let readers see that far at once
     * @param patience longest wait: a node that was down or paused has to catch up
     * @param nanoClock as {@link System#nanoTime}
     */
    VisibilityWaiter(
            Partitioning partitioning,
            EventReader reader,
            EndListener onToldEnd,
            Duration patience,
            LongSupplier nanoClock) {
        this.onToldEnd = onToldEnd;
        this.partitioning = partitioning;
        this.reader = reader;
        this.patienceNanos = patience.toNanos();
        this.nanoClock = nanoClock;
    }

    @Override
    public long confirmedEnd(int partitionId) {
        return reader.watermark(partitionId);
    }

    @Override
    public void whenVisible(int partitionId, long endSequence, Runnable then) {
        onToldEnd.onEnd(partitionId, endSequence, /* isLate= */ false);
        if (confirmedEnd(partitionId) >= endSequence) {
            then.run();
            return;
        }
        Waiter waiter =
                new Waiter(
                        endSequence,
                        nanoClock.getAsLong() + patienceNanos,
                        then,
                        new AtomicBoolean());
        waiters.computeIfAbsent(partitionId, _ -> new ConcurrentLinkedQueue<>()).add(waiter);
        // The events may have come in between. The next release takes the waiter out of the queue.
        if (confirmedEnd(partitionId) >= endSequence) {
            waiter.run();
        }
    }

    /** Releases requests that have waited for new events of a bucket. */
    void onBatch(int bucketId) {
        if (!waiters.isEmpty()) {
            long now = nanoClock.getAsLong();
            for (int partitionId : waiters.keySet()) {
                if (partitioning.bucketOf(partitionId) == bucketId) {
                    release(partitionId, now);
                }
            }
        }
    }

    /** Releases requests that have waited too long. */
    void onTick(long nowNanos) {
        waiters.keySet().forEach(partitionId -> release(partitionId, nowNanos));
    }

    private void release(int partitionId, long nowNanos) {
        Queue<Waiter> waiting = waiters.get(partitionId);
        if (waiting == null || waiting.isEmpty()) {
            return;
        }
        long end = confirmedEnd(partitionId);
        for (Iterator<Waiter> all = waiting.iterator(); all.hasNext(); ) {
            Waiter waiter = all.next();
            boolean isLate = waiter.endSequence > end;
            if (isLate && nowNanos - waiter.deadlineNanos < 0) {
                continue;
            }
            all.remove();
            if (isLate && !waiter.done.get()) {
                onToldEnd.onEnd(partitionId, waiter.endSequence, /* isLate= */ true);
            }
            waiter.run();
        }
    }
}
