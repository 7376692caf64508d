package io.sierra.storage.agent;

import io.sierra.storage.concurrent.Counter;
import io.sierra.storage.concurrent.PerThreadBatch;
import io.sierra.storage.concurrent.Published;
import io.sierra.storage.concurrent.TimeSlice;
import java.lang.invoke.VarHandle;
import java.util.List;
import java.util.Objects;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicReference;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * The queue of a bucket thread (the owner), which sleeps while the queue is empty. Appends are
 * bounded by the capacity; tasks must be bounded by their senders.
 *
 * <p>Requests form a linked stack, and a single compare-and-set adds one. A sender that runs out of
 * stack or memory therefore never leaves a request half added, and {@link #close} is ordered after
 * all accepted requests.
 */
public final class Mailbox {
    /** The queue length at which the owner is woken before the sender's batch ends. */
    private static final int WAKE_UP_THRESHOLD = 32;

    private final int capacity;
    private final AtomicReference<@Nullable MailboxEntry> newest = new AtomicReference<>();
    private final ClosedMarker end = new ClosedMarker();
    private final Runnable wakeUp = this::wakeUp;
    private final Queue<Runnable> tasks = new ConcurrentLinkedQueue<>();

    /** Head of the FIFO list of requests that the owner has unlinked but not yet consumed. */
    private @Nullable AppendRequest oldestTaken;

    /** Length of the list at {@link #oldestTaken}. */
    private final Counter taken = new Counter();

    @Published private volatile @Nullable Thread sleeper;

    /** Sentinel on top of a closed mailbox's stack, which prevents further additions. */
    static final class ClosedMarker extends MailboxEntry {}

    public Mailbox(int capacity) {
        this.capacity = capacity;
    }

    /**
     * Adds a request and wakes the owner, at the latest when the sender's {@link PerThreadBatch}
     * ends. Returns false if full or closed. Any thread.
     */
    public boolean offer(AppendRequest request) {
        boolean isDeferred = PerThreadBatch.defer(wakeUp); // first, because it may allocate
        MailboxEntry last;
        int number;
        do {
            last = newest.get();
            number = last == null ? 1 : last.number + 1;
            if (last == end || number + taken.get() > capacity) {
                return false;
            }
            request.next = (AppendRequest) last;
            request.number = number;
        } while (!newest.compareAndSet(last, request));
        if (!isDeferred || number == WAKE_UP_THRESHOLD) {
            wakeUp();
        }
        return true;
    }

    /** Makes the owner run a task, before the appends that are offered later. Any thread. */
    public void execute(Runnable task) {
        tasks.add(task);
        wakeUp();
    }

    /** Rejects further requests, and wakes the owner so that it can drain and exit. Any thread. */
    public synchronized void close() {
        MailboxEntry last = newest.get();
        while (last != end) {
            end.next = (AppendRequest) last;
            end.number = last == null ? 0 : last.number;
            last = newest.compareAndSet(last, end) ? end : newest.get();
        }
        wakeUp();
    }

    /** Returns true if {@link #close} was called. Any thread. */
    public boolean isClosed() {
        return newest.get() == end;
    }

    private void wakeUp() {
        // The owner sets the sleeper and then checks the queue; a sender does the reverse. With a
        // fence on both sides, at least one of them sees the other's write.
        VarHandle.fullFence();
        Thread thread = sleeper;
        if (thread != null) {
            LockSupport.unpark(thread);
        }
    }

    /** Passes up to {@code limit} requests to the consumer, oldest first. Owner only. */
    public int drain(Consumer<AppendRequest> consumer, int limit) {
        return drain(consumer, limit, TimeSlice.unlimited());
    }

    /** Like {@link #drain(Consumer, int)}, but also stops when the slice is used up. */
    public int drain(Consumer<AppendRequest> consumer, int limit, TimeSlice slice) {
        int count = 0;
        try {
            while (count < limit && oldest() != null && slice.hasTimeLeft()) {
                count++;
                consumer.accept(Objects.requireNonNull(poll()));
            }
        } finally {
            taken.add(-count);
        }
        return count;
    }

    /**
     * Fills a list with up to {@code limit} of the oldest requests, which stay queued. Owner only.
     *
     * @return false if no request is queued
     */
    public boolean peek(List<AppendRequest> group, int limit) {
        group.clear();
        for (AppendRequest request = oldest();
                request != null && group.size() < limit;
                request = request.next) {
            group.add(request);
        }
        return !group.isEmpty();
    }

    private @Nullable AppendRequest oldest() {
        if (oldestTaken == null) {
            takeAll();
        }
        return oldestTaken;
    }

    private @Nullable AppendRequest poll() {
        AppendRequest request = oldest();
        if (request != null) {
            oldestTaken = request.next;
            request.next = null;
        }
        return request;
    }

    /** Unlinks the whole stack and reverses it into FIFO order. */
    private void takeAll() {
        MailboxEntry last = newest.get();
        while (last != end && !newest.compareAndSet(last, null)) {
            last = newest.get();
        }
        AppendRequest request;
        if (last == end) {
            request = end.next;
            end.next = null;
            end.number = 0;
        } else {
            request = (AppendRequest) last;
        }
        while (request != null) {
            AppendRequest older = request.next;
            request.next = oldestTaken;
            oldestTaken = request;
            taken.add(1);
            request = older;
        }
    }

    /** Runs up to {@code limit} tasks. Owner only. */
    public int runTasks(int limit) {
        int count = 0;
        for (Runnable task = tasks.poll(); task != null; task = tasks.poll()) {
            task.run();
            if (++count == limit) {
                break;
            }
        }
        return count;
    }

    /** Runs the next task, unless there is none or the slice is used up. Owner only. */
    public boolean runTask(TimeSlice slice) {
        return !tasks.isEmpty() && slice.hasTimeLeft() && runTasks(1) > 0;
    }

    /** Returns true if no request or task is queued. Owner only. */
    public boolean isEmpty() {
        return size() == 0 && tasks.isEmpty();
    }

    /** Returns the number of queued requests. Any thread. */
    public int size() {
        MailboxEntry last = newest.get();
        return (int) taken.get() + (last == null ? 0 : last.number);
    }

    /** Parks until work arrives, the mailbox is closed, or the timeout passes. Owner only. */
    public void await(long timeoutNanos) {
        sleeper = Thread.currentThread();
        VarHandle.fullFence();
        if (isEmpty()) {
            LockSupport.parkNanos(this, timeoutNanos);
        }
        sleeper = null;
    }
}
