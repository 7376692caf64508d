package io.sierra.cluster.subscription;

import io.sierra.protocol.reply.Failure;
import io.sierra.storage.read.EventReader;
import java.util.concurrent.Executor;
import java.util.concurrent.Future;
import org.jspecify.annotations.Nullable;

/** Environment of subscriptions and polls. */
interface SubscriptionOwner {
    EventReader reader();

    Tails tails();

    /** Threads that may wait for the archive. */
    Executor archiveThreads();

    Connectivity connectivity();

    /** A clock that never goes back. */
    long nanoTime();

    /** Reason why a partition gets no more events; null if it may get some. */
    @Nullable Failure outOfService(int partitionId);

    /** Whether a partition cannot be read yet; {@link Subscription#resume} follows. */
    boolean isLoading(int partitionId);

    /** Notes that a subscription has other sources. It may have ended meanwhile. */
    void onChanged(Subscription subscription);

    void onEnded(Subscription subscription);

    void onEnded(LongPoll poll);

    /** Notes that a poll has begun to wait for events, or waits no more. */
    void onWaiting(LongPoll poll, boolean waits);

    /**
     * Calls {@code task} after some time, unless all ends before. The task returns at once.
     *
     * @return cancels the call; null if everything has ended
     */
    @Nullable Future<?> signalAfter(long nanos, Runnable task);
}
