package io.sierra.client.internal.group;

import io.sierra.client.RefusedException;
import io.sierra.client.Subscription.State;
import io.sierra.client.internal.connection.NodeAddress;
import io.sierra.client.internal.connection.NodeConnector;
import io.sierra.client.internal.connection.NodeConnector.OpenedConnection;
import io.sierra.client.internal.subscription.ClientContext;
import io.sierra.client.internal.subscription.SubscriptionTask;
import io.sierra.client.resp.RespConnection;
import io.sierra.client.resp.StoredEvent;
import java.io.IOException;
import java.lang.System.Logger.Level;
import java.util.List;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * One member of a consumer group: fetches an event, calls the handler, and reports the outcome. It
 * holds one event at a time, so waiting events never use up deliveries. Runs on a single thread.
 */
final class GroupConsumer {
    private static final System.Logger LOG = System.getLogger("io.sierra.client");

    /** The read timeout, after which the node is considered dead. All commands can be retried. */
    private static final int READ_TIMEOUT_MILLIS = 5_000;

    /** Idle time before contacting the leader, because a partitioned node just appears idle. */
    private static final long PROBE_AFTER_NANOS = 10_000_000_000L;

    private static final long PAUSE_MILLIS = 200;

    /** Calls the application's handler. */
    @FunctionalInterface
    public interface EventProcessor {
        /** Handles an event, and returns the encoded commands that store its result, if any. */
        List<byte[]> resultOf(StoredEvent event) throws Exception;
    }

    /** Reports the result of handling an event to the server. */
    @FunctionalInterface
    private interface OutcomeReport {
        void send(ConsumerConnection server) throws IOException;
    }

    private final ClientContext context;
    private final ConsumerGroupSettings settings;
    private final String name;
    private final EventProcessor work;
    private final CountDownLatch closing;
    private final Consumer<State> onState;
    private final Consumer<Error> onHandlerError;
    private final PendingEntryClaimer claimer = new PendingEntryClaimer();

    /** True once the group has existed. A group that an operator deletes is not recreated. */
    private boolean isCreated;

    /** The outcome that no node has acknowledged yet. It is resent after a reconnect. */
    private @Nullable OutcomeReport unreported;

    GroupConsumer(
            ClientContext context,
            ConsumerGroupSettings settings,
            String name,
            EventProcessor work,
            CountDownLatch closing,
            Consumer<State> onState,
            Consumer<Error> onHandlerError) {
        this.context = context;
        this.settings = settings;
        this.name = name;
        this.work = work;
        this.closing = closing;
        this.onState = onState;
        this.onHandlerError = onHandlerError;
    }

    /** Consumes until closed, then tries each node once more to report the last outcome. */
    void run() {
        int node = context.firstNode();
        int finalAttempts = 0;
        while (!isClosed()
                || (unreported != null
                        && finalAttempts++ < context.dispatcher().addresses().size())) {
            consumeFrom(context.node(++node));
            try {
                var unused = closing.await(PAUSE_MILLIS, TimeUnit.MILLISECONDS);
            } catch (InterruptedException e) {
                closing.countDown(); // an interrupt stops the consumer
            }
        }
    }

    private boolean isClosed() {
        return closing.getCount() == 0;
    }

    private void consumeFrom(NodeAddress node) {
        try {
            OpenedConnection opened = context.connector().open(node);
            try (RespConnection connection = opened.connection()) {
                opened.socket().setSoTimeout(READ_TIMEOUT_MILLIS);
                work(new ConsumerConnection(connection, settings, name));
            }
        } catch (IOException e) {
            if (e instanceof NodeConnector.LoginRejectedException
                    && context.connector().unreachable().isLoginRejected()) {
                throw new RefusedException(String.valueOf(e.getMessage()));
            }
            LOG.log(Level.DEBUG, "{0} is lost: {1}", node, e.getMessage());
            onState.accept(SubscriptionTask.waiting(node + ": " + e.getMessage()));
        }
    }

    private void work(ConsumerConnection server) throws IOException {
        if (!isCreated) {
            server.create();
            isCreated = true;
        }
        reportOutcome(server);
        PendingEntry entry =
                server.pendingForSelf(); // delivered earlier, but the reply may have been lost
        onState.accept(SubscriptionTask.RUNNING);
        long lastEventNanos = System.nanoTime();
        while (!isClosed()) {
            if (entry != null) {
                unreported = outcomeOf(entry, server);
                reportOutcome(server);
                lastEventNanos = System.nanoTime();
            } else if (System.nanoTime() - lastEventNanos > PROBE_AFTER_NANOS) {
                server.requireLeader();
                lastEventNanos = System.nanoTime();
            }
            entry = isClosed() ? null : take(server);
        }
        if (entry != null) {
            server.release(entry);
        }
        server.leave();
    }

    private @Nullable PendingEntry take(ConsumerConnection server) throws IOException {
        PendingEntry claimed = claimer.claim(server);
        return claimed == null ? server.readNew(claimer.millisUntilScan()) : claimed;
    }

    private void reportOutcome(ConsumerConnection server) throws IOException {
        OutcomeReport outcome = unreported;
        if (outcome != null) {
            outcome.send(server);
            unreported = null;
        }
    }

    private OutcomeReport outcomeOf(PendingEntry entry, ConsumerConnection server)
            throws IOException {
        if (entry.deliveries() > settings.maxDeliveries) {
            return failure(
                    entry,
                    new IllegalStateException(
                            "too many deliveries: the workers that received the event crashed or"
                                    + " took longer than claimAfter"));
        }
        StoredEvent event = server.read(entry);
        if (event == null) { // trimmed, or the node lags; a later claim drops a trimmed entry
            return redelivery(entry);
        }
        List<byte[]> result;
        try {
            result = work.resultOf(event);
        } catch (Exception e) {
            if (e instanceof InterruptedException) {
                Thread.currentThread().interrupt();
                closing.countDown();
            }
            return failure(entry, e);
        } catch (Error e) {
            onHandlerError.accept(e); // closes this consumer, which then leaves the group
            return redelivery(entry);
        }
        return result.isEmpty()
                ? next -> next.acknowledge(entry)
                : next -> commit(entry, result, next);
    }

    private OutcomeReport redelivery(PendingEntry entry) {
        return server -> server.retryAfter(entry, settings.pauseMillisAfter(entry.deliveries()));
    }

    private void commit(PendingEntry entry, List<byte[]> result, ConsumerConnection server)
            throws IOException {
        String rejection = server.commit(entry, result);
        if (rejection != null) {
            failure(entry, new RefusedException(rejection)).send(server);
        }
    }

    private OutcomeReport failure(PendingEntry entry, Exception cause) {
        String event = settings + ": event " + entry.id();
        if (entry.deliveries() >= settings.maxDeliveries) {
            LOG.log(Level.ERROR, event + " was parked after too many failed deliveries", cause);
            return server -> server.park(entry);
        }
        long pauseMillis = settings.pauseMillisAfter(entry.deliveries());
        LOG.log(
                Level.WARNING,
                event + " failed and will be redelivered in " + pauseMillis + " ms: " + cause);
        return server -> {
            server.retryAfter(entry, pauseMillis);
            claimer.scanWithin(pauseMillis);
        };
    }
}
