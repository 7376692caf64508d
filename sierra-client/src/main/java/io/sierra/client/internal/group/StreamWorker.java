package io.sierra.client.internal.group;

import io.sierra.client.Subscription.State;
import io.sierra.client.internal.connection.Connector;
import io.sierra.client.internal.connection.Connector.Opened;
import io.sierra.client.internal.connection.NodeAddress;
import io.sierra.client.internal.subscription.Home;
import io.sierra.client.internal.subscription.SubscriptionTask;
import io.sierra.client.resp.RespConnection;
import io.sierra.client.resp.StoredEvent;
import java.io.IOException;
import java.lang.System.Logger.Level;
import java.util.List;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * One member of a consumer group: fetches an event, calls the handler, and reports the outcome. It
 * holds one event at a time, so waiting events never use up deliveries. Runs on a single thread.
 */
final class StreamWorker {
    private static final System.Logger LOG = System.getLogger("io.sierra.client");

    /** The read timeout, after which the node is considered dead. All commands can be retried. */
    private static final int SILENCE_MILLIS = 5_000;

    /** Idle time before contacting the leader, because a partitioned node just appears idle. */
    private static final long QUIET_NANOS = 10_000_000_000L;

    private static final long PAUSE_MILLIS = 200;

    /** Calls the application's handler. */
    @FunctionalInterface
    public interface Work {
        /** Handles an event, and returns the encoded commands that store its result, if any. */
        List<byte[]> resultOf(StoredEvent event) throws Exception;
    }

    /** Reports the result of handling an event to the server. */
    @FunctionalInterface
    private interface Outcome {
        void tell(ConsumerConnection server) throws IOException;
    }

    private final Home home;
    private final WorkerSettings settings;
    private final String name;
    private final Work work;
    private final CountDownLatch closing;
    private final Consumer<State> onState;
    private final DueEntries due = new DueEntries();

    /** True once the group has existed. A group that an operator deletes is not recreated. */
    private boolean isCreated;

    /** The outcome that no node has acknowledged yet. It is resent after a reconnect. */
    private @Nullable Outcome untold;

    StreamWorker(
            Home home,
            WorkerSettings settings,
            String name,
            Work work,
            CountDownLatch closing,
            Consumer<State> onState) {
        this.home = home;
        this.settings = settings;
        this.name = name;
        this.work = work;
        this.closing = closing;
        this.onState = onState;
    }

    /** Consumes until closed, then tries each node once more to report the last outcome. */
    void run() {
        List<NodeAddress> nodes = home.nodes();
        int node = ThreadLocalRandom.current().nextInt(nodes.size());
        int lastChances = nodes.size();
        while (!isClosed() || (untold != null && lastChances-- > 0)) {
            node = (node + 1) % nodes.size();
            workAt(nodes.get(node));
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

    private void workAt(NodeAddress node) {
        try {
            Opened opened = home.connector().open(node);
            try (RespConnection connection = opened.connection()) {
                opened.socket().setSoTimeout(SILENCE_MILLIS);
                work(new ConsumerConnection(connection, home.exceptions(), settings, name));
            }
        } catch (IOException e) {
            if (e instanceof Connector.LoginRefusedException
                    && home.connector().unreachable().isLoginRefused()) {
                throw home.exceptions().refused(String.valueOf(e.getMessage()));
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
        tellOutcome(server);
        PendingEntry entry = server.own(); // delivered earlier, but the reply may have been lost
        onState.accept(SubscriptionTask.RUNNING);
        long newsNanos = System.nanoTime();
        while (!isClosed()) {
            if (entry != null) {
                untold = outcomeOf(entry, server);
                tellOutcome(server);
                newsNanos = System.nanoTime();
            } else if (System.nanoTime() - newsNanos > QUIET_NANOS) {
                server.requireLeader();
                newsNanos = System.nanoTime();
            }
            entry = isClosed() ? null : take(server);
        }
        if (entry != null) {
            server.giveBack(entry);
        }
        server.leave();
    }

    private @Nullable PendingEntry take(ConsumerConnection server) throws IOException {
        PendingEntry claimed = due.claim(server);
        return claimed == null ? server.takeNew(due.millisUntilLook()) : claimed;
    }

    private void tellOutcome(ConsumerConnection server) throws IOException {
        Outcome outcome = untold;
        if (outcome != null) {
            outcome.tell(server);
            untold = null;
        }
    }

    private Outcome outcomeOf(PendingEntry entry, ConsumerConnection server) throws IOException {
        if (entry.deliveries() > settings.maxDeliveries) {
            return failure(
                    entry,
                    new IllegalStateException(
                            "too many deliveries: the workers that received the event crashed or"
                                    + " took longer than claimAfter"));
        }
        StoredEvent event = server.read(entry);
        if (event == null) { // trimmed, or the node lags; a later claim drops a trimmed entry
            return next -> next.retryAfter(entry, settings.pauseMillisAfter(entry.deliveries()));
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
        }
        return result.isEmpty()
                ? next -> next.acknowledge(entry)
                : next -> commit(entry, result, next);
    }

    private void commit(PendingEntry entry, List<byte[]> result, ConsumerConnection server)
            throws IOException {
        String refusal = server.commit(entry, result);
        if (refusal != null) {
            failure(entry, home.exceptions().refused(refusal)).tell(server);
        }
    }

    private Outcome failure(PendingEntry entry, Exception cause) {
        String event = settings + ": event " + entry.id();
        if (entry.deliveries() >= settings.maxDeliveries) {
            LOG.log(Level.ERROR, event + " was parked after too many failed deliveries", cause);
            return server -> server.setAside(entry);
        }
        long pauseMillis = settings.pauseMillisAfter(entry.deliveries());
        LOG.log(
                Level.WARNING,
                event + " failed and will be redelivered in " + pauseMillis + " ms: " + cause);
        return server -> {
            server.retryAfter(entry, pauseMillis);
            due.expect(pauseMillis);
        };
    }
}
