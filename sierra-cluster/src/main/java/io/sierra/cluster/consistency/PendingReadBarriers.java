package io.sierra.cluster.consistency;

import io.sierra.protocol.reply.Failure;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.List;
import java.util.concurrent.atomic.AtomicReferenceArray;
import java.util.function.Consumer;
import java.util.function.IntFunction;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * The read barriers that wait for partitions to become current. A barrier is queued only at the
 * first partition that it lacks, so its memory does not grow with its partitions, and a partition
 * without a quorum costs the others nothing. Thread-safe; callbacks run outside the lock.
 */
final class PendingReadBarriers {
    /** By partition id: the newest read index that readers on this node have reached. */
    private final AtomicReferenceArray<ReadIndex> reached;

    private final Partition[] partitions;
    private final RequestNumbers numbers;

    /** The partitions that some barrier lacks. */
    private final BitSet wanted = new BitSet();

    /** The partitions that need a request beyond those that have been arranged. */
    private final BitSet unrequested = new BitSet();

    private @Nullable Failure closedBy;
    private long passedCount;

    private static final class Partition {
        final List<Barrier> queue = new ArrayList<>();

        /** The newest ticket and the latest start among the barriers that have wanted it. */
        long ticket;

        long startNanos;

        /** Why a barrier last timed out here; null if the partition was confirmed since. */
        @Nullable Failure failure;

        /** Reads with this ticket or an older one have waited as long as the failed barrier. */
        long failedTicket;

        long failedNanos;
    }

    private static final class Barrier {
        final int[] partitionIds;
        final long ticket;
        final long startNanos;

        /** A ticket for the start, which may be long after the read's own ticket. */
        final long startTicket;

        final Consumer<@Nullable Failure> then;

        /** The position in {@link #partitionIds} before which all partitions are current. */
        int position;

        Barrier(
                int[] partitionIds,
                long ticket,
                long startNanos,
                long startTicket,
                Consumer<@Nullable Failure> then) {
            this.partitionIds = partitionIds;
            this.ticket = ticket;
            this.startNanos = startNanos;
            this.startTicket = startTicket;
            this.then = then;
        }

        int lackedId() {
            return partitionIds[position];
        }
    }

    PendingReadBarriers(int partitionCount, RequestNumbers numbers) {
        this.numbers = numbers;
        reached = new AtomicReferenceArray<>(partitionCount);
        partitions = new Partition[partitionCount];
        for (int id = 0; id < partitionCount; id++) {
            reached.set(id, ReadIndex.NONE);
            partitions[id] = new Partition();
        }
    }

    ReadIndex reached(int partitionId) {
        return reached.get(partitionId);
    }

    /** See {@link ReadBarriers#await}. */
    void add(int[] partitionIds, long ticket, long nowNanos, Consumer<@Nullable Failure> then) {
        Barrier barrier = new Barrier(partitionIds, ticket, nowNanos, numbers.last(), then);
        Failure failure;
        synchronized (this) {
            failure = closedBy != null ? closedBy : earlierFailureOf(barrier);
            if (failure == null && enqueue(barrier)) {
                for (int id : partitionIds) {
                    want(id, barrier);
                }
                return;
            }
        }
        then.accept(failure);
    }

    /** Keeps the timeouts of a pipeline's reads, which wait one after another, from adding up. */
    private @Nullable Failure earlierFailureOf(Barrier barrier) {
        for (int id : barrier.partitionIds) {
            Partition partition = partitions[id];
            if (partition.failure != null
                    && barrier.ticket <= partition.failedTicket
                    && !reached(id).covers(barrier.ticket)) {
                return partition.failure;
            }
        }
        return null;
    }

    /** Queues a barrier at the first partition that it lacks; returns false if it lacks none. */
    private boolean enqueue(Barrier barrier) {
        for (; barrier.position < barrier.partitionIds.length; barrier.position++) {
            int id = barrier.partitionIds[barrier.position];
            if (!reached(id).covers(barrier.ticket)) {
                partitions[id].queue.add(barrier);
                return true;
            }
        }
        return false;
    }

    private void want(int partitionId, Barrier barrier) {
        if (reached(partitionId).covers(barrier.ticket)) {
            return;
        }
        Partition partition = partitions[partitionId];
        if (!wanted.get(partitionId) || barrier.startNanos - partition.startNanos > 0) {
            partition.startNanos = barrier.startNanos;
        }
        if (!wanted.get(partitionId) || barrier.ticket > partition.ticket) {
            partition.ticket = barrier.ticket;
            wanted.set(partitionId);
            unrequested.set(partitionId);
        }
    }

    /** Returns the partitions that have become wanted for a newer ticket since the last call. */
    synchronized BitSet takeUnrequested() {
        BitSet taken = (BitSet) unrequested.clone();
        unrequested.clear();
        return taken;
    }

    /** Returns how many barriers have passed after waiting. */
    synchronized long passedCount() {
        return passedCount;
    }

    synchronized BitSet wanted() {
        return (BitSet) wanted.clone();
    }

    /** Completes the barriers that lacked only this read index. */
    void onReached(int partitionId, ReadIndex index) {
        List<Barrier> passed = new ArrayList<>();
        synchronized (this) {
            if (index.requestNumber() <= reached(partitionId).requestNumber()) {
                return;
            }
            reached.set(partitionId, index);
            Partition partition = partitions[partitionId];
            partition.failure = null;
            if (index.covers(partition.ticket)) {
                wanted.clear(partitionId);
            }
            List<Barrier> waiting = List.copyOf(partition.queue);
            partition.queue.clear();
            for (Barrier barrier : waiting) {
                if (!enqueue(barrier)) {
                    passed.add(barrier);
                    passedCount++;
                }
            }
        }
        passed.forEach(barrier -> barrier.then.accept(null));
    }

    /**
     * Fails the barriers that have timed out. While a partition keeps failing, its barriers wait
     * for only one response, so that they do not hold up the other reads of their connections.
     *
     * @param failures returns the failure for the id of the partition that a barrier lacks
     */
    void expire(long nowNanos, long timeoutNanos, IntFunction<Failure> failures) {
        List<Runnable> callbacks = new ArrayList<>();
        synchronized (this) {
            for (Barrier barrier : remove(each -> isOverdue(each, nowNanos, timeoutNanos))) {
                Partition partition = partitions[barrier.lackedId()];
                Failure failure = failures.apply(barrier.lackedId());
                partition.failure = failure;
                partition.failedTicket = Math.max(partition.failedTicket, barrier.startTicket);
                partition.failedNanos = nowNanos;
                callbacks.add(() -> barrier.then.accept(failure));
            }
            for (int id = wanted.nextSetBit(0); id >= 0; id = wanted.nextSetBit(id + 1)) {
                if (nowNanos - partitions[id].startNanos >= timeoutNanos) {
                    wanted.clear(id);
                }
            }
            var _ = numbers.next(); // reads that arrive from now on get a chance of their own
        }
        callbacks.forEach(Runnable::run);
    }

    private boolean isOverdue(Barrier barrier, long nowNanos, long timeoutNanos) {
        Partition partition = partitions[barrier.lackedId()];
        boolean isFailing =
                partition.failure != null && nowNanos - partition.failedNanos < timeoutNanos;
        long waitedNanos = nowNanos - barrier.startNanos;
        return waitedNanos >= timeoutNanos || (isFailing && waitedNanos >= RequestSlot.LOST_NANOS);
    }

    /** Fails all pending and future barriers. */
    void close(Failure failure) {
        List<Barrier> pending;
        synchronized (this) {
            closedBy = failure;
            pending = remove(_ -> true);
        }
        pending.forEach(barrier -> barrier.then.accept(failure));
    }

    private List<Barrier> remove(Predicate<Barrier> condition) {
        List<Barrier> removed = new ArrayList<>();
        for (int id = wanted.nextSetBit(0); id >= 0; id = wanted.nextSetBit(id + 1)) {
            List<Barrier> queue = partitions[id].queue;
            queue.stream().filter(condition).forEach(removed::add);
            queue.removeIf(condition);
        }
        return removed;
    }
}
