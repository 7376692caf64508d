package io.sierra.client.internal.group;

import io.sierra.client.Appended;
import io.sierra.client.Positions;
import io.sierra.client.Subscription.State;
import io.sierra.client.UnavailableException;
import io.sierra.client.internal.CauseChain;
import io.sierra.client.internal.DaemonThreads;
import io.sierra.client.internal.subscription.ClientContext;
import io.sierra.client.internal.subscription.SubscriptionTask;
import io.sierra.client.resp.StoredEvent;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.lang.System.Logger.Level;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CountDownLatch;

/** Runs this application's consumers of one group. If one fails permanently, all of them stop. */
public final class GroupConsumerPool extends SubscriptionTask {
    private static final System.Logger LOG = System.getLogger("io.sierra.client");
    private static final long POLL_MILLIS = 20;

    private final ClientContext context;
    private final ConsumerGroupSettings settings;
    private final ConsumerGroup group;
    private final EventProcessor work;
    private final CountDownLatch closing = new CountDownLatch(1);

    /** The states of the running consumers, by name. */
    private final Map<String, State> states = new ConcurrentHashMap<>();

    /** Completes with the first failure that stops a consumer. */
    private final CompletableFuture<RuntimeException> failure = new CompletableFuture<>();

    /** Calls the application's handler. */
    @FunctionalInterface
    public interface EventProcessor {
        /**
         * Handles an event. For a group of one stream, returns the encoded commands that store the
         * result together with the acknowledgement, if any.
         */
        List<byte[]> resultOf(StoredEvent event) throws Exception;
    }

    public GroupConsumerPool(
            ClientContext context, ConsumerGroupSettings settings, EventProcessor work) {
        this.context = context;
        this.settings = settings;
        this.group =
                settings.usesFeed()
                        ? new FeedGroup(context, settings)
                        : new StreamGroup(context, settings);
        this.work = work;
    }

    public GroupConsumerPool begin() {
        if (settings.isFromLatest) {
            group.createNow();
        }
        context.subscriptions().add(this);
        String client =
                context.connector().name().isEmpty() ? "worker" : context.connector().name();
        List<String> names = new ArrayList<>();
        for (int i = 0; i < settings.parallel; i++) {
            names.add(client + "-" + UUID.randomUUID());
        }
        names.forEach(name -> states.put(name, waiting("the first connection")));
        for (String name : names) {
            DaemonThreads.start("sierra-worker", () -> run(name));
        }
        return this;
    }

    private void run(String name) {
        try {
            group.newMember(
                            name,
                            new GroupMember.Callbacks(
                                    work, closing, state -> states.put(name, state), this::fail))
                    .run();
        } catch (RuntimeException | Error e) {
            fail(e);
        }
        close();
        states.remove(name);
        if (states.isEmpty()) {
            context.subscriptions().remove(this);
            end.complete(failure.isDone() ? Optional.of(failure.join()) : Optional.empty());
        }
    }

    /** Stops all consumers, and makes {@link #join} throw the first such failure. */
    private void fail(Throwable cause) {
        if (failure.complete(CauseChain.unchecked(cause))) {
            LOG.log(
                    Level.ERROR,
                    "the workers of " + settings + " have stopped because of an error",
                    cause);
        }
        close();
    }

    @Override
    public State state() {
        if (end.isDone()) {
            return ended(end.join().orElse(null));
        }
        List<State> all = List.copyOf(states.values());
        return all.isEmpty() || all.contains(RUNNING) ? RUNNING : all.get(0);
    }

    /** Returns {@link Positions#START}, because the server tracks a group's progress. */
    @Override
    public Positions positions() {
        return Positions.START;
    }

    @Override
    public boolean awaitPast(Appended appended, Duration timeout) {
        long startNanos = System.nanoTime();
        try {
            while (!isPast(appended)) {
                if (end.isDone() || System.nanoTime() - startNanos >= timeout.toNanos()) {
                    return false;
                }
                Thread.sleep(POLL_MILLIS);
            }
            return true;
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            return false;
        }
    }

    private boolean isPast(Appended appended) {
        try {
            return group.isPast(appended);
        } catch (UnavailableException e) {
            return false;
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    @Override
    public void awaitProgressStored(long timeoutNanos) {
        if (!endsWithin(timeoutNanos)) {
            LOG.log(
                    Level.WARNING,
                    "the workers of {0} have not stopped before their client closed, so their"
                            + " last events may be redelivered",
                    settings);
        }
    }

    @Override
    public void close() {
        closing.countDown();
    }
}
