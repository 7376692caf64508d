package io.sierra.server.commands.follow;

import io.sierra.protocol.reply.Failure;
import io.sierra.server.commands.Client;
import io.sierra.server.commands.follow.SubscribedChannelSet.ChannelSubscription;
import io.sierra.server.commands.internal.ClientState;
import io.sierra.server.connection.ClientAccess;
import io.sierra.server.connection.RefusedException;
import io.sierra.server.resp.Arguments;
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
public final class ClientChannels implements ClientState {
    /** Memory is reserved in steps, because the budget ignores small reservations. */
    private static final int RESERVATION_BYTES = 64 << 10;

    private final Client client;
    private final SubscribedChannelSet channels;
    private final SubscribedChannelSet patterns;

    public ClientChannels(Client client) {
        this.client = client;
        this.channels = new SubscribedChannelSet(client.frontEnd().metrics().channels());
        this.patterns = new SubscribedChannelSet(client.frontEnd().metrics().patterns());
    }

    public static ClientChannels of(Client client) {
        return client.state(Kind.CHANNELS, ClientChannels.class, ClientChannels::new);
    }

    @Override
    public boolean isBusy() {
        return count() > 0;
    }

    @Override
    public void end(@Nullable Failure reason) {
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
    public boolean isRestricted() {
        return count() > 0 && client.session().version() == RespVersion.RESP2;
    }

    void subscribe(Arguments request) {
        requirePermission(/* arePatterns= */ false, request);
        subscribe(request, channels, name -> PubSubTarget.ofChannel(name, client.node().keyRule()));
    }

    void subscribeByPattern(Arguments request) {
        requirePermission(/* arePatterns= */ true, request);
        int partitionCount = client.node().partitioning().partitionCount();
        subscribe(request, patterns, name -> PubSubTarget.ofPattern(name, partitionCount));
    }

    void unsubscribe(Arguments request) {
        unsubscribe(request, channels);
    }

    void unsubscribeByPattern(Arguments request) {
        unsubscribe(request, patterns);
    }

    private void requirePermission(boolean arePatterns, Arguments request) {
        if (!client.access().mayHear(arePatterns, request)) {
            throw new RefusedException(ClientAccess.NO_CHANNEL);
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
            Arguments request, SubscribedChannelSet names, Function<byte[], PubSubTarget> targets) {
        Map<ByteBuffer, ChannelSubscription> opened = new LinkedHashMap<>();
        ClientSubscriptions subscriptions = ClientSubscriptions.of(client);
        long unreservedBytes = 0;
        for (int i = 1; i < request.count(); i++) {
            ByteBuffer name = ByteBuffer.wrap(request.bytes(i));
            if (!names.isActive(name) && !opened.containsKey(name)) {
                PubSubTarget target = targets.apply(request.bytes(i));
                Failure problem = null;
                if (target instanceof PubSubTarget.Events events) {
                    unreservedBytes += subscriptions.bytesOf(events.command());
                }
                if (unreservedBytes >= RESERVATION_BYTES) {
                    problem = subscriptions.reserve(unreservedBytes);
                    unreservedBytes = 0;
                }
                problem = problem == null ? open(name, target, opened) : problem;
                if (problem != null) {
                    opened.values().forEach(entry -> endSubscription(entry.subscription()));
                    throw new RefusedException(problem);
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
            ByteBuffer name, PubSubTarget target, Map<ByteBuffer, ChannelSubscription> opened) {
        return switch (target) {
            case PubSubTarget.Refused(var failure) -> failure;
            case PubSubTarget.Silence() -> {
                opened.put(name, new ChannelSubscription(/* subscription= */ null));
                yield null;
            }
            case PubSubTarget.Events(var command, var filter, var format) -> {
                Failure problem = client.node().subscriptions().problemWith(command);
                if (problem == null) {
                    ClientSubscription subscription =
                            ClientSubscriptions.of(client).open(command, filter, format);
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
        List<ByteBuffer> removed = request.count() == 1 ? names.all() : namesIn(request);
        for (ByteBuffer name : removed) {
            endSubscription(names.remove(name));
            confirm(request, name);
        }
        if (removed.isEmpty()) {
            confirm(request, /* name= */ null);
        }
        publishCounts();
    }

    private static List<ByteBuffer> namesIn(Arguments request) {
        List<ByteBuffer> names = new ArrayList<>();
        for (int i = 1; i < request.count(); i++) {
            names.add(ByteBuffer.wrap(request.bytes(i)));
        }
        return names;
    }

    private void endSubscription(@Nullable ClientSubscription subscription) {
        if (subscription != null) {
            ClientSubscriptions.of(client).unsubscribe(subscription);
        }
    }

    private void confirm(Arguments request, @Nullable ByteBuffer name) {
        RespWriter out = client.reply();
        out.pushHeader(3);
        out.bulk(request.upperCaseName().toLowerCase(Locale.ROOT));
        if (name == null) {
            out.nullValue();
        } else {
            out.bulk(name.array());
        }
        out.integer(count());
    }

    private void publishCounts() {
        client.session().listensTo(channels.count(), patterns.count());
    }
}
