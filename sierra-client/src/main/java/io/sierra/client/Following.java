package io.sierra.client;

import io.sierra.client.internal.codec.SystemEventClassifier;
import io.sierra.client.internal.history.AnchoredCheckpoint;
import io.sierra.client.internal.history.AnchoredPositions;
import io.sierra.client.internal.history.CheckpointDivergenceCheck;
import io.sierra.client.internal.request.ScanTarget;
import io.sierra.client.internal.subscription.ClientContext;
import io.sierra.client.internal.subscription.GapPolicy;
import io.sierra.client.internal.subscription.SubscriptionFilter;
import io.sierra.client.internal.subscription.SubscriptionRunner;
import io.sierra.client.resp.StoredEvent;
import io.sierra.protocol.consumer.StreamPrefixes;
import io.sierra.protocol.id.PartitionKey;
import java.time.Instant;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.ToIntFunction;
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

    private final ClientContext context;
    private final ToIntFunction<PartitionKey> partitionOf;
    private final EventTypes<E> types;
    private SubscriptionFilter scope =
            new SubscriptionFilter(null, 0, StreamPrefixes.ALL, Set.of());

    /** The partition or tag to subscribe to; null for all partitions. */
    private @Nullable ScanTarget range;

    private Positions start = Positions.START;
    private Consumer<Positions> onCaughtUp = positions -> {};
    private boolean isByPartition;
    private @Nullable Instant allowedUntil;

    Following(ClientContext context, ToIntFunction<PartitionKey> partitionOf, EventTypes<E> types) {
        this.context = context;
        this.partitionOf = partitionOf;
        this.types = types;
    }

    private Following<E> with(Consumer<Following<E>> change) {
        Following<E> copy = new Following<>(context, partitionOf, types);
        copy.scope = scope;
        copy.range = range;
        copy.start = start;
        copy.onCaughtUp = onCaughtUp;
        copy.isByPartition = isByPartition;
        copy.allowedUntil = allowedUntil;
        change.accept(copy);
        return copy;
    }

    /**
     * Selects the events of one stream from {@code fromVersion} (inclusive) on. To resume, keep the
     * version and pass a checkpoint to {@link #from}, because a version cannot reveal a restore.
     */
    public Following<E> stream(String stream, long fromVersion) {
        return with(copy -> {
            copy.scope = new SubscriptionFilter(stream, fromVersion, StreamPrefixes.ALL, Set.of());
            copy.range = null;
        });
    }

    /** Selects the streams whose ids start with {@code prefix}. */
    public Following<E> streamsWithPrefix(String prefix) {
        return streamsWithPrefixes(prefix);
    }

    /** Selects the streams whose ids start with any of at most 32 prefixes. */
    public Following<E> streamsWithPrefixes(String prefix, String... more) {
        StreamPrefixes prefixes = SubscriptionFilter.prefixesOf(prefix, more);
        return with(copy -> copy.scope = new SubscriptionFilter(null, 0, prefixes, Set.of()));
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
        return with(copy -> {
            copy.scope = new SubscriptionFilter(null, 0, scope.prefixes(), Set.of());
            copy.range = newRange;
        });
    }

    /**
     * Orders the events only within each partition, instead of by time. An unavailable partition
     * then delays no other partition.
     */
    public Following<E> byPartition() {
        return with(copy -> copy.isByPartition = true);
    }

    /**
     * Accepts every gap, also future ones. By default, the subscription ends with an {@link
     * ExpiredEventsException} if an event that existed at its first start is no longer available.
     */
    public Following<E> allowExpired() {
        return allowExpired(GapPolicy.FOREVER);
    }

    /**
     * Accepts the gaps of trims and losses up to a time, and no later ones. The {@link
     * ExpiredEventsException} names the time to pass. Cannot be combined with {@link #stream}.
     */
    public Following<E> allowExpired(Instant until) {
        return with(copy -> copy.allowedUntil = Objects.requireNonNull(until));
    }

    /** Sets the checkpoint to start from. The default is {@link Positions#START}. */
    public Following<E> from(Positions positions) {
        return with(copy -> copy.start = positions);
    }

    /**
     * Sets a listener that receives the current positions whenever the subscription has caught up,
     * and about once a second while it stays caught up.
     */
    public Following<E> onCaughtUp(Consumer<Positions> listener) {
        return with(copy -> copy.onCaughtUp = listener);
    }

    /**
     * Starts the subscription on its own thread. The handler receives one event at a time, in time
     * order. A slow handler applies back-pressure to the server. If the handler throws, the
     * subscription ends and {@link Subscription#join} rethrows the exception. It ends with a {@link
     * DivergedException} if the store no longer has the events that it has passed.
     */
    public Subscription start(Consumer<Recorded<E>> handler) {
        boolean hasVersion = AnchoredPositions.streamOf(start.next()).position() > 0;
        if (scope.stream() != null && !hasVersion && !start.equals(Positions.START)) {
            throw new IllegalArgumentException(
                    "a stream subscription cannot start from partition positions: pass a checkpoint"
                            + " that toCheckpoint() returned for a subscription to this stream");
        }
        GapPolicy gaps = new GapPolicy(GapPolicy.Needs.EVENTS, allowedUntil);
        if (scope.stream() != null && gaps.allowsSome()) {
            throw new IllegalArgumentException(
                    "a stream subscription cannot accept gaps up to a time: start it at the version"
                            + " after the gap");
        }
        Positions positions =
                start.isLatest() ? context.dispatcher().await(context.endPositions()) : start;
        SubscriptionFilter followed = scope;
        if (range != null) {
            int partition = range.partitionIn(partitionOf);
            followed = new SubscriptionFilter(null, 0, scope.prefixes(), Set.of(partition));
            AnchoredCheckpoint checkpoint =
                    AnchoredPositions.checkpointsOf(positions.next())
                            .getOrDefault(partition, AnchoredCheckpoint.START);
            long startMillis = AnchoredPositions.startOf(positions.next());
            positions =
                    new Positions(
                            new AnchoredPositions(Map.of(partition, checkpoint), startMillis));
        }
        String name = "the subscription to " + followed;
        SubscriptionRunner runner =
                new SubscriptionRunner(
                        name,
                        context,
                        new CheckpointDivergenceCheck(context.dispatcher(), name, ADVICE),
                        followed,
                        types.names(),
                        positions,
                        stored -> {
                            if (selects(stored)) {
                                handler.accept(types.read(stored));
                            }
                        },
                        onCaughtUp);
        if (!isByPartition && range == null && scope.stream() == null) {
            runner = runner.inTimeOrder(context.connector().name());
        }
        return new SubscriptionHandle(
                runner.checking(name, gaps, /* onSkipped= */ null)
                        .checkingOnly(range == null ? null : range.key())
                        .begin()
                        .awaitStart());
    }

    private boolean selects(StoredEvent event) {
        if (scope.stream() != null) {
            return true;
        }
        return (range == null || range.includes(event))
                && scope.prefixes().match(event.stream())
                && !SystemEventClassifier.isSnapshot(event)
                && !types.skips(event, scope.prefixes().each().get(0));
    }
}
