package io.sierra.server.connection;

import io.netty.channel.SingleThreadEventLoop;
import io.netty.util.concurrent.EventExecutor;
import io.sierra.storage.concurrent.OwnedBy;
import java.util.ArrayDeque;
import org.jspecify.annotations.Nullable;

/**
 * Limits how many connections get cached reads answered in one iteration of an event loop. The
 * others wait in a queue, while the loop polls its sockets and sends other replies. An append
 * therefore waits for a few reads, and not for those of every connection.
 */
@OwnedBy(OwnedBy.Role.EVENT_LOOP)
final class CachedReadPacer {
    static final int TURNS_PER_ITERATION = 4;

    /** Null for an executor without iterations, which is not paced. */
    private final @Nullable SingleThreadEventLoop loop;

    private final ArrayDeque<Runnable> waiting = new ArrayDeque<>();
    private int turns;
    private boolean isEndScheduled;
    private boolean isResuming;

    CachedReadPacer(EventExecutor executor) {
        this.loop = executor instanceof SingleThreadEventLoop eventLoop ? eventLoop : null;
    }

    /** Returns true if a connection may have its turn now; otherwise it must {@link #await}. */
    boolean hasTurn() {
        return loop == null || isResuming || (turns < TURNS_PER_ITERATION && waiting.isEmpty());
    }

    /** Counts a turn in which a read was answered from the cache. */
    void onTurnUsed() {
        turns++;
        scheduleEnd();
    }

    /** Runs an action in a later iteration, when it is the connection's turn. */
    void await(Runnable resume) {
        waiting.add(resume);
        scheduleEnd();
    }

    private void scheduleEnd() {
        if (loop != null && !isEndScheduled) {
            isEndScheduled = true;
            SingleThreadEventLoop eventLoop = loop;
            eventLoop.executeAfterEventLoopIteration(() -> {
                isEndScheduled = false;
                turns = 0;
                if (!waiting.isEmpty()) {
                    eventLoop.execute(this::resumeWaiting); // runs after the next poll
                }
            });
        }
    }

    private void resumeWaiting() {
        scheduleEnd();
        isResuming = true;
        try {
            while (turns < TURNS_PER_ITERATION && !waiting.isEmpty()) {
                waiting.remove().run();
            }
        } finally {
            isResuming = false;
        }
    }
}
