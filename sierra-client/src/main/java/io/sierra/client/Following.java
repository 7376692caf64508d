package io.sierra.client;

import io.sierra.client.internal.history.AnchoredCheckpoint;
import io.sierra.client.internal.history.AnchoredPositions;
import io.sierra.client.internal.history.CheckpointDivergenceCheck;
import io.sierra.client.internal.request.ScanTarget;
import io.sierra.client.internal.subscription.ClientContext;
import io.sierra.client.internal.subscription.SubscriptionFilter;
import io.sierra.client.internal.subscription.SubscriptionRunner;
import io.sierra.protocol.consumer.StreamPrefixes;
import java.util.Map;
import java.util.Set;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * A builder for a catch-up subscription, which delivers stored events and then live events. Created
 * by {@link TypedEvents#follow}. The application stores its own checkpoints; use a {@link
 * Processor} to have them stored automatically. Immutable: each option returns a new builder.
 */
public final class Following<E> {
    private static final String ADVICE =
            "Discard its checkpoint and what was built from its events, and subscribe from the"
                    + " start";

    private final SierraClient client;
    private final EventTypes<E> types;
    private final SubscriptionFilter scope;

    /** The partition or tag to subscribe to; null for all partitions. */
    private final @Nullable ScanTarget range;

    private final Positions start;
    private final Consumer<Positions> onCaughtUp;

    Following(SierraClient client, EventTypes<E> types) {
        this(
                client,
                types,
                new SubscriptionFilter(null, 0, StreamPrefixes.ALL, Set.of()),
                /* range= */ null,
                Positions.START,
                positions -> {});
    }

    private Following(
            SierraClient client,
            EventTypes<E> types,
            SubscriptionFilter scope,
            @Nullable ScanTarget range,
            Positions start,
            Consumer<Positions> onCaughtUp) {
        this.client = client;
        this.types = types;
        this.scope = scope;
        this.range = range;
        this.start = start;
        this.onCaughtUp = onCaughtUp;
    }

    /** Selects one stream, starting at {@code fromVersion} (inclusive). */
    public Following<E> stream(String stream, long fromVersion) {
        return new Following<>(
                client,
                types,
                new SubscriptionFilter(stream, fromVersion, StreamPrefixes.ALL, Set.of()),
                /* range= */ null,
                start,
                onCaughtUp);
    }

    /** Selects the streams whose ids start with {@code prefix}. */
    public Following<E> streamsWithPrefix(String prefix) {
        return streamsWithPrefixes(prefix);
    }

    /** Selects the streams whose ids start with any of at most 32 prefixes. */
    public Following<E> streamsWithPrefixes(String prefix, String... more) {
        return new Following<>(
                client,
                types,
                new SubscriptionFilter(
                        null, 0, SubscriptionFilter.prefixesOf(prefix, more), Set.of()),
                range,
                start,
                onCaughtUp);
    }

    /** Selects the events of one partition. */
    public Following<E> partition(int partition) {
        return within(ScanTarget.ofPartition(partition));
    }

    /**
     * Selects the streams with a tag. Their events share a partition, so they are totally ordered.
     *
     * @param tag the tag without its braces, such as {@code shop} for <code>order-17:{shop}</code>
     */
    public Following<E> tag(String tag) {
        return within(ScanTarget.ofTag(tag));
    }

    private Following<E> within(ScanTarget newRange) {
        return new Following<>(
                client,
                types,
                new SubscriptionFilter(null, 0, scope.prefixes(), Set.of()),
                newRange,
                start,
                onCaughtUp);
    }

    /** Sets the checkpoint to start from. The default is {@link Positions#START}. */
    public Following<E> from(Positions positions) {
        return new Following<>(client, types, scope, range, positions, onCaughtUp);
    }

    /**
     * Sets a listener that receives the current positions whenever the subscription has caught up,
     * and about once a second while it stays caught up.
     */
    public Following<E> onCaughtUp(Consumer<Positions> listener) {
        return new Following<>(client, types, scope, range, start, listener);
    }

    /**
     * Starts the subscription on its own thread. The handler receives one event at a time, in order
     * within each partition. A slow handler applies back-pressure to the server. If the handler
     * throws, the subscription ends and {@link Subscription#join} rethrows the exception. It ends
     * with a {@link DivergedException} if the store no longer has the events that it has passed.
     */
    public Subscription start(Consumer<Recorded<E>> handler) {
        if (scope.stream() != null && !start.equals(Positions.START)) {
            throw new IllegalArgumentException(
                    "a stream subscription cannot start from partition positions: resume it at the"
                            + " version of the last event plus 1");
        }
        ClientContext context = client.context();
        Positions positions =
                start.isLatest() ? context.dispatcher().await(context.endPositions()) : start;
        SubscriptionFilter followed = scope;
        if (range != null) {
            int partition = range.partitionIn(client::partitionOf);
            followed = new SubscriptionFilter(null, 0, scope.prefixes(), Set.of(partition));
            AnchoredCheckpoint checkpoint =
                    AnchoredPositions.checkpointsOf(positions.next())
                            .getOrDefault(partition, AnchoredCheckpoint.START);
            positions = new Positions(new AnchoredPositions(Map.of(partition, checkpoint)));
        }
        String name = "the subscription to " + followed;
        String commonPrefix = scope.prefixes().common();
        SubscriptionRunner runner =
                new SubscriptionRunner(
                        name,
                        context,
                        new CheckpointDivergenceCheck(context.dispatcher(), name, ADVICE),
                        followed,
                        types.names(),
                        positions,
                        stored -> {
                            if ((range == null || range.includes(stored))
                                    && scope.prefixes().match(stored.stream())
                                    && (scope.stream() != null
                                            || !types.skips(stored, commonPrefix))) {
                                handler.accept(types.read(stored));
                            }
                        },
                        onCaughtUp);
        return new SubscriptionHandle(runner.begin());
    }
}
