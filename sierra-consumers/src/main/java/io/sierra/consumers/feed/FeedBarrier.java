package io.sierra.consumers.feed;

import io.sierra.consumers.subscription.ConsumerBarrier;
import io.sierra.consumers.subscription.StalenessGuard;
import io.sierra.protocol.reply.Failure;
import io.sierra.server.resp.CommandRejectedException;
import io.sierra.server.state.ConsumerClock;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * The read barrier of one {@code EFEED} request. A page is {@code caught_up}, or empty at the end
 * of the local events, only if it was read after the barrier had passed. Not thread-safe.
 */
public final class FeedBarrier {
    /**
     * How long a page with events waits before it is sent without {@code caught_up}. Without any
     * wait, a consumer of a busy store would never see that flag.
     */
    private static final long GRACE_NANOS = TimeUnit.MILLISECONDS.toNanos(100);

    private final ConsumerBarrier barrier;
    private final ConsumerClock clock;

    private @Nullable Long startedNanos;

    public FeedBarrier(StalenessGuard guard, ConsumerClock clock) {
        this.barrier = new ConsumerBarrier(guard);
        this.clock = clock;
    }

    /** Returns true if a page that is read from now on is current for these partitions. */
    public boolean hasPassed(int[] partitionIds) {
        return barrier.hasPassed(partitionIds);
    }

    /**
     * Starts the barrier for a page that has reached the end of the local events too early.
     *
     * @param resume called when the barrier has passed or failed
     * @return true if the page must be read again later; false if it may be sent without {@code
     *     caught_up}
     * @throws CommandRejectedException if the page is empty and the barrier has failed
     */
    public boolean shouldDelayPage(int[] partitionIds, boolean hasEvents, Runnable resume) {
        barrier.start(partitionIds, resume);
        long now = clock.nanoTime();
        if (startedNanos == null) {
            startedNanos = now;
        }
        Failure failure = barrier.failure();
        if (hasEvents) {
            return failure == null && now - startedNanos < GRACE_NANOS;
        }
        if (failure != null) {
            throw new CommandRejectedException(failure);
        }
        return true;
    }
}
