package io.sierra.server.commands.follow;

import io.netty.util.concurrent.ScheduledFuture;
import io.sierra.cluster.Node;
import io.sierra.cluster.subscription.EventFilter;
import io.sierra.cluster.subscription.LongPoll;
import io.sierra.cluster.subscription.PollSearch;
import io.sierra.cluster.subscription.StartSearch;
import io.sierra.protocol.command.Command.Poll;
import io.sierra.protocol.command.Command.ReadPartitions;
import io.sierra.protocol.command.Command.ReadStreams;
import io.sierra.protocol.command.Command.StreamStart;
import io.sierra.protocol.id.StreamId;
import io.sierra.protocol.reply.Failure;
import io.sierra.server.commands.Client;
import io.sierra.server.commands.internal.ClientState;
import io.sierra.server.connection.RefusedException;
import io.sierra.server.connection.Request;
import io.sierra.server.resp.ErrorReplies;
import io.sierra.storage.concurrent.OwnedBy;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.PrimitiveIterator;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * The read of a client that waits for events, by EREAD, EPREAD or XREAD. There is at most one: as
 * in Redis, nothing further of the client is carried out before it is answered.
 */
@OwnedBy(OwnedBy.Role.EVENT_LOOP)
public final class ClientPoll implements ClientState {
    /** Wait of a poll that needs no timer: it does not wait at all, or without end. */
    private static final long NO_DEADLINE = Poll.NO_WAIT;

    private static final EventFilter NOT_ERASED = event -> !event.isErased();

    private final Client client;
    private final int maxBlockMillis;
    private @Nullable PendingPoll pending;
    private @Nullable LongPoll poll;

    /** Ends the wait; null if there is no timer. */
    private @Nullable ScheduledFuture<?> deadline;

    /** Begins without a poll. */
    public ClientPoll(Client client) {
        this.client = client;
        this.maxBlockMillis = client.frontEnd().options().maxBlockMillis();
    }

    /** Returns the blocking read of a client. */
    public static ClientPoll of(Client client) {
        return client.state(Kind.POLL, ClientPoll.class, ClientPoll::new);
    }

    @Override
    public boolean isBusy() {
        return isPending();
    }

    @Override
    public boolean isWaiting() {
        return isPending();
    }

    @Override
    public void end(@Nullable Failure reason) {
        cancel(reason);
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
                () -> of(client).begin(command, filter, text));
    }

    /**
     * The request of a poll for entries as Redis has them: erased events are left out, and it waits
     * as long as it is told to.
     *
     * @param starts searches in place of the starts of the command, by the index of the stream
     */
    public static Request.Follow ofEntries(
            ReadStreams command, Map<Integer, StartSearch> starts, Client client) {
        return new Request.Follow(
                command.streams().stream().map(StreamStart::streamId).toList(),
                () -> client.node().subscriptions().latestOf(command),
                () -> of(client).beginEntries(command, starts));
    }

    private void begin(Poll command, EventFilter filter, String text) {
        Poll seen = allowed(command);
        boolean tellsNext = filter != EventFilter.ALL || !text.isEmpty();
        boolean mayMeetHidden =
                client.access().limits() != null && command instanceof ReadPartitions;
        PollSearch search = new PollSearch(text, /* isAfterFilter= */ mayMeetHidden);
        PendingPoll reply = newReply(command, tellsNext, /* showsEntries= */ false);
        LongPoll opened =
                client.node()
                        .subscriptions()
                        .open(seen, client.access().seen(filter), search, tellsNext, reply);
        long millis = command.blockMillis();
        start(opened, reply, millis == 0 ? maxBlockMillis : Math.min(millis, maxBlockMillis));
    }

    private void beginEntries(ReadStreams command, Map<Integer, StartSearch> starts) {
        ReadStreams seen = (ReadStreams) allowed(command);
        PendingPoll reply = newReply(command, /* tellsNext= */ false, /* showsEntries= */ true);
        EventFilter filter = client.access().seen(NOT_ERASED);
        LongPoll opened = client.node().subscriptions().open(seen, starts, filter, reply);
        start(opened, reply, command.blockMillis() == 0 ? NO_DEADLINE : command.blockMillis());
    }

    /** The poll to carry out for this client, unless it is refused. */
    private Poll allowed(Poll command) {
        Poll seen = client.access().seen(command);
        Failure problem = problemWith(seen);
        if (problem != null) {
            throw new RefusedException(problem);
        }
        return seen;
    }

    private PendingPoll newReply(Poll command, boolean tellsNext, boolean showsEntries) {
        return new PendingPoll(
                client.connection(),
                client.frontEnd(),
                Objects.requireNonNull(client.current()),
                command,
                tellsNext,
                showsEntries,
                this::onDone);
    }

    private void start(LongPoll opened, PendingPoll reply, long waitMillis) {
        pending = reply;
        poll = opened;
        client.connection().add(reply);
        client.answerLater();
        opened.start();
        if (client.connection().inputEnded()) {
            opened.endWait();
        } else if (waitMillis != NO_DEADLINE) {
            deadline =
                    client.connection()
                            .eventLoop()
                            .schedule(opened::endWait, waitMillis, TimeUnit.MILLISECONDS);
        }
    }

    /** Whether a poll is under way. */
    public boolean isPending() {
        return pending != null;
    }

    @Override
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
    @Override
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
