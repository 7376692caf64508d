package io.sierra.server.commands.subscriptions;

import io.sierra.consumers.monitoring.ConsumerLagCalculator;
import io.sierra.consumers.monitoring.FeedConsumerStatus;
import io.sierra.consumers.subscription.StalenessGuard;
import io.sierra.consumers.subscription.SubscriptionProgress;
import io.sierra.consumers.subscription.SubscriptionProgress.Position;
import io.sierra.protocol.id.StreamId;
import io.sierra.server.access.User;
import io.sierra.server.commands.ArgumentCursor;
import io.sierra.server.commands.CommandDispatcher;
import io.sierra.server.commands.EventLoopCommand;
import io.sierra.server.commands.LongPollReply;
import io.sierra.server.connection.ClientConnection;
import io.sierra.server.resp.Arguments;
import io.sierra.server.resp.CommandRejectedException;
import io.sierra.server.resp.ReplyKey;
import io.sierra.server.resp.RespWriter;
import io.sierra.server.state.KnownPartitionEndsCheck;
import io.sierra.storage.concurrent.OwnedBy;
import java.io.IOException;
import java.util.Comparator;
import java.util.List;
import java.util.OptionalLong;
import java.util.UUID;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * {@code ESUBS [POSITIONS n | GROUPS [STREAM id] | GROUP name [AFTER cursor] [COUNT n] | WORKERS [n
 * [stream]] | REWOUND]}: lists the subscriptions and named pollers of all clients, or the consumer
 * groups, with their progress.
 */
@OwnedBy(OwnedBy.Role.EVENT_LOOP)
final class SubscriptionsCommand extends EventLoopCommand {
    private static final int DEFAULT_POSITIONS = 10;

    private static final ReplyKey SUBSCRIPTION_ID = ReplyKey.of("subscription_id");
    private static final ReplyKey CLIENT_ID = ReplyKey.of("client_id");
    private static final ReplyKey ADDRESS = ReplyKey.of("address");
    private static final ReplyKey NAME = ReplyKey.of("name");
    private static final ReplyKey USER = ReplyKey.of("user");
    private static final ReplyKey GROUP = ReplyKey.of("group");
    private static final ReplyKey IDLE_MS = ReplyKey.of("idle_ms");
    private static final ReplyKey STREAMS = ReplyKey.of("streams");
    private static final ReplyKey PARTITIONS = ReplyKey.of("partitions");
    private static final ReplyKey SENT = ReplyKey.of("sent");
    private static final ReplyKey ACKNOWLEDGED = ReplyKey.of("acknowledged");
    private static final ReplyKey WINDOW = ReplyKey.of("window");
    private static final ReplyKey LAG = ReplyKey.of("lag");
    private static final ReplyKey POSITIONS = ReplyKey.of("positions");
    private static final ReplyKey PARTITION_ID = ReplyKey.of("partition_id");
    private static final ReplyKey STREAM_ID = ReplyKey.of("stream_id");
    private static final ReplyKey NEXT = ReplyKey.of("next");
    private static final ReplyKey END = ReplyKey.of("end");

    /** A subscription and its progress, which is null if it could not be determined. */
    private record SubscriptionStatus(
            ClientSubscription subscription, @Nullable SubscriptionProgress progress) {
        boolean isVisibleTo(@Nullable User limits) {
            return limits == null
                    || (progress != null
                            && progress.positions().stream()
                                    .map(Position::stream)
                                    .allMatch(stream -> stream == null || limits.mayRead(stream)));
        }
    }

    @Override
    protected void answer(ArgumentCursor words, CommandDispatcher client) {
        if (words.takeKeyword("GROUP")) {
            ConsumerGroupReplies.answerPage(words, client);
        } else {
            answer(words.request(), client);
        }
    }

    @Override
    protected void answer(Arguments request, CommandDispatcher client) {
        User limits = client.permissions().userIfRestricted();
        if (request.count() == 2 && request.isKeyword(1, "GROUPS")) {
            ConsumerGroupReplies.answer(client, /* stream= */ null);
            return;
        }
        if (request.count() == 2 && request.isKeyword(1, "REWOUND")) {
            ConsumerGroupReplies.answerRewound(client);
            return;
        }
        if (request.count() == 4
                && request.isKeyword(1, "GROUPS")
                && request.isKeyword(2, "STREAM")) {
            ConsumerGroupReplies.answer(client, request.text(3));
            return;
        }

        if (request.count() >= 2 && request.count() <= 4 && request.isKeyword(1, "WORKERS")) {
            StreamGroupReplies.answer(request, client);
            return;
        }
        boolean isPlain = request.count() == 1;
        if (!isPlain && !(request.count() == 3 && request.isKeyword(1, "POSITIONS"))) {
            throw new CommandRejectedException(
                    "ERR syntax error, expected ESUBS [POSITIONS n] or ESUBS GROUPS or ESUBS"
                        + " WORKERS [n [stream]] or ESUBS GROUP name [AFTER cursor] [COUNT n] or"
                        + " ESUBS REWOUND");
        }
        if (!isPlain && !request.text(2).matches("\\d{1,9}")) {
            throw new CommandRejectedException("ERR POSITIONS must be a non-negative integer");
        }
        int maxPositions = isPlain ? DEFAULT_POSITIONS : Integer.parseInt(request.text(2));
        IncrementalArrayReply reply =
                new IncrementalArrayReply(client, "ask for fewer POSITIONS, or use CLIENT LIST");
        StalenessGuard guard = client.stalenessGuard();
        client.asyncCommand().beginBlocking(() -> find(limits, maxPositions, guard, client, reply));
    }

    /** Collects the subscriptions. May block, because stream ends come from disk or other nodes. */
    private static Runnable find(
            @Nullable User limits,
            int maxPositions,
            StalenessGuard guard,
            CommandDispatcher client,
            IncrementalArrayReply reply) {
        try {
            ConfirmedPartitions confirmed = ConfirmedPartitions.await(client.node(), guard);
            long[] ends = client.node().reader().watermarks(client.node().partitioning());
            ConsumerLagCalculator calculator =
                    ConsumerLagCalculator.forAnyStart(client.node().reader(), ends);
            Function<SubscriptionProgress, OptionalLong> lag =
                    progress ->
                            confirmed.covers(progress)
                                    ? OptionalLong.of(calculator.lagOf(progress))
                                    : OptionalLong.empty();
            SubscriptionRegistry.of(client)
                    .all()
                    .sorted(
                            Comparator.comparingLong((ClientSubscription subscription) ->
                                            subscription.connection().session().id())
                                    .thenComparing(ClientSubscription::id))
                    .map(SubscriptionsCommand::entry)
                    .filter(entry -> entry.isVisibleTo(limits))
                    .forEachOrdered(
                            entry -> reply.add(out -> write(entry, lag, maxPositions, out)));
            addPollers(ends, lag, maxPositions, client, reply);
            return reply::send;
        } catch (CommandRejectedException e) {
            return () -> {
                throw e;
            };
        }
    }

    private static void addPollers(
            long[] ends,
            Function<SubscriptionProgress, OptionalLong> lag,
            int maxPositions,
            CommandDispatcher client,
            IncrementalArrayReply reply) {
        long now = client.commands().groups().clock().nanoTime();
        boolean isLagKnown = KnownPartitionEndsCheck.areAllEndsKnown(client.node());
        client.connectionServices()
                .pollers()
                .statuses(now)
                .forEachOrdered(poller ->
                        reply.add(out -> {
                            write(poller, isLagKnown, now, out);
                            if (isLagKnown) {
                                write(poller.progress(ends), lag, maxPositions, out);
                            }
                        }));
    }

    /** Starts a poller's map, which has the fields of a subscription and {@code idle_ms}. */
    private static void write(
            FeedConsumerStatus poller, boolean hasProgress, long nowNanos, RespWriter out) {
        out.writeMapHeader((hasProgress ? 12 : 6) + (poller.group() == null ? 0 : 1));
        writeIdentity(poller.id(), poller.origin(), poller.name(), poller.group(), out);
        out.writeField(IDLE_MS, TimeUnit.NANOSECONDS.toMillis(poller.idleNanos(nowNanos)));
    }

    private static SubscriptionStatus entry(ClientSubscription subscription) {
        try {
            return new SubscriptionStatus(subscription, subscription.progress());
        } catch (IOException | RuntimeException _) {
            return new SubscriptionStatus(
                    subscription, /* progress= */ null); // do not fail the whole list
        }
    }

    private static void write(
            SubscriptionStatus entry,
            Function<SubscriptionProgress, OptionalLong> lag,
            int maxPositions,
            RespWriter out) {
        ClientSubscription subscription = entry.subscription;
        ClientConnection owner = subscription.connection();
        SubscriptionProgress progress = entry.progress;
        String group = subscription.groupName();
        out.writeMapHeader((progress == null ? 5 : 11) + (group == null ? 0 : 1));
        writeIdentity(
                subscription.id(),
                LongPollReply.originOf(owner),
                owner.session().name(),
                group,
                out);
        if (progress != null) {
            write(progress, lag, maxPositions, out);
        }
    }

    private static void writeIdentity(
            UUID id,
            FeedConsumerStatus.Origin origin,
            String name,
            @Nullable String group,
            RespWriter out) {
        out.writeKey(SUBSCRIPTION_ID);
        out.writeUuid(id.getMostSignificantBits(), id.getLeastSignificantBits());
        out.writeField(CLIENT_ID, origin.clientId());
        out.writeField(ADDRESS, origin.address());
        out.writeField(NAME, name);
        out.writeField(USER, origin.user());
        if (group != null) {
            out.writeField(GROUP, group);
        }
    }

    private static void write(
            SubscriptionProgress progress,
            Function<SubscriptionProgress, OptionalLong> lag,
            int maxPositions,
            RespWriter out) {
        boolean areStreams = progress.positions().stream().anyMatch(item -> item.stream() != null);
        out.writeField(areStreams ? STREAMS : PARTITIONS, progress.positions().size());
        out.writeField(SENT, progress.sentEvents());
        out.writeField(ACKNOWLEDGED, progress.acknowledgedEvents());
        out.writeKey(WINDOW);
        out.writeIntegerIf(progress.window() != Long.MAX_VALUE, progress.window());
        out.writeKey(LAG);
        lag.apply(progress).ifPresentOrElse(out::writeInteger, out::writeNull);
        out.writeKey(POSITIONS);
        List<Position> shown =
                progress.positions().stream()
                        .sorted(Comparator.comparingLong(Position::lag).reversed())
                        .limit(maxPositions)
                        .toList();
        out.writeArray(shown, position -> write(position, out));
    }

    private static void write(Position position, RespWriter out) {
        StreamId stream = position.stream();
        out.writeMapHeader(3);
        if (stream == null) {
            out.writeField(PARTITION_ID, position.partitionId());
        } else {
            out.writeKey(STREAM_ID);
            out.writeBulkString(stream.utf8());
        }
        out.writeKey(NEXT);
        out.writeIntegerIf(position.next() != Position.UNKNOWN, position.next());
        out.writeField(END, position.end());
    }
}
