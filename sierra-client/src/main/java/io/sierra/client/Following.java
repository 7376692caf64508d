package io.sierra.client;

import io.sierra.client.internal.request.Range;
import io.sierra.client.internal.subscription.Follower;
import io.sierra.client.internal.subscription.Home;
import io.sierra.client.internal.subscription.Scope;
import java.util.Map;
import java.util.Set;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** Builder of a subscription. Each method returns another one and leaves this one unchanged. */
public final class Following<E> {
    private final SierraClient client;
    private final EventTypes<E> types;
    private final Scope scope;

    /** The partition or the tag that is followed; null: all. */
    private final @Nullable Range range;

    private final Positions start;
    private final Consumer<Positions> onCaughtUp;

    Following(SierraClient client, EventTypes<E> types) {
        this(
                client,
                types,
                new Scope(null, 0, "", Set.of()),
                /* range= */ null,
                Positions.START,
                positions -> {});
    }

    private Following(
            SierraClient client,
            EventTypes<E> types,
            Scope scope,
            @Nullable Range range,
            Positions start,
            Consumer<Positions> onCaughtUp) {
        this.client = client;
        this.types = types;
        this.scope = scope;
        this.range = range;
        this.start = start;
        this.onCaughtUp = onCaughtUp;
    }

    /** Selects the events of one stream, from a version on. */
    public Following<E> stream(String stream, long fromVersion) {
        return new Following<>(
                client,
                types,
                new Scope(stream, fromVersion, "", Set.of()),
                /* range= */ null,
                start,
                onCaughtUp);
    }

    /** Selects streams by the beginning of their names. */
    public Following<E> streamsWithPrefix(String prefix) {
        return new Following<>(
                client, types, new Scope(null, 0, prefix, Set.of()), range, start, onCaughtUp);
    }

    /** Selects the events of one partition. */
    public Following<E> partition(int partition) {
        return within(Range.ofPartition(partition));
    }

    /**
     * Selects the streams with a tag, whose events have one order.
     *
     * @param tag the text in braces
     */
    public Following<E> tag(String tag) {
        return within(Range.ofTag(tag));
    }

    private Following<E> within(Range newRange) {
        return new Following<>(
                client,
                types,
                new Scope(null, 0, scope.prefix(), Set.of()),
                newRange,
                start,
                onCaughtUp);
    }

    /** Sets where to begin; {@link Positions#START} by default. */
    public Following<E> from(Positions positions) {
        return new Following<>(client, types, scope, range, positions, onCaughtUp);
    }

    /** Sets a listener for when all events are handled; then called about once a second. */
    public Following<E> onCaughtUp(Consumer<Positions> listener) {
        return new Following<>(client, types, scope, range, start, listener);
    }

    /**
     * Starts the subscription. It handles one event at a time, in the order of its partition.
     * Further events wait while the handler runs, in the server if need be. An exception of the
     * handler ends the subscription.
     */
    public Subscription start(Consumer<Recorded<E>> handler) {
        if (scope.stream() != null && !start.equals(Positions.START)) {
            throw new IllegalArgumentException(
                    "a stream subscription cannot start from partition positions: resume it at the"
                            + " version of the last event plus 1");
        }
        Home home = client.home();
        Positions positions = start.isLatest() ? home.calls().await(home.ends()) : start;
        Scope followed = scope;
        if (range != null) {
            int partition = range.partitionIn(client::partitionOf);
            followed = new Scope(null, 0, scope.prefix(), Set.of(partition));
            positions =
                    new Positions(Map.of(partition, positions.next().getOrDefault(partition, 0L)));
        }
        Follower follower =
                new Follower(
                        "the subscription to " + followed,
                        home,
                        followed,
                        types.names(),
                        positions,
                        stored -> {
                            if (range == null || range.includes(stored)) {
                                handler.accept(types.read(stored));
                            }
                        },
                        onCaughtUp);
        return new SubscriptionHandle(follower.begin());
    }
}
