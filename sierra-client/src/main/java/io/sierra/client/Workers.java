package io.sierra.client;

import io.sierra.client.internal.codec.SystemEventClassifier;
import io.sierra.client.internal.group.ConsumerGroupSettings;
import io.sierra.client.internal.group.GroupConsumerPool;
import io.sierra.client.internal.request.AppendRequest;
import io.sierra.client.internal.subscription.ClientContext;
import io.sierra.client.internal.subscription.GapPolicy;
import io.sierra.client.internal.subscription.SubscriptionFilter;
import io.sierra.client.resp.StoredEvent;
import io.sierra.protocol.consumer.StreamPrefixes;
import io.sierra.protocol.id.StreamId;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Consumer;
import java.util.function.Function;

/**
 * A builder for the members of a consumer group, which share events across all application
 * instances. Each event is delivered to one worker, at least once. By default, the workers join the
 * {@code EFEED} group that the other clients' workers join, and handle the events of each stream in
 * order. With {@link #stream}, they share one stream, in no guaranteed order.
 *
 * <p>Created by {@link TypedEvents#workers}. Immutable: each option returns a new builder.
 */
public final class Workers<E> {
    // The server's limits for a group of the feed.
    private static final int MAX_FEED_DELIVERIES = 1_000;
    private static final long MAX_FEED_MILLIS = 3_600_000;

    private final ClientContext context;
    private final EventTypes<E> types;
    private final Function<CommandId, Transaction<E>> transactions;
    private final ConsumerGroupSettings settings;

    /** Handles the events delivered to a worker. */
    @FunctionalInterface
    public interface Handler<E> {
        /** Handles an event, which is redelivered if this throws, and possibly after a crash. */
        void handle(Recorded<E> event) throws Exception;
    }

    /** Handles an event by producing new events. */
    @FunctionalInterface
    public interface ResultHandler<E> {
        /**
         * Handles an event. The event is redelivered if this throws, and possibly after a crash.
         *
         * @param result collects the events to append, if any; the worker commits it
         */
        void handle(Recorded<E> event, Transaction<E> result) throws Exception;
    }

    Workers(
            ClientContext context,
            EventTypes<E> types,
            Function<CommandId, Transaction<E>> transactions,
            ConsumerGroupSettings settings) {
        this.context = context;
        this.types = types;
        this.transactions = transactions;
        this.settings = settings;
    }

    private Workers<E> with(Consumer<ConsumerGroupSettings> change) {
        ConsumerGroupSettings copy = settings.copy();
        change.accept(copy);
        return new Workers<>(context, types, transactions, copy);
    }

    /** Selects the streams whose ids start with {@code prefix}. The default is all streams. */
    public Workers<E> streamsWithPrefix(String prefix) {
        return streamsWithPrefixes(prefix);
    }

    /** Selects the streams whose ids start with any of at most 32 prefixes. */
    public Workers<E> streamsWithPrefixes(String prefix, String... more) {
        StreamPrefixes prefixes = SubscriptionFilter.prefixesOf(prefix, more);
        return with(copy -> copy.prefixes = prefixes);
    }

    /**
     * Selects the events of some classes or nested sealed interfaces, under their current and
     * former names. The default is all declared events.
     */
    @SafeVarargs
    public final Workers<E> only(Class<? extends E> type, Class<? extends E>... more) {
        Set<String> names = new TreeSet<>(namesOf(type));
        for (Class<? extends E> each : more) {
            names.addAll(namesOf(each));
        }
        return with(copy -> copy.names = List.copyOf(names));
    }

    private List<String> namesOf(Class<? extends E> type) {
        List<String> names = types.namesOf(type);
        if (names.isEmpty()) {
            throw new IllegalArgumentException(
                    type.getName() + " matches none of the event classes of these workers");
        }
        return names;
    }

    /**
     * Sets the version of the prefixes and names. Raise it when either changes, also if a new event
     * class changes the default names. The group keeps its checkpoints, and the workers of lower
     * versions pause.
     */
    public Workers<E> filterVersion(long version) {
        if (version < 0) {
            throw new IllegalArgumentException(
                    "filterVersion must not be negative, but got " + version);
        }
        return with(copy -> copy.filterVersion = version);
    }

    /**
     * Accepts every gap, also future ones. By default, the workers stop with an {@link
     * ExpiredEventsException} if an event that existed at the group's start is no longer available.
     */
    public Workers<E> allowExpired() {
        return allowExpired(GapPolicy.FOREVER);
    }

    /**
     * Accepts the gaps of trims and losses up to a time, and no later ones. The {@link
     * ExpiredEventsException} names the time to pass. Cannot be combined with {@link #stream}.
     */
    public Workers<E> allowExpired(Instant until) {
        GapPolicy gaps = new GapPolicy(GapPolicy.Needs.EVENTS, Objects.requireNonNull(until));
        return with(copy -> copy.gaps = gaps);
    }

    /** Consumes one stream, which need not exist yet, as a group of {@code XREADGROUP}. */
    public Workers<E> stream(String stream) {
        var unused = StreamId.of(stream);
        return with(copy -> copy.stream = stream);
    }

    /** Makes a newly created group skip the existing events. Has no effect on an existing group. */
    public Workers<E> fromLatest() {
        return with(copy -> copy.isFromLatest = true);
    }

    /** Sets the number of workers, each with its own thread and connection. The default is 1. */
    public Workers<E> parallel(int count) {
        if (count < 1) {
            throw new IllegalArgumentException("parallel must be at least 1, but got " + count);
        }
        return with(copy -> copy.parallel = count);
    }

    /**
     * Sets how often an event is delivered before it is parked. The default is 5. Deliveries to
     * workers that crashed also count. Without {@link #stream}, this applies only to a new group.
     */
    public Workers<E> maxDeliveries(int count) {
        if (count < 1) {
            throw new IllegalArgumentException(
                    "maxDeliveries must be at least 1, but got " + count);
        }
        return with(copy -> {
            copy.maxDeliveries = count;
            copy.hasMaxDeliveries = true;
        });
    }

    /**
     * Sets the pause before a failed event is redelivered. The default is 1 second. The pause
     * doubles after each failure, up to {@link #claimAfter}. Other events are handled meanwhile.
     * Without {@link #stream}, this is the backoff of a new group, and the server sets the pauses.
     */
    public Workers<E> retryAfter(Duration firstPause) {
        if (firstPause.isNegative()) {
            throw new IllegalArgumentException(
                    "retryAfter must not be negative, but got " + firstPause);
        }
        return with(copy -> {
            copy.firstPauseMillis = firstPause.toMillis();
            copy.hasRetryAfter = true;
        });
    }

    /**
     * Sets how long a worker may hold an event before another worker claims it. The default is 30
     * seconds. The time must exceed the handler's running time and be the same in all instances.
     * Without {@link #stream}, a live worker renews this time each second, so a handler can take
     * longer.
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
     * Starts workers whose results are stored exactly once, however often an event is delivered.
     * The result streams must share the tag of the event's stream, as <code>paid:{shop}</code> and
     * <code>orders:{shop}</code> do.
     */
    public Subscription intoStreams(ResultHandler<E> handler) {
        checkOptions();
        return new SubscriptionHandle(
                new GroupConsumerPool(context, settings, stored -> resultOf(stored, handler))
                        .begin());
    }

    private void checkOptions() {
        if (!settings.usesFeed()) {
            if (!settings.prefixes.equals(StreamPrefixes.ALL) || settings.filterVersion > 0) {
                throw new IllegalArgumentException(
                        "stream cannot be combined with streamsWithPrefix or filterVersion");
            }
            if (settings.gaps.allowsSome()) {
                throw new IllegalArgumentException(
                        "the workers of one stream cannot accept gaps up to a time: call"
                                + " allowExpired() without a time");
            }
        } else if (settings.maxDeliveries < 2 || settings.maxDeliveries > MAX_FEED_DELIVERIES) {
            throw new IllegalArgumentException(
                    "without stream, maxDeliveries must be from 2 to %d, but got %d"
                            .formatted(MAX_FEED_DELIVERIES, settings.maxDeliveries));
        } else if (Math.max(settings.firstPauseMillis, settings.claimMillis) > MAX_FEED_MILLIS) {
            throw new IllegalArgumentException(
                    "without stream, retryAfter and claimAfter must be at most an hour");
        }
    }

    private List<byte[]> resultOf(StoredEvent stored, ResultHandler<E> handler) throws Exception {
        if (!types.isVisible(stored)
                || !settings.selects(stored.name())
                || (settings.usesFeed() && SystemEventClassifier.isSnapshot(stored))) {
            return List.of();
        }
        Recorded<E> event = types.read(stored);
        Transaction<E> result =
                transactions.apply(CommandId.causedBy("\0workers " + settings.group, event));
        AppendRequest append = result.appendTo(stored.stream());
        handler.handle(event, result);
        if (append.writes().isEmpty()) {
            return List.of();
        }
        if (!settings.usesFeed()) {
            return append.queued();
        }
        try {
            result.commit();
        } catch (IdConflictException e) {
            // An earlier delivery has stored its result, which is kept.
        }
        return List.of();
    }
}
