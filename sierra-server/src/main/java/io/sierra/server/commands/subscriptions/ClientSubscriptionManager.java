package io.sierra.server.commands.subscriptions;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.sierra.consumers.groups.GroupException;
import io.sierra.consumers.subscription.EventFilter;
import io.sierra.consumers.subscription.EventFilterFactory;
import io.sierra.consumers.subscription.GapSettings;
import io.sierra.protocol.command.Command.StreamStart;
import io.sierra.protocol.command.Command.Subscribe;
import io.sierra.protocol.command.Command.SubscribePartitions;
import io.sierra.protocol.command.Command.SubscribeStreams;
import io.sierra.protocol.consumer.StreamPrefixes;
import io.sierra.protocol.id.StreamId;
import io.sierra.protocol.reply.Failure;
import io.sierra.server.commands.ClientCommandState;
import io.sierra.server.commands.CommandDispatcher;
import io.sierra.server.commands.GroupCommandSupport;
import io.sierra.server.commands.push.DefaultPushFormat;
import io.sierra.server.commands.push.PushFormat;
import io.sierra.server.connection.ConsumerPosition;
import io.sierra.server.connection.Request;
import io.sierra.server.resp.CommandRejectedException;
import io.sierra.server.resp.ErrorReplies;
import io.sierra.server.resp.RespVersion;
import io.sierra.server.resp.RespWriter;
import io.sierra.storage.check.SegmentFile.Kind;
import io.sierra.storage.concurrent.OwnedBy;
import java.io.IOException;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * Opens, tracks and ends the event subscriptions of one client connection, and accounts for their
 * memory.
 */
@OwnedBy(OwnedBy.Role.EVENT_LOOP)
public final class ClientSubscriptionManager implements ClientCommandState {
    private static final String NO_PUSHES =
            "NOPROTO this command needs RESP3 push messages: send HELLO 3 first, or use SUBSCRIBE"
                + " sierra:stream:<id>, SUBSCRIBE sierra:all, EREAD or EPREAD, which work in RESP2";

    private final CommandDispatcher client;

    private final SubscriptionRegistry registry;

    private final Map<UUID, ClientSubscription> subscriptions = new LinkedHashMap<>();
    private long heldBytes;

    public ClientSubscriptionManager(CommandDispatcher client) {
        this.client = client;
        this.registry = SubscriptionRegistry.of(client);
    }

    public static ClientSubscriptionManager of(CommandDispatcher client) {
        return client.getOrCreateState(
                Kind.SUBSCRIPTIONS,
                ClientSubscriptionManager.class,
                ClientSubscriptionManager::new);
    }

    @Override
    public boolean isBusy() {
        return count() > 0;
    }

    @Override
    public void cancelAll(@Nullable Failure reason) {
        endAll(reason == null ? null : ErrorReplies.of(reason));
    }

    public int count() {
        return subscriptions.size();
    }

    @Override
    public long heldBytes() {
        return heldBytes;
    }

    /** Returns the streams that a subscription names. */
    static List<StreamId> streamsOf(Subscribe command) {
        return command instanceof SubscribeStreams(var starts, _, _)
                ? starts.stream().map(StreamStart::streamId).toList()
                : List.of();
    }

    static Request.Follow request(Subscribe command, GapOptions gaps, CommandDispatcher client) {
        return Request.Follow.ofConsumer(
                        streamsOf(command),
                        () -> client.subscriptions().partitionsReadFromLatest(command),
                        () -> of(client).subscribe(command, gaps))
                .withResumePositions(
                        () -> ConsumerPosition.of(command, client.node().partitioning()));
    }

    static Request.Follow request(
            String group, SubscribePartitions command, GapOptions gaps, CommandDispatcher client) {
        return Request.Follow.ofConsumer(
                List.of(),
                IntStream::empty, // only a new group resolves LATEST
                () -> of(client).join(group, command, gaps));
    }

    /** Joins a consumer group. The reply is sent once the membership is committed. */
    private void join(String group, SubscribePartitions command, GapOptions gaps) {
        int partitions = client.node().partitioning().partitionCount();
        requireSubscribable(client.subscriptions().checkSourceLimit(partitions));
        for (String prefix : StreamPrefixes.ofUtf8(command.options().streamPrefixes()).each()) {
            GroupCommandSupport.requirePermissions(client, group, prefix.getBytes(UTF_8));
        }
        ClientSubscription subscription =
                new ClientSubscription(
                        client.connection(), PushFormat.of(command.options()), this::forget);
        ConsumerGroupMemberFeed feed =
                new ConsumerGroupMemberFeed(
                        group,
                        client.session().name(),
                        client.commands().groups(),
                        client.subscriptions(),
                        client.stalenessGuard(),
                        command,
                        gaps.settingsByStart(command.options(), client),
                        subscription);
        subscription.bind(feed);
        add(subscription, feed.heldBytes());
        client.asyncCommand()
                .beginBlocking(() -> {
                    try {
                        feed.join();
                        return () -> {
                            confirm(feed.id(), command.options().pushKind() == null);
                            feed.start();
                        };
                    } catch (GroupException | IOException | RuntimeException e) {
                        return () -> {
                            forget(subscription);
                            throw GroupCommandSupport.toCommandError(e);
                        };
                    }
                });
    }

    private void requireSubscribable(@Nullable Failure problem) {
        client.session().enablePushesIfInteractive();
        if (client.session().version() != RespVersion.RESP3) {
            throw new CommandRejectedException(NO_PUSHES);
        }
        Failure reason = problem != null ? problem : client.stalenessGuard().isolationFailure();
        CommandRejectedException.throwIfPresent(reason);
    }

    private void subscribe(Subscribe command, GapOptions gaps) {
        requireSubscribable(client.subscriptions().validate(command));
        requireSubscribable(reserve(bytesOf(command)));
        PushFormat format = PushFormat.of(command.options());
        ClientSubscription opened =
                open(
                        command,
                        gaps.filter(command.options()),
                        gaps.settings(command.options(), client),
                        format);
        confirm(opened.id(), command.options().pushKind() == null);
        opened.feed().start();
    }

    /** Returns the memory that a subscription holds until it ends. */
    long bytesOf(Subscribe command) {
        return SubscriptionMemoryEstimator.of(
                command, client.node().partitioning().partitionCount());
    }

    /** Reserves memory for the subscriptions of the current command; returns null on success. */
    @Nullable Failure reserve(long bytes) {
        return client.connection().reserveMemory(bytes, bytes);
    }

    /** Opens a validated subscription. The caller sends the reply and then starts the feed. */
    ClientSubscription open(
            Subscribe command, EventFilter filter, GapSettings gaps, PushFormat format) {
        ClientSubscription subscription =
                new ClientSubscription(client.connection(), format, this::forget);
        EventFilter wanted =
                client.permissions()
                        .restrictToReadable(
                                EventFilterFactory.excludeInternalStreams(command, filter));
        subscription.bind(
                client.subscriptions()
                        .open(command, wanted, gaps, client.stalenessGuard(), subscription));
        add(subscription, bytesOf(command));
        return subscription;
    }

    private void add(ClientSubscription subscription, long bytes) {
        subscriptions.put(subscription.id(), subscription);
        subscription.setHeldBytes(bytes);
        heldBytes += bytes;
        registry.add(subscription);
    }

    private void confirm(UUID id, boolean withPush) {
        RespWriter out = client.replyWriter();
        if (withPush) {
            DefaultPushFormat.writeSubscribeConfirmation(id, subscriptions.size(), out);
        } else {
            out.writeUuid(id.getMostSignificantBits(), id.getLeastSignificantBits());
        }
    }

    /** Returns the subscription with this id, whichever client owns it. */
    ClientSubscription find(UUID id) {
        ClientSubscription subscription = registry.get(id);
        if (subscription == null) {
            throw new CommandRejectedException(new Failure.NoSuchSubscription());
        }
        return subscription;
    }

    /** Ends a subscription of any client, without sending an error to its owner. */
    void unsubscribe(ClientSubscription subscription) {
        subscription.cancel();
        registry.remove(subscription);
        if (subscription.connection() == client.connection()) {
            remove(subscription);
        } else {
            subscription.connection().eventLoop().execute(subscription::forget);
        }
    }

    private void forget(ClientSubscription subscription) {
        subscription.cancel();
        registry.remove(subscription);
        remove(subscription);
    }

    private void remove(ClientSubscription subscription) {
        if (subscriptions.remove(subscription.id()) != null) {
            heldBytes -= subscription.heldBytes();
        }
    }

    /** Ends all subscriptions, sending each the error {@code reason} unless that is null. */
    public void endAll(@Nullable String reason) {
        for (ClientSubscription subscription : subscriptions.values()) {
            subscription.cancel();
            registry.remove(subscription);
            if (reason != null) {
                subscription.writeError(reason, client.replyWriter());
            }
        }
        subscriptions.clear();
        heldBytes = 0;
    }
}
