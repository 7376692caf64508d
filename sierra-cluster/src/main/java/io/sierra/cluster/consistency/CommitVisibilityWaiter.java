package io.sierra.cluster.consistency;

import io.sierra.cluster.routing.CommitVisibility;
import io.sierra.protocol.id.Partitioning;
import io.sierra.storage.read.EventReader;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Delays callbacks until readers on this node can see a partition's events up to a given sequence.
 * When this node has forwarded an append to the leader, this holds back the reply until the client
 * can read its own events here.
 */
public final class CommitVisibilityWaiter implements CommitVisibility {
    /** How long a read waits for the local replica before it uses another replica. */
    private static final long READ_WAIT_NANOS = TimeUnit.MILLISECONDS.toNanos(50);

    private final Partitioning partitioning;
    private final EventReader reader;
    private final EndListener onReportedEnd;
    private final long timeoutNanos;
    private final LongSupplier nanoClock;

    /** By bucket id and partition id. A partition without waiters has no queue. */
    private final List<Map<Integer, Queue<Waiter>>> waiters = new ArrayList<>();

    private record Waiter(long endSequence, long deadlineNanos, Runnable then, AtomicBoolean done) {
        void run() {
            if (done.compareAndSet(false, true)) {
                then.run();
            }
        }
    }

    /** Listener for committed ends that other nodes report. */
    @FunctionalInterface
    public interface EndListener {
        /** Receives a committed end; {@code isLate} means that the local replica timed out. */
        void onCommittedEnd(int partitionId, long end, boolean isLate);
    }

    /** Creates a waiter that gives a lagging local replica up to {@code timeout} to catch up. */
    public CommitVisibilityWaiter(
            Partitioning partitioning,
            EventReader reader,
            EndListener onReportedEnd,
            Duration timeout,
            LongSupplier nanoClock) {
        this.onReportedEnd = onReportedEnd;
        this.partitioning = partitioning;
        this.reader = reader;
        this.timeoutNanos = timeout.toNanos();
        this.nanoClock = nanoClock;
        for (int id = 0; id < partitioning.bucketCount(); id++) {
            waiters.add(new ConcurrentHashMap<>());
        }
    }

    @Override
    public long committedEnd(int partitionId) {
        return reader.watermark(partitionId);
    }

    @Override
    public void whenVisible(int partitionId, long endSequence, Runnable then) {
        await(partitionId, endSequence, timeoutNanos, then);
    }

    /**
     * Like {@link #whenVisible}, but gives a lagging local replica only a moment. Readers then use
     * other replicas, so they see up to the end in either case.
     */
    void whenReadable(int partitionId, long endSequence, Runnable then) {
        await(partitionId, endSequence, READ_WAIT_NANOS, then);
    }

    private void await(int partitionId, long endSequence, long waitNanos, Runnable then) {
        onReportedEnd.onCommittedEnd(partitionId, endSequence, /* isLate= */ false);
        if (committedEnd(partitionId) >= endSequence) {
            then.run();
            return;
        }
        Waiter waiter =
                new Waiter(
                        endSequence, nanoClock.getAsLong() + waitNanos, then, new AtomicBoolean());
        bucketWaitersOf(partitionId).compute(partitionId, (_, queue) -> withWaiter(queue, waiter));
        // Recheck, as the events may have arrived meanwhile. The waiter is dequeued later.
        if (committedEnd(partitionId) >= endSequence) {
            waiter.run();
        }
    }

    private static Queue<Waiter> withWaiter(@Nullable Queue<Waiter> existing, Waiter waiter) {
        Queue<Waiter> queue = existing == null ? new ConcurrentLinkedQueue<>() : existing;
        queue.add(waiter);
        return queue;
    }

    private Map<Integer, Queue<Waiter>> bucketWaitersOf(int partitionId) {
        return waiters.get(partitioning.bucketOf(partitionId));
    }

    /** Releases the waiters whose events have become visible in a bucket. */
    public void onBatchCommitted(int bucketId) {
        waiters.get(bucketId).keySet().forEach(this::onEndAdvanced);
    }

    /** Releases the waiters whose events have become visible in a partition. */
    public void onEndAdvanced(int partitionId) {
        Queue<Waiter> waiting = bucketWaitersOf(partitionId).get(partitionId);
        if (waiting != null) {
            release(partitionId, waiting, nanoClock.getAsLong());
        }
    }

    /** Releases the waiters that have timed out. */
    public void onTick(long nowNanos) {
        for (Map<Integer, Queue<Waiter>> bucket : waiters) {
            bucket.forEach((partitionId, waiting) -> release(partitionId, waiting, nowNanos));
        }
    }

    private void release(int partitionId, Queue<Waiter> waiting, long nowNanos) {
        long end = committedEnd(partitionId);
        for (Iterator<Waiter> all = waiting.iterator(); all.hasNext(); ) {
            Waiter waiter = all.next();
            boolean isLate = waiter.endSequence > end;
            if (isLate && nowNanos - waiter.deadlineNanos < 0) {
                continue;
            }
            all.remove();
            if (isLate && !waiter.done.get()) {
                onReportedEnd.onCommittedEnd(partitionId, waiter.endSequence, /* isLate= */ true);
            }
            waiter.run();
        }
        // Atomic with the addition of a waiter, which therefore never lands in a removed queue.
        bucketWaitersOf(partitionId)
                .computeIfPresent(partitionId, (_, queue) -> queue.isEmpty() ? null : queue);
    }
}
