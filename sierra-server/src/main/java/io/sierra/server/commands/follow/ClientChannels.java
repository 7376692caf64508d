package io.sierra.server.commands.follow;

import io.sierra.protocol.reply.Failure;
import io.sierra.server.commands.Client;
import io.sierra.server.commands.follow.PubSubNames.Listening;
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
 * Channels and patterns of channels that a client listens to. Each name in a command about them is
 * confirmed by a frame {@code >3 command name count}, in RESP2 an array, that counts the channels
 * and patterns of the client.
 *
 * <p>Names are compared by their bytes, options included. Most stand for a subscription to events;
 * the others never get a message, but are listed and counted all the same. A name stays listed when
 * its subscription ends, by EUNSUB or by force, since the client's library still counts it. It gets
 * no message then until it is subscribed once more, which begins anew.
 */
@OwnedBy(OwnedBy.Role.EVENT_LOOP)
public final class ClientChannels implements ClientState {
    private final Client client;
    private final PubSubNames channels;
    private final PubSubNames patterns;

    /** Begins without channels. */
    public ClientChannels(Client client) {
        this.client = client;
        this.channels = new PubSubNames(client.frontEnd().metrics().channels());
        this.patterns = new PubSubNames(client.frontEnd().metrics().patterns());
    }

    /** Returns the channels of a client. */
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

    /** Number of channels and patterns of this client. */
    public int count() {
        return channels.count() + patterns.count();
    }

    @Override
    public long heldBytes() {
        return channels.heldBytes() + patterns.heldBytes();
    }

    /**
     * Whether only a few commands are allowed, so that their replies can be told from messages: in
     * RESP2 both are arrays.
     */
    @Override
    public boolean isRestricted() {
        return count() > 0 && client.session().version() == RespVersion.RESP2;
    }

    void subscribe(Arguments request) {
        requireRight(/* arePatterns= */ false, request);
        subscribe(request, channels, name -> PubSubTarget.ofChannel(name, client.node().keyRule()));
    }

    void subscribeByPattern(Arguments request) {
        requireRight(/* arePatterns= */ true, request);
        int partitionCount = client.node().partitioning().partitionCount();
        subscribe(request, patterns, name -> PubSubTarget.ofPattern(name, partitionCount));
    }

    void unsubscribe(Arguments request) {
        unsubscribe(request, channels);
    }

    void unsubscribeByPattern(Arguments request) {
        unsubscribe(request, patterns);
    }

    private void requireRight(boolean arePatterns, Arguments request) {
        if (!client.access().mayHear(arePatterns, request)) {
            throw new RefusedException(ClientAccess.NO_CHANNEL);
        }
    }

    /** Forgets all names; their subscriptions have been ended. */
    public void clear() {
        channels.all().forEach(channels::remove);
        patterns.all().forEach(patterns::remove);
        publishCounts();
    }

    /** Subscribes to all of the names or, if one of them is refused, to none. */
    private void subscribe(
            Arguments request, PubSubNames names, Function<byte[], PubSubTarget> targets) {
        Map<ByteBuffer, Listening> opened = new LinkedHashMap<>();
        for (int i = 1; i < request.count(); i++) {
            ByteBuffer name = ByteBuffer.wrap(request.bytes(i));
            if (!names.isHeard(name) && !opened.containsKey(name)) {
                Failure problem = open(name, targets.apply(request.bytes(i)), opened);
                if (problem != null) {
                    opened.values().forEach(listening -> endSubscription(listening.subscription()));
                    throw new RefusedException(problem);
                }
            }
        }
        confirm(request, names, opened);
        for (Listening listening : opened.values()) {
            ClientSubscription subscription = listening.subscription();
            if (subscription != null) {
                subscription.feed().start();
            }
        }
    }

    /** Adds a name to {@code opened}; returns why it cannot be listened to, or null. */
    private @Nullable Failure open(
            ByteBuffer name, PubSubTarget target, Map<ByteBuffer, Listening> opened) {
        return switch (target) {
            case PubSubTarget.Refused(var failure) -> failure;
            case PubSubTarget.Silence() -> {
                opened.put(name, new Listening(/* subscription= */ null));
                yield null;
            }
            case PubSubTarget.Events(var command, var filter, var format) -> {
                Failure problem = client.node().subscriptions().problemWith(command);
                if (problem == null) {
                    ClientSubscription subscription =
                            ClientSubscriptions.of(client).open(command, filter, format);
                    opened.put(name, new Listening(subscription));
                }
                yield problem;
            }
        };
    }

    private void confirm(Arguments request, PubSubNames names, Map<ByteBuffer, Listening> opened) {
        for (int i = 1; i < request.count(); i++) {
            ByteBuffer name = ByteBuffer.wrap(request.bytes(i));
            Listening listening = opened.get(name);
            if (listening != null) {
                names.put(name, listening);
            }
            confirm(request, name);
        }
        publishCounts();
    }

    /** Ends the named ones, or all; no message follows the confirmation of a name. */
    private void unsubscribe(Arguments request, PubSubNames names) {
        List<ByteBuffer> leaving = request.count() == 1 ? names.all() : namesIn(request);
        for (ByteBuffer name : leaving) {
            endSubscription(names.remove(name));
            confirm(request, name);
        }
        if (leaving.isEmpty()) {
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
