package io.sierra.storage.agent;

import io.sierra.storage.concurrent.Counter;
import io.sierra.storage.concurrent.Published;
import java.lang.invoke.VarHandle;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicReference;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Queue of a bucket's thread, which sleeps while it is empty. It holds appends up to its capacity,
 * and tasks, whose number their senders have to bound.
 *
 * <p>The requests are a chain, the newest first, and a single exchange of that one adds a request.
 * So a sender that runs out of stack or memory has either added it or not, and {@link #close} comes
 * after all that were accepted.
 */
public final class Mailbox {
    private final int capacity;
    private final AtomicReference<@Nullable MailboxEntry> newest = new AtomicReference<>();
    private final End end = new End();
    private final Queue<Runnable> tasks = new ConcurrentLinkedQueue<>();

    /** Oldest request that the owner has taken out of the chain and not handed on. */
    private @Nullable AppendRequest oldestTaken;

    /** Number of these. */
    private final Counter taken = new Counter();

    @Published private volatile @Nullable Thread sleeper;

    /** Newest entry of a closed mailbox: nothing can be added to it. */
    static final class End extends MailboxEntry {}

    /** Creates a mailbox for so many appends. */
    public Mailbox(int capacity) {
        this.capacity = capacity;
    }

    /** Adds a request and wakes the owner; false if the mailbox is full or closed. Any thread. */
    public boolean offer(AppendRequest request) {
        MailboxEntry last;
        do {
            last = newest.get();
            int number = last == null ? 1 : last.number + 1;
            if (last == end || number + taken.get() > capacity) {
                return false;
            }
            request.next = (AppendRequest) last;
            request.number = number;
        } while (!newest.compareAndSet(last, request));
        wakeUp();
        return true;
    }

    /** Makes the owner run a task, before the appends that are offered later. Any thread. */
    public void execute(Runnable task) {
        tasks.add(task);
        wakeUp();
    }

    /** Takes no more requests, and asks the owner to end once it is empty. Any thread. */
    public synchronized void close() {
        MailboxEntry last = newest.get();
        while (last != end) {
            end.next = (AppendRequest) last;
            end.number = last == null ? 0 : last.number;
            last = newest.compareAndSet(last, end) ? end : newest.get();
        }
        wakeUp();
    }

    /** Whether {@link #close} was called. Any thread. */
    public boolean isClosed() {
        return newest.get() == end;
    }

    private void wakeUp() {
        // The owner sets the sleeper and then checks the queue; here it is the other way round.
        // With a fence on both sides one of them sees the other.
        VarHandle.fullFence();
        Thread thread = sleeper;
        if (thread != null) {
            LockSupport.unpark(thread);
        }
    }

    /** Takes at most {@code limit} requests; the owner only. */
    public int drain(Consumer<AppendRequest> consumer, int limit) {
        int count = 0;
        while (count < limit) {
            AppendRequest request = poll();
            if (request == null) {
                break;
            }
            count++;
            consumer.accept(request);
        }
        taken.add(-count);
        return count;
    }

    private @Nullable AppendRequest poll() {
        if (oldestTaken == null) {
            takeAll();
        }
        AppendRequest request = oldestTaken;
        if (request != null) {
            oldestTaken = request.next;
            request.next = null;
        }
        return request;
    }

    /** Takes all requests out of the chain and turns it round. */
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

    /** Runs at most {@code limit} tasks; the owner only. */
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

    /** Whether there is nothing to do; the owner only. */
    public boolean isEmpty() {
        return size() == 0 && tasks.isEmpty();
    }

    /** Number of requests that wait. Any thread. */
    public int size() {
        MailboxEntry last = newest.get();
        return (int) taken.get() + (last == null ? 0 : last.number);
    }

    /** Sleeps until there is something to do, a wake-up, or the end of the time; the owner only. */
    public void await(long timeoutNanos) {
        sleeper = Thread.currentThread();
        VarHandle.fullFence();
        if (isEmpty()) {
            LockSupport.parkNanos(this, timeoutNanos);
        }
        sleeper = null;
    }
}
