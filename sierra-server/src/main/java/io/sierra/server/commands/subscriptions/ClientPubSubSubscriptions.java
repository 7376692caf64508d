package io.sierra.server.commands.subscriptions;

import io.sierra.consumers.subscription.GapSettings;
import io.sierra.protocol.reply.Failure;
import io.sierra.server.commands.ClientCommandState;
import io.sierra.server.commands.CommandDispatcher;
import io.sierra.server.commands.subscriptions.SubscribedChannelSet.ChannelSubscription;
import io.sierra.server.connection.ClientPermissions;
import io.sierra.server.connection.ConsumerPosition;
import io.sierra.server.connection.Request;
import io.sierra.server.resp.Arguments;
import io.sierra.server.resp.CommandRejectedException;
import io.sierra.server.resp.RespVersion;
import io.sierra.server.resp.RespWriter;
import io.sierra.storage.concurrent.OwnedBy;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.function.Function;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * The pub/sub channels and patterns that a client is subscribed to. Each name in a command is
 * confirmed with a push {@code [command, name, count]} (an array in RESP2), where the count is the
 * client's total of channels and patterns.
 *
 * <p>Names are compared byte for byte, including options. A name that is not an event channel never
 * receives a message, but is still listed and counted. A name also stays listed after EUNSUB or an
 * error ends its subscription, because the client library still counts it. Subscribing to the name
 * again starts a new subscription.
 */
@OwnedBy(OwnedBy.Role.EVENT_LOOP)
public final class ClientPubSubSubscriptions implements ClientCommandState {
    /** Memory is reserved in steps, because the budget ignores small reservations. */
    private static final int RESERVATION_BYTES = 64 << 10;

    private final CommandDispatcher client;
    private final SubscribedChannelSet channels;
    private final SubscribedChannelSet patterns;

    public ClientPubSubSubscriptions(CommandDispatcher client) {
        this.client = client;
        this.channels =
                new SubscribedChannelSet(
                        client.connectionServices().metrics().channelSubscribers());
        this.patterns =
                new SubscribedChannelSet(
                        client.connectionServices().metrics().patternSubscribers());
    }

    public static ClientPubSubSubscriptions of(CommandDispatcher client) {
        return client.getOrCreateState(
                Kind.CHANNELS, ClientPubSubSubscriptions.class, ClientPubSubSubscriptions::new);
    }

    @Override
    public boolean isBusy() {
        return count() > 0;
    }

    @Override
    public void cancelAll(@Nullable Failure reason) {
        if (reason == null) {
            clear();
        }
    }

    public int count() {
        return channels.count() + patterns.count();
    }

    @Override
    public long heldBytes() {
        return channels.heldBytes() + patterns.heldBytes();
    }

    /** Returns true in RESP2 subscriber mode, where replies would look like messages. */
    @Override
    public boolean isInSubscriberMode() {
        return count() > 0 && client.session().version() == RespVersion.RESP2;
    }

    Request channelRequest(Arguments request) {
        return follow(request, this::resolveChannel, () -> subscribe(request));
    }

    Request patternRequest(Arguments request) {
        return follow(request, this::resolvePattern, () -> subscribeByPattern(request));
    }

    private Request follow(
            Arguments request, Function<byte[], ResolvedPubSubChannel> targets, Runnable begin) {
        return Request.Follow.ofConsumer(List.of(), () -> latestOf(request, targets), begin)
                .withResumePositions(() -> positionsOf(request, targets));
    }

    private void subscribe(Arguments request) {
        requirePermission(/* arePatterns= */ false, request);
        for (int i = 1;
                i < request.count() && client.permissions().userIfRestricted() != null;
                i++) {
            if (resolveChannel(request.bytes(i)) instanceof ResolvedPubSubChannel.Events events) {
                ClientSubscriptionManager.streamsOf(events.command())
                        .forEach(client.permissions()::requireReadable);
            }
        }
        subscribe(request, channels, this::resolveChannel);
    }

    private void subscribeByPattern(Arguments request) {
        requirePermission(/* arePatterns= */ true, request);
        subscribe(request, patterns, this::resolvePattern);
    }

    /** Returns the partitions that the request reads from LATEST. */
    private IntStream latestOf(Arguments request, Function<byte[], ResolvedPubSubChannel> targets) {
        return IntStream.range(1, request.count())
                .flatMap(i ->
                        targets.apply(request.bytes(i))
                                        instanceof ResolvedPubSubChannel.Events events
                                ? client.subscriptions().partitionsReadFromLatest(events.command())
                                : IntStream.empty());
    }

    /** Omits the streams that the client may not read, whose versions an error would reveal. */
    private List<ConsumerPosition> positionsOf(
            Arguments request, Function<byte[], ResolvedPubSubChannel> targets) {
        List<ConsumerPosition> positions = new ArrayList<>();
        for (int i = 1; i < request.count(); i++) {
            if (targets.apply(request.bytes(i)) instanceof ResolvedPubSubChannel.Events events
                    && ClientSubscriptionManager.streamsOf(events.command()).stream()
                            .allMatch(client.permissions()::mayRead)) {
                positions.addAll(
                        ConsumerPosition.of(events.command(), client.node().partitioning()));
            }
        }
        return positions;
    }

    private ResolvedPubSubChannel resolveChannel(byte[] name) {
        return ResolvedPubSubChannel.ofChannel(name, client.node().keyRule());
    }

    private ResolvedPubSubChannel resolvePattern(byte[] name) {
        return ResolvedPubSubChannel.ofPattern(name, client.node().partitioning().partitionCount());
    }

    void unsubscribe(Arguments request) {
        unsubscribe(request, channels);
    }

    void unsubscribeByPattern(Arguments request) {
        unsubscribe(request, patterns);
    }

    private void requirePermission(boolean arePatterns, Arguments request) {
        if (!client.permissions().maySubscribe(arePatterns, request)) {
            throw new CommandRejectedException(ClientPermissions.NO_CHANNEL);
        }
    }

    /** Removes all names. The caller must already have ended their subscriptions. */
    public void clear() {
        channels.all().forEach(channels::remove);
        patterns.all().forEach(patterns::remove);
        publishCounts();
    }

    /** Subscribes to all names in the request, or to none if any name is rejected. */
    private void subscribe(
            Arguments request,
            SubscribedChannelSet names,
            Function<byte[], ResolvedPubSubChannel> targets) {
        Map<ByteBuffer, ChannelSubscription> opened = new LinkedHashMap<>();
        ClientSubscriptionManager subscriptions = ClientSubscriptionManager.of(client);
        long unreservedBytes = 0;
        for (int i = 1; i < request.count(); i++) {
            ByteBuffer name = ByteBuffer.wrap(request.bytes(i));
            if (!names.isActive(name) && !opened.containsKey(name)) {
                ResolvedPubSubChannel target = targets.apply(request.bytes(i));
                Failure problem = null;
                if (target instanceof ResolvedPubSubChannel.Events events) {
                    unreservedBytes += subscriptions.bytesOf(events.command());
                }
                if (unreservedBytes >= RESERVATION_BYTES) {
                    problem = subscriptions.reserve(unreservedBytes);
                    unreservedBytes = 0;
                }
                problem = problem == null ? open(name, target, opened) : problem;
                if (problem != null) {
                    opened.values().forEach(entry -> endSubscription(entry.subscription()));
                    throw new CommandRejectedException(problem);
                }
            }
        }
        confirm(request, names, opened);
        for (ChannelSubscription entry : opened.values()) {
            ClientSubscription subscription = entry.subscription();
            if (subscription != null) {
                subscription.feed().start();
            }
        }
    }

    /** Subscribes to a name and adds it to {@code opened}. Returns null, or the failure. */
    private @Nullable Failure open(
            ByteBuffer name,
            ResolvedPubSubChannel target,
            Map<ByteBuffer, ChannelSubscription> opened) {
        return switch (target) {
            case ResolvedPubSubChannel.Rejected(var failure) -> failure;
            case ResolvedPubSubChannel.Silence() -> {
                opened.put(name, new ChannelSubscription(/* subscription= */ null));
                yield null;
            }
            case ResolvedPubSubChannel.Events(var command, var filter, var format) -> {
                Failure problem = client.subscriptions().validate(command);
                if (problem == null) {
                    ClientSubscription subscription =
                            ClientSubscriptionManager.of(client)
                                    .open(command, filter, GapSettings.NONE, format);
                    opened.put(name, new ChannelSubscription(subscription));
                }
                yield problem;
            }
        };
    }

    private void confirm(
            Arguments request,
            SubscribedChannelSet names,
            Map<ByteBuffer, ChannelSubscription> opened) {
        for (int i = 1; i < request.count(); i++) {
            ByteBuffer name = ByteBuffer.wrap(request.bytes(i));
            ChannelSubscription entry = opened.get(name);
            if (entry != null) {
                names.put(name, entry);
            }
            confirm(request, name);
        }
        publishCounts();
    }

    /** Unsubscribes from the given names, or from all. No message follows a name's confirmation. */
    private void unsubscribe(Arguments request, SubscribedChannelSet names) {
        List<ByteBuffer> removed =
                request.count() == 1
                        ? names.all()
                        : request.bytesFrom(1).stream().map(ByteBuffer::wrap).toList();
        for (ByteBuffer name : removed) {
            endSubscription(names.remove(name));
            confirm(request, name);
        }
        if (removed.isEmpty()) {
            confirm(request, /* name= */ null);
        }
        publishCounts();
    }

    private void endSubscription(@Nullable ClientSubscription subscription) {
        if (subscription != null) {
            ClientSubscriptionManager.of(client).unsubscribe(subscription);
        }
    }

    private void confirm(Arguments request, @Nullable ByteBuffer name) {
        RespWriter out = client.replyWriter();
        out.writePushHeader(3);
        out.writeBulkString(request.upperCaseName().toLowerCase(Locale.ROOT));
        if (name == null) {
            out.writeNull();
        } else {
            out.writeBulkString(name.array());
        }
        out.writeInteger(count());
    }

    private void publishCounts() {
        client.session().setSubscriptionCounts(channels.count(), patterns.count());
    }
}
