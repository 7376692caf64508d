package io.sierra.consumers.subscription;

import io.sierra.cluster.commit.LeaderConnectivity;
import io.sierra.cluster.remote.NodeReader;
import io.sierra.protocol.reply.Failure;
import java.util.concurrent.Executor;
import java.util.concurrent.Future;
import org.jspecify.annotations.Nullable;

/** The services that subscriptions and polls need from their node. */
interface SubscriptionContext {
    NodeReader reader();

    WatcherRegistry watcherRegistry();

    /** Returns the executor for reads that may block on cold storage. */
    Executor archiveThreads();

    LeaderConnectivity connectivity();

    long nanoTime();

    /** Returns why a partition can receive no more events, or null if it can. */
    @Nullable Failure offlineReason(int partitionId);

    /** Returns true if a partition is still loading; {@link Subscription#resume} will follow. */
    boolean isLoading(int partitionId);

    /** Called when a subscription, which may have ended meanwhile, has changed its sources. */
    void onSourcesChanged(Subscription subscription);

    void onEnded(Subscription subscription);

    void onPollEnded(int sourceCount);

    /** Called when a poll starts or stops waiting for events. */
    void onWaitingChanged(boolean waits);

    /** Schedules a non-blocking task; returns its future, or null after shutdown. */
    @Nullable Future<?> schedule(long nanos, Runnable task);
}
