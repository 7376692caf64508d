package io.sierra.server.connection;

import io.netty.util.concurrent.EventExecutor;
import io.sierra.protocol.reply.AppendResult;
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
 * Queue of results for one event loop. Buckets and readers put results in; one task on the event
 * loop takes out all that are there, so a batch costs one wake-up and each connection one write.
 * The queue needs no bound: connections bound how much they have in flight.
 */
public final class CompletionQueue implements AppendSink {
    private static final Logger LOG = LoggerFactory.getLogger(CompletionQueue.class);
    private static final int CHUNK_LENGTH = 1024;

    /** Results after which the event loop looks at its sockets again. */
    private static final int DRAIN_LIMIT = 4096;

    /** Shortest result that counts as under way: shorter ones are very many, and soon taken. */
    private static final int COUNTED_BYTES = 1 << 10;

    private final EventExecutor eventLoop;
    private final MemoryBudget memory;
    private final MpscUnboundedAtomicArrayQueue<Completion> queue =
            new MpscUnboundedAtomicArrayQueue<>(CHUNK_LENGTH);
    private final AtomicBoolean drainScheduled = new AtomicBoolean();
    private final List<ClientConnection> touched = new ArrayList<>();

    CompletionQueue(EventExecutor eventLoop, MemoryBudget memory) {
        this.eventLoop = eventLoop;
        this.memory = memory;
    }

    @Override
    public void completed(AppendRequest request, AppendResult result) {
        PendingAppend append = (PendingAppend) request;
        append.finish(result);
        queue.offer(append);
    }

    /** Takes a result of a reader or a subscription. */
    public void completed(Completion completion) {
        int counted = countedBytes(completion);
        if (counted > 0) {
            memory.addUnderWay(counted);
        }
        queue.offer(completion);
    }

    private static int countedBytes(Completion completion) {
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

    /** Takes results out. One that comes after the flag is down schedules the next drain. */
    private void drain() {
        drainScheduled.set(false);
        long takenBytes = 0;
        Completion completion = queue.poll();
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
            memory.addUnderWay(-takenBytes); // they count for the connections by now
        }
    }

    /** Passes a result on. A failure ends only the connection of the result. */
    private void onCompletion(Completion completion) {
        ClientConnection connection = completion.connection();
        try {
            completion.onEventLoop();
        } catch (RuntimeException | OutOfMemoryError e) {
            connection.closeSoon(e);
        }
        if (connection.markTouched()) {
            touched.add(connection);
        }
    }

    private static void finish(ClientConnection connection) {
        try {
            connection.afterCompletions();
        } catch (RuntimeException | OutOfMemoryError e) {
            connection.closeSoon(e);
        }
    }
}
