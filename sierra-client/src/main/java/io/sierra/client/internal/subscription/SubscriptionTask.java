package io.sierra.client.internal.subscription;

import io.sierra.client.Appended;
import io.sierra.client.Positions;
import io.sierra.client.Subscription;
import io.sierra.client.Subscription.State;
import io.sierra.client.Subscription.Status;
import io.sierra.client.internal.CauseChain;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * The base class of the background tasks that consume events: subscriptions, processors and
 * consumer group workers. Applications control a task through a {@link Subscription}, which
 * documents the abstract methods.
 */
public abstract class SubscriptionTask implements AutoCloseable {
    public static final State RUNNING = new State(Status.RUNNING, "");

    /** Completes when the task has ended, with the first failure if there was one. */
    protected final CompletableFuture<Optional<RuntimeException>> end = new CompletableFuture<>();

    public static State waiting(String reason) {
        return new State(Status.WAITING, reason);
    }

    protected static State ended(@Nullable RuntimeException failure) {
        return new State(Status.ENDED, failure == null ? "closed" : failure.toString());
    }

    public abstract State state();

    public abstract Positions positions();

    public abstract boolean awaitPast(Appended appended, Duration timeout);

    /** Returns false if this task follows a single stream other than the given one. */
    public boolean canPass(String stream) {
        return true;
    }

    public boolean hasCaughtUp() {
        throw new UnsupportedOperationException(
                "hasCaughtUp is available only for processors: call it on the result of a"
                        + " Processor's intoSql() or forEach()");
    }

    /** Waits until a closed task has stored its last checkpoints or acknowledgements, if any. */
    public void awaitProgressStored(long timeoutNanos) {}

    /**
     * Waits for {@code end} despite an interrupt, which often is what shuts an application down.
     */
    protected final boolean endsWithin(long timeoutNanos) {
        return end.thenApply(result -> true)
                .completeOnTimeout(false, timeoutNanos, TimeUnit.NANOSECONDS)
                .join();
    }

    /** Waits for {@code end} and throws the failure that it holds. Returns early if interrupted. */
    public final void join() {
        try {
            Optional<RuntimeException> failure = end.get();
            if (failure.isPresent()) {
                throw failure.get();
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        } catch (ExecutionException e) {
            throw CauseChain.unchecked(e);
        }
    }

    @Override
    public abstract void close();
}
