package io.sierra.client.internal.group;

import io.sierra.client.ExpiredEventsException;
import io.sierra.client.RefusedException;
import io.sierra.client.internal.subscription.ClientContext;
import io.sierra.client.internal.subscription.SubscriptionTask;
import io.sierra.client.resp.RespConnection;
import io.sierra.client.resp.StoredEvent;
import java.io.IOException;
import java.lang.System.Logger.Level;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * One member of an {@code XREADGROUP} group: fetches an event, calls the handler, and reports the
 * outcome. It holds one event at a time, so waiting events never use up deliveries. Runs on a
 * single thread.
 */
final class GroupConsumer extends GroupMember {
    /** Idle time before contacting the leader, because a partitioned node just appears idle. */
    private static final long PROBE_AFTER_NANOS = 10_000_000_000L;

    /** Reports the result of handling an event to the server. */
    @FunctionalInterface
    private interface OutcomeReport {
        void send(ConsumerConnection server) throws IOException;
    }

    private final ConsumerGroupSettings settings;
    private final PendingEntryClaimer claimer = new PendingEntryClaimer();
    private final TrimDetector trims;

    /** True once the group has existed. A group that an operator deletes is not recreated. */
    private boolean isCreated;

    /** The outcome that no node has acknowledged yet. It is resent after a reconnect. */
    private @Nullable OutcomeReport unreported;

    GroupConsumer(
            ClientContext context, ConsumerGroupSettings settings, String name, Callbacks pool) {
        super(context, name, pool);
        this.settings = settings;
        this.trims = new TrimDetector(settings);
    }

    @Override
    boolean hasUnreported() {
        return unreported != null;
    }

    @Override
    void work(RespConnection connection) throws IOException {
        ConsumerConnection server = new ConsumerConnection(connection, settings, name);
        if (!isCreated) {
            server.create();
            isCreated = true;
        }
        reportOutcome(server);
        PendingEntry entry =
                server.pendingForSelf(); // delivered earlier, but the reply may have been lost
        pool.onState().accept(SubscriptionTask.RUNNING);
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
        if (claimed != null || stopsAt(trims.findBeforeNextEvent(server))) {
            return claimed;
        }
        return server.readNew(claimer.millisUntilScan());
    }

    /** Closes the workers if there is a gap, and returns true in that case. */
    private boolean stopsAt(@Nullable ExpiredEventsException gap) {
        if (gap != null) {
            pool.onFailure().accept(gap);
        }
        return gap != null;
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
            var unused = stopsAt(trims.findAt(entry, server));
            return redelivery(entry);
        }
        List<byte[]> result;
        try {
            result = pool.work().resultOf(event);
        } catch (Exception e) {
            stopIfInterrupted(e);
            return failure(entry, e);
        } catch (Error e) {
            pool.onFailure().accept(e); // closes this consumer, which then leaves the group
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
