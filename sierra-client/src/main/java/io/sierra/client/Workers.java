package io.sierra.client;

import io.sierra.client.internal.group.RunningWorkers;
import io.sierra.client.internal.group.WorkerSettings;
import io.sierra.client.internal.request.Append;
import io.sierra.client.internal.subscription.Home;
import io.sierra.client.resp.StoredEvent;
import io.sierra.protocol.id.StreamId;
import java.time.Duration;
import java.util.List;
import java.util.function.Consumer;
import java.util.function.Function;

/**
 * Builder of workers that share the events of a stream with all others of their group, in any
 * program. Each event goes to one of them, at least once, and in no fixed order. Each method
 * returns another builder and leaves this one unchanged.
 */
public final class Workers<E> {
    private final Home home;
    private final EventTypes<E> types;
    private final Function<CommandId, Transaction<E>> transactions;
    private final WorkerSettings settings;

    /** Work for an event. */
    @FunctionalInterface
    public interface Handler<E> {
        /** Handles an event, which comes again if this throws, and may after a crash. */
        void handle(Recorded<E> event) throws Exception;
    }

    /** Work whose result is events. */
    @FunctionalInterface
    public interface ResultHandler<E> {
        /**
         * Handles an event, which comes again if this throws, and may after a crash.
         *
         * @param result takes the events to append, if there are any; the worker commits it
         */
        void handle(Recorded<E> event, Transaction<E> result) throws Exception;
    }

    Workers(
            Home home,
            EventTypes<E> types,
            Function<CommandId, Transaction<E>> transactions,
            WorkerSettings settings) {
        this.home = home;
        this.types = types;
        this.transactions = transactions;
        this.settings = settings;
    }

    private Workers<E> with(Consumer<WorkerSettings> change) {
        WorkerSettings copy = settings.copy();
        change.accept(copy);
        return new Workers<>(home, types, transactions, copy);
    }

    /** Sets the stream whose events are shared. It need not exist yet. */
    public Workers<E> stream(String stream) {
        var unused = StreamId.of(stream);
        return with(copy -> copy.stream = stream);
    }

    /** Lets a new group begin with the next event, and not with the stream's first. */
    public Workers<E> fromLatest() {
        return with(copy -> copy.isFromLatest = true);
    }

    /** Sets the number of workers, each with a thread and a connection; 1 by default. */
    public Workers<E> parallel(int count) {
        if (count < 1) {
            throw new IllegalArgumentException("parallel must be at least 1, but got " + count);
        }
        return with(copy -> copy.parallel = count);
    }

    /**
     * Sets how often an event is given out before it is set aside; 5 by default. Deliveries to
     * workers that have died count, too.
     */
    public Workers<E> maxDeliveries(int count) {
        if (count < 1) {
            throw new IllegalArgumentException(
                    "maxDeliveries must be at least 1, but got " + count);
        }
        return with(copy -> copy.maxDeliveries = count);
    }

    /**
     * Sets the pause before an event comes again whose handler has thrown; a second by default. It
     * doubles each time, up to {@link #claimAfter}. Other events are handled meanwhile.
     */
    public Workers<E> retryAfter(Duration firstPause) {
        if (firstPause.isNegative()) {
            throw new IllegalArgumentException(
                    "retryAfter must not be negative, but got " + firstPause);
        }
        return with(copy -> copy.firstPauseMillis = firstPause.toMillis());
    }

    /**
     * Sets the time after which a worker that has an event counts as dead, and another one takes
     * it; 30 seconds by default. It has to be longer than a handler takes, and the same in all
     * programs of the group.
     */
    public Workers<E> claimAfter(Duration time) {
        if (time.toMillis() < 1) {
            throw new IllegalArgumentException(
                    "claimAfter must be at least 1 millisecond, but got " + time);
        }
        return with(copy -> copy.claimMillis = time.toMillis());
    }

    /** Starts the workers. An event is acknowledged when its handler returns. */
    public Subscription forEach(Handler<E> handler) {
        return intoStreams((event, result) -> handler.handle(event));
    }

    /**
     * Starts workers whose results are stored exactly once: in one transaction with the
     * acknowledgement. Their streams have the tag of the one that is read, as <code>{shop}:paid
     * </code> and <code>{shop}:orders</code> have.
     */
    public Subscription intoStreams(ResultHandler<E> handler) {
        if (settings.stream.isEmpty()) {
            throw new IllegalArgumentException(
                    "consumer group "
                            + settings.group
                            + " has no stream: set one, for example with stream(\"orders\")");
        }
        return new SubscriptionHandle(
                new RunningWorkers(home, settings, stored -> resultOf(stored, handler)).begin());
    }

    private List<byte[]> resultOf(StoredEvent stored, ResultHandler<E> handler) throws Exception {
        List<String> names = types.names();
        if (!types.shows(stored) || !(names.isEmpty() || names.contains(stored.name()))) {
            return List.of();
        }
        Recorded<E> event = types.read(stored);
        Transaction<E> result =
                transactions.apply(CommandId.causedBy("\0workers " + settings.group, event));
        Append append = result.appendTo(settings.stream);
        handler.handle(event, result);
        return append.writes().isEmpty() ? List.of() : append.queued();
    }
}
