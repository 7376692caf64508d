package io.sierra.client;

import io.sierra.client.Subscription.State;
import io.sierra.client.internal.subscription.SubscriptionTask;
import java.time.Duration;

/**
 * Implements the public {@link Subscription} interface, through which an application controls a
 * running consumer, by delegating to the background task that consumes the events.
 */
final class SubscriptionHandle extends Subscription {
    final SubscriptionTask task;

    SubscriptionHandle(SubscriptionTask task) {
        this.task = task;
    }

    @Override
    public State state() {
        return task.state();
    }

    @Override
    public Positions positions() {
        return task.positions();
    }

    @Override
    public boolean awaitPast(Appended appended, Duration timeout) {
        return task.awaitPast(appended, timeout);
    }

    @Override
    boolean canPass(String stream) {
        return task.canPass(stream);
    }

    @Override
    public boolean hasCaughtUp() {
        return task.hasCaughtUp();
    }

    @Override
    public void join() {
        task.join();
    }

    @Override
    public void close() {
        task.close();
    }
}
