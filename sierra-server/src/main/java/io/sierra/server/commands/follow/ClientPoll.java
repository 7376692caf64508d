package io.sierra.server.commands.follow;

import io.netty.util.concurrent.ScheduledFuture;
import io.sierra.cluster.Node;
import io.sierra.cluster.subscription.EventFilter;
import io.sierra.cluster.subscription.LongPoll;
import io.sierra.cluster.subscription.PollSearch;
import io.sierra.protocol.command.Command.Poll;
import io.sierra.protocol.command.Command.ReadPartitions;
import io.sierra.protocol.command.Command.ReadStreams;
import io.sierra.protocol.command.Command.StreamStart;
import io.sierra.protocol.id.StreamId;
import io.sierra.protocol.reply.Failure;
import io.sierra.server.commands.Client;
import io.sierra.server.connection.RefusedException;
import io.sierra.server.connection.Request;
import io.sierra.server.resp.ErrorReplies;
import io.sierra.storage.concurrent.OwnedBy;
import java.util.List;
import java.util.Objects;
import java.util.PrimitiveIterator;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * The read of a client that waits for events, by EREAD or EPREAD. There is at most one: as in
 * Redis, nothing further of the client is carried out before it is answered.
 */
@OwnedBy(OwnedBy.Role.EVENT_LOOP)
public final class ClientPoll {
    private final Client client;
    private final int maxBlockMillis;
    private @Nullable PendingPoll pending;
    private @Nullable LongPoll poll;

    /** Ends the wait; null if the poll does not wait. */
    private @Nullable ScheduledFuture<?> deadline;

    /** Begins without a poll. */
    public ClientPoll(Client client) {
        this.client = client;
        this.maxBlockMillis = client.frontEnd().options().maxBlockMillis();
    }

    /**
     * The request of a poll.
     *
     * @param filter for the events that are wanted; unless it is {@link EventFilter#ALL}, the reply
     *     tells where to go on
     * @param text that they have to contain, with the same effect; empty: none
     */
    static Request.Follow request(Poll command, EventFilter filter, String text, Client client) {
        List<StreamId> streams =
                command instanceof ReadStreams(var starts, _, _)
                        ? starts.stream().map(StreamStart::streamId).toList()
                        : List.of();
        return new Request.Follow(
                streams,
                () -> client.node().subscriptions().latestOf(command),
                () -> client.poll().begin(command, filter, text));
    }

    private void begin(Poll command, EventFilter filter, String text) {
        Poll seen = client.access().seen(command);
        Failure problem = problemWith(seen);
        if (problem != null) {
            throw new RefusedException(problem);
        }
        boolean tellsNext = filter != EventFilter.ALL || !text.isEmpty();
        boolean mayMeetHidden =
                client.access().limits() != null && command instanceof ReadPartitions;
        PollSearch search = new PollSearch(text, /* isAfterFilter= */ mayMeetHidden);
        PendingPoll reply =
                new PendingPoll(
                        client.connection(),
                        client.frontEnd(),
                        Objects.requireNonNull(client.current()),
                        command,
                        tellsNext,
                        this::onDone);
        LongPoll opened =
                client.node()
                        .subscriptions()
                        .open(seen, client.access().seen(filter), search, tellsNext, reply);
        pending = reply;
        poll = opened;
        client.connection().add(reply);
        client.answerLater();
        opened.start();
        if (client.connection().inputEnded()) {
            opened.endWait();
        } else if (command.blockMillis() != Poll.NO_WAIT) {
            deadline = schedule(opened, command.blockMillis());
        }
    }

    /** Whether a poll is under way. */
    public boolean isPending() {
        return pending != null;
    }

    /** Memory that the poll takes, roughly. */
    public long heldBytes() {
        LongPoll current = poll;
        return current == null ? 0 : current.heldBytes();
    }

    /** Forgets the poll, which has been answered. */
    private void onDone() {
        ScheduledFuture<?> timer = deadline;
        if (timer != null) {
            timer.cancel(false);
        }
        deadline = null;
        pending = null;
        poll = null;
    }

    /** Answers the poll with what there is, since the client may have gone. */
    public void endWait() {
        LongPoll current = poll;
        if (current != null) {
            current.endWait();
        }
    }

    /**
     * Ends the poll that is under way.
     *
     * @param reason for the client; null if nobody is left to be told
     */
    public void cancel(@Nullable Failure reason) {
        LongPoll current = poll;
        if (current == null || !current.cancel()) {
            // Nothing is under way, or its answer comes any moment.
            return;
        }
        if (reason == null) {
            onDone();
        } else {
            PendingPoll reply = Objects.requireNonNull(pending);
            reply.fail(ErrorReplies.of(reason));
            reply.onEventLoop();
        }
    }

    private ScheduledFuture<?> schedule(LongPoll opened, long blockMillis) {
        long millis = blockMillis == 0 ? maxBlockMillis : Math.min(blockMillis, maxBlockMillis);
        return client.connection()
                .eventLoop()
                .schedule(opened::endWait, millis, TimeUnit.MILLISECONDS);
    }

    private @Nullable Failure problemWith(Poll command) {
        Node node = client.node();
        Failure problem = node.subscriptions().problemWith(command);
        PrimitiveIterator.OfInt partitionIds = command.partitionsIn(node.partitioning()).iterator();
        while (problem == null && partitionIds.hasNext()) {
            problem = node.failureOf(partitionIds.nextInt());
        }
        return problem;
    }
}
