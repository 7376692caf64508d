package io.sierra.server.connection;

import java.util.ArrayDeque;
import java.util.List;
import java.util.concurrent.locks.Condition;
import java.util.concurrent.locks.ReentrantLock;

/** A bounded, thread-safe queue from which reader threads take reads in batches. */
final class ReadRequestQueue<T> {
    private final int capacity;
    private final int threads;
    private final ArrayDeque<T> waiting;
    private final ReentrantLock lock = new ReentrantLock();
    private final Condition added = lock.newCondition();
    private boolean closed;

    /** Creates a queue for up to {@code capacity} reads and {@code threads} consumer threads. */
    ReadRequestQueue(int capacity, int threads) {
        this.capacity = capacity;
        this.threads = threads;
        this.waiting = new ArrayDeque<>(capacity);
    }

    /** Adds the longest prefix of {@code reads} that fits, and returns its length. */
    int offer(List<T> reads) {
        lock.lock();
        try {
            int accepted = closed ? 0 : Math.min(reads.size(), capacity - waiting.size());
            for (int i = 0; i < accepted; i++) {
                waiting.add(reads.get(i));
            }
            if (accepted > 0) {
                added.signal();
            }
            return accepted;
        } finally {
            lock.unlock();
        }
    }

    /**
     * Blocks until reads are available, then takes this thread's fair share of them.
     *
     * @param min the number of reads to take, if available, even if other threads are idle
     * @param max the maximum number of reads to take
     * @param target receives the reads, oldest first; stays empty if the queue is closed and empty
     */
    void take(int min, int max, List<T> target) {
        lock.lock();
        try {
            while (waiting.isEmpty() && !closed) {
                added.awaitUninterruptibly();
            }
            int share = Math.max(min, Math.ceilDiv(waiting.size(), threads));
            int taken = Math.min(Math.min(share, max), waiting.size());
            for (int i = 0; i < taken; i++) {
                target.add(waiting.remove());
            }
            if (!waiting.isEmpty() || closed) {
                added.signal(); // wake the next thread for the remainder
            }
        } finally {
            lock.unlock();
        }
    }

    int size() {
        lock.lock();
        try {
            return waiting.size();
        } finally {
            lock.unlock();
        }
    }

    /** Rejects further reads, and makes {@link #take} return once the queue is empty. */
    void close() {
        lock.lock();
        try {
            closed = true;
            added.signalAll();
        } finally {
            lock.unlock();
        }
    }
}
