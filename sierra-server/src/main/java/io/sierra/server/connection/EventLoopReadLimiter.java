package io.sierra.server.connection;

import io.netty.channel.SingleThreadEventLoop;
import io.netty.util.concurrent.EventExecutor;
import io.sierra.cluster.consistency.ReadBarriers;
import io.sierra.storage.concurrent.OwnedBy;
import java.util.ArrayDeque;
import org.jspecify.annotations.Nullable;

/**
 * Keeps reads from monopolizing a Netty event loop, which itself answers the reads whose data is
 * cached. Only a few connections get such reads answered in one iteration of the loop. The others
 * wait in a queue, while the loop polls its sockets and sends other replies. An append therefore
 * waits for a few reads, and not for those of every connection.
 */
@OwnedBy(OwnedBy.Role.EVENT_LOOP)
final class EventLoopReadLimiter {
    static final int TURNS_PER_ITERATION = 4;

    /** Null for an executor without iterations, which is not paced. */
    private final @Nullable SingleThreadEventLoop loop;

    private final ArrayDeque<Runnable> waiting = new ArrayDeque<>();
    private int turns;
    private boolean isEndScheduled;
    private boolean isFlushScheduled;
    private boolean isResuming;

    EventLoopReadLimiter(EventExecutor executor) {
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

    /**
     * Flushes the read barriers once the connections that wait now have had their turns. New reads
     * would queue behind those anyway, so a busy loop sends fewer and larger requests at no cost.
     */
    void flushInTurn(ReadBarriers barriers) {
        if (loop == null) {
            barriers.flush();
        } else if (!isFlushScheduled) {
            isFlushScheduled = true;
            Runnable flush =
                    () -> {
                        isFlushScheduled = false;
                        barriers.flush();
                    };
            loop.executeAfterEventLoopIteration(() -> {
                if (waiting.isEmpty()) {
                    flush.run();
                } else {
                    await(flush);
                }
            });
        }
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
