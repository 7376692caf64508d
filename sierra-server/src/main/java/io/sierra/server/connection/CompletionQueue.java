package io.sierra.server.connection;

import io.netty.util.concurrent.EventExecutor;
import io.sierra.protocol.reply.AppendResult;
import io.sierra.protocol.reply.Failure;
import io.sierra.storage.agent.AppendRequest;
import io.sierra.storage.agent.AppendSink;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.atomic.AtomicBoolean;
import org.jctools.queues.atomic.MpscUnboundedAtomicArrayQueue;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Passes the results of appends and reads from the storage writer threads and the reader threads to
 * one Netty event loop. A single task drains the queue, so a batch costs one wake-up, and one write
 * per connection. The queue is unbounded because each connection limits its in-flight requests.
 */
public final class CompletionQueue implements AppendSink {
    private static final Logger LOG = LoggerFactory.getLogger(CompletionQueue.class);
    private static final int CHUNK_LENGTH = 1024;

    /** Maximum results per drain, after which the event loop polls its sockets again. */
    private static final int DRAIN_LIMIT = 4096;

    /** Smaller results are not charged to the memory budget: they are frequent and short-lived. */
    private static final int COUNTED_BYTES = 1 << 10;

    private final EventExecutor eventLoop;
    private final MemoryBudget memory;
    private final MpscUnboundedAtomicArrayQueue<EventLoopCompletion> queue =
            new MpscUnboundedAtomicArrayQueue<>(CHUNK_LENGTH);
    private final AtomicBoolean drainScheduled = new AtomicBoolean();
    private final List<ClientConnection> touched = new ArrayList<>();

    private final EventLoopReadLimiter pacer;

    CompletionQueue(EventExecutor eventLoop, MemoryBudget memory) {
        this.eventLoop = eventLoop;
        this.memory = memory;
        this.pacer = new EventLoopReadLimiter(eventLoop);
    }

    /** Returns the pacer of this queue's event loop. */
    EventLoopReadLimiter pacer() {
        return pacer;
    }

    @Override
    public void onCompleted(AppendRequest request, AppendResult result) {
        PendingAppend append = (PendingAppend) request;
        append.finish(result);
        if (result instanceof AppendResult.Refused(Failure.EventIdConflict conflict)) {
            Thread.startVirtualThread(() -> {
                try {
                    append.explain(conflict);
                } finally {
                    queue.offer(append);
                    flush();
                }
            });
        } else {
            queue.offer(append);
        }
    }

    /** Enqueues the result of a read or subscription. {@link #flush} wakes the event loop. */
    public void enqueue(EventLoopCompletion completion) {
        int counted = countedBytes(completion);
        if (counted > 0) {
            memory.addQueuedBytes(counted);
        }
        queue.offer(completion);
    }

    private static int countedBytes(EventLoopCompletion completion) {
        int heldBytes = completion.heldBytes();
        return heldBytes < COUNTED_BYTES ? 0 : heldBytes;
    }

    @Override
    public void flush() {
        if (!drainScheduled.get() && drainScheduled.compareAndSet(false, true)) {
            scheduleDrain();
        }
    }

    private void scheduleDrain() {
        try {
            eventLoop.execute(this::drain);
        } catch (RejectedExecutionException e) {
            LOG.debug("a command completed after its event loop had stopped", e);
        }
    }

    /** Processes queued results. Clears the flag first, so later results schedule a drain. */
    private void drain() {
        drainScheduled.set(false);
        long takenBytes = 0;
        EventLoopCompletion completion = queue.poll();
        for (int drained = 1; completion != null; drained++) {
            takenBytes += countedBytes(completion);
            onCompletion(completion);
            if (drained == DRAIN_LIMIT) {
                flush();
                break;
            }
            completion = queue.poll();
        }
        for (int i = 0; i < touched.size(); i++) {
            finish(touched.get(i));
        }
        touched.clear();
        if (takenBytes > 0) {
            memory.addQueuedBytes(-takenBytes); // now charged to the connections
        }
    }

    /** Processes one result. An exception closes only that result's connection. */
    private void onCompletion(EventLoopCompletion completion) {
        ClientConnection connection = completion.connection();
        try {
            connection.beforeCompletion();
            completion.runOnEventLoop();
        } catch (RuntimeException | OutOfMemoryError e) {
            connection.closeOnError(e);
        }
        if (connection.markTouched()) {
            touched.add(connection);
        }
    }

    private static void finish(ClientConnection connection) {
        try {
            connection.afterCompletions();
        } catch (RuntimeException | OutOfMemoryError e) {
            connection.closeOnError(e);
        }
    }
}
