package io.sierra.server.commands.follow;

import io.netty.util.concurrent.ScheduledFuture;
import io.sierra.cluster.Node;
import io.sierra.cluster.internal.PollControl;
import io.sierra.cluster.subscription.EventFilter;
import io.sierra.cluster.subscription.LongPoll;
import io.sierra.cluster.subscription.PollSearch;
import io.sierra.cluster.subscription.StartSearch;
import io.sierra.protocol.command.Command.Poll;
import io.sierra.protocol.command.Command.ReadPartitions;
import io.sierra.protocol.command.Command.ReadStreams;
import io.sierra.protocol.command.Command.StreamStart;
import io.sierra.protocol.id.StreamId;
import io.sierra.protocol.internal.Internal;
import io.sierra.protocol.reply.Failure;
import io.sierra.server.commands.Client;
import io.sierra.server.commands.internal.ClientState;
import io.sierra.server.commands.internal.PollReply;
import io.sierra.server.connection.RefusedException;
import io.sierra.server.connection.Request;
import io.sierra.server.resp.ErrorReplies;
import io.sierra.server.resp.internal.EventFields;
import io.sierra.storage.concurrent.OwnedBy;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.PrimitiveIterator;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * A client's blocking read (EREAD, EPREAD, EFEED or XREAD). A client has at most one, because, as
 * in Redis, its further commands wait until the read is answered.
 */
@OwnedBy(OwnedBy.Role.EVENT_LOOP)
public final class ClientPoll implements ClientState {
    /** The timeout of a poll that needs no timer: it never blocks, or blocks indefinitely. */
    private static final long NO_DEADLINE = Poll.NO_WAIT;

    private static final EventFilter NOT_ERASED = event -> !event.isErased();

    private final Client client;
    private final int maxBlockMillis;
    private @Nullable PollReply pending;
    private @Nullable PollControl poll;

    /** The memory of the stream ids and event names of {@link #poll}. */
    private long requestBytes;

    /** The timer that ends the wait, or null. */
    private @Nullable ScheduledFuture<?> deadline;

    /** The first stream that a full reply to XREAD left out, or null. */
    private @Nullable StreamId leftOut;

    public ClientPoll(Client client) {
        this.client = client;
        this.maxBlockMillis = client.frontEnd().options().maxBlockMillis();
    }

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
     * Returns the request for EREAD or EPREAD. With a filter or search text, the reply includes the
     * positions at which to continue.
     *
     * @param text the text that events must contain, or empty
     * @param skipper hides the {@code $pending-} records of partitions; null to return them
     */
    static Request.Follow request(
            Poll command,
            EventFilter filter,
            String text,
            EventFields fields,
            @Nullable PendingRecordSkipper skipper,
            Client client) {
        List<StreamId> streams =
                command instanceof ReadStreams(var starts, _, _)
                        ? starts.stream().map(StreamStart::streamId).toList()
                        : List.of();
        return new Request.Follow(
                streams,
                () -> client.node().subscriptions().latestOf(command),
                () -> of(client).begin(command, filter, text, fields, skipper));
    }

    /**
     * Returns the request for XREAD, which skips erased events and has no upper limit on its
     * timeout.
     *
     * @param starts searches that override the command's start positions, by stream index
     */
    public static Request.Follow ofEntries(
            ReadStreams command, Map<Integer, StartSearch> starts, Client client) {
        return new Request.Follow(
                command.streams().stream().map(StreamStart::streamId).toList(),
                () -> client.node().subscriptions().latestOf(command),
                () -> of(client).beginEntries(command, starts));
    }

    private void begin(
            Poll command,
            EventFilter filter,
            String text,
            EventFields fields,
            @Nullable PendingRecordSkipper skipper) {
        Poll seen = authorize(command);
        EventFilter wanted = client.access().seen(filter);
        if (skipper != null && seen instanceof ReadPartitions partitions) {
            seen = skipper.skipKnown(partitions, client.node().partitioning());
            wanted = skipper.hideFrom(wanted);
        }
        boolean includesNext = filter != EventFilter.ALL || !text.isEmpty();
        boolean mayReadHiddenStreams =
                client.access().limits() != null && command instanceof ReadPartitions;
        PollSearch search = new PollSearch(text, /* isAfterFilter= */ mayReadHiddenStreams);
        PendingPoll reply = newReply(command, includesNext, /* asEntries= */ false, fields);
        LongPoll opened =
                client.node().subscriptions().open(seen, wanted, search, includesNext, reply);
        startWithLimit(opened, reply, command.blockMillis());
    }

    /** Starts a poll that waits for at most {@code limits.max_block_ms}. */
    @Internal
    public void startWithLimit(PollControl opened, PollReply reply, long blockMillis) {
        start(
                opened,
                reply,
                blockMillis == 0 ? maxBlockMillis : Math.min(blockMillis, maxBlockMillis));
    }

    /** Begins XREAD with the stream that the last full reply left out, so that none starves. */
    private void beginEntries(ReadStreams command, Map<Integer, StartSearch> starts) {
        List<StreamStart> streams = command.streams();
        int first =
                leftOut == null
                        ? -1
                        : streams.stream().map(StreamStart::streamId).toList().indexOf(leftOut);
        if (first < 0) {
            beginInOrder(command, starts);
            return;
        }
        leftOut = null;
        List<StreamStart> rotated = new ArrayList<>(streams);
        Collections.rotate(rotated, -first);
        Map<Integer, StartSearch> rotatedStarts = new HashMap<>();
        starts.forEach((index, search) ->
                rotatedStarts.put(Math.floorMod(index - first, streams.size()), search));
        beginInOrder(
                new ReadStreams(rotated, command.count(), command.blockMillis()), rotatedStarts);
    }

    private void beginInOrder(ReadStreams command, Map<Integer, StartSearch> starts) {
        ReadStreams seen = (ReadStreams) authorize(command);
        PendingPoll reply =
                newReply(
                        command, /* includesNext= */ false, /* asEntries= */ true, EventFields.MAP);
        EventFilter filter = client.access().seen(NOT_ERASED);
        LongPoll opened = client.node().subscriptions().open(seen, starts, filter, reply);
        start(opened, reply, command.blockMillis() == 0 ? NO_DEADLINE : command.blockMillis());
        reply.whenAnswered(() -> {
            onDone();
            StreamId next = reply.firstLeftOut();
            leftOut = next == null ? leftOut : next;
        });
    }

    /** Applies the client's permissions to the poll and validates the result. */
    private Poll authorize(Poll command) {
        Poll seen = client.access().seen(command);
        Failure problem = problemWith(seen);
        if (problem != null) {
            throw new RefusedException(problem);
        }
        return seen;
    }

    private PendingPoll newReply(
            Poll command, boolean includesNext, boolean asEntries, EventFields fields) {
        return new PendingPoll(
                client.connection(),
                client.frontEnd(),
                Objects.requireNonNull(client.current()),
                command,
                includesNext,
                asEntries,
                fields);
    }

    private void start(PollControl opened, PollReply reply, long waitMillis) {
        reply.whenAnswered(this::onDone);
        pending = reply;
        requestBytes = client.connection().requestBytes();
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

    public boolean isPending() {
        return pending != null;
    }

    @Override
    public long heldBytes() {
        PollControl current = poll;
        return current == null ? 0 : current.heldBytes() + requestBytes;
    }

    private void onDone() {
        ScheduledFuture<?> timer = deadline;
        if (timer != null) {
            timer.cancel(false);
        }
        deadline = null;
        pending = null;
        poll = null;
    }

    @Override
    public void endWait() {
        PollControl current = poll;
        if (current != null) {
            current.endWait();
        }
    }

    /** Cancels any in-flight poll, replying with {@code reason} unless that is null. */
    public void cancel(@Nullable Failure reason) {
        PollControl current = poll;
        if (current == null || !current.cancel()) {
            // No poll is in flight, or its reply is already on the way.
            return;
        }
        if (reason == null) {
            onDone();
        } else {
            PollReply reply = Objects.requireNonNull(pending);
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
