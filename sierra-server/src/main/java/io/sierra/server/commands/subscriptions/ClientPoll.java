package io.sierra.server.commands.subscriptions;

import io.netty.util.concurrent.ScheduledFuture;
import io.sierra.cluster.Node;
import io.sierra.consumers.subscription.EventFilter;
import io.sierra.consumers.subscription.LongPoll;
import io.sierra.consumers.subscription.LongPollTextFilter;
import io.sierra.consumers.subscription.StartVersionFinder;
import io.sierra.protocol.command.Command.Poll;
import io.sierra.protocol.command.Command.ReadPartitions;
import io.sierra.protocol.command.Command.ReadStreams;
import io.sierra.protocol.command.Command.StreamStart;
import io.sierra.protocol.id.StreamId;
import io.sierra.protocol.reply.Failure;
import io.sierra.server.commands.ClientCommandState;
import io.sierra.server.commands.CommandDispatcher;
import io.sierra.server.commands.LongPollReply;
import io.sierra.server.connection.ConsumerPosition;
import io.sierra.server.connection.Request;
import io.sierra.server.resp.CommandRejectedException;
import io.sierra.server.resp.ErrorReplies;
import io.sierra.server.resp.EventReplyFormat;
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
 * Manages the blocking read (EREAD, EPREAD, EFEED or XREAD) of one client: starts it, times it out
 * and cancels it. A client has at most one, because, as in Redis, its further commands wait until
 * the read is answered.
 */
@OwnedBy(OwnedBy.Role.EVENT_LOOP)
public final class ClientPoll implements ClientCommandState {
    /** The timeout of a poll that needs no timer: it never blocks, or blocks indefinitely. */
    private static final long NO_DEADLINE = Poll.NO_WAIT;

    private static final EventFilter NOT_ERASED = event -> !event.isErased();

    private final CommandDispatcher client;
    private final int maxBlockMillis;
    private @Nullable LongPollReply pending;
    private @Nullable LongPoll poll;

    /** The memory of the stream ids and event names of {@link #poll}. */
    private long requestBytes;

    /** The timer that ends the wait, or null. */
    private @Nullable ScheduledFuture<?> deadline;

    /** The first stream that a full reply to XREAD left out, or null. */
    private @Nullable StreamId leftOut;

    public ClientPoll(CommandDispatcher client) {
        this.client = client;
        this.maxBlockMillis = client.connectionServices().options().reads().maxBlockMillis();
    }

    public static ClientPoll of(CommandDispatcher client) {
        return client.getOrCreateState(Kind.POLL, ClientPoll.class, ClientPoll::new);
    }

    @Override
    public boolean isBusy() {
        return pending != null;
    }

    @Override
    public boolean blocksNextRequest() {
        return pending != null;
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
            EventReplyFormat fields,
            @Nullable SystemRecordSkipper skipper,
            CommandDispatcher client) {
        List<StreamId> streams =
                command instanceof ReadStreams(var starts, _, _)
                        ? starts.stream().map(StreamStart::streamId).toList()
                        : List.of();
        return Request.Follow.ofConsumer(
                        streams,
                        () -> client.subscriptions().partitionsReadFromLatest(command),
                        () -> of(client).begin(command, filter, text, fields, skipper))
                .withResumePositions(
                        () -> ConsumerPosition.of(command, client.node().partitioning()));
    }

    /**
     * Returns the request for XREAD, which skips erased events and has no upper limit on its
     * timeout.
     *
     * @param starts searches that override the command's start positions, by stream index
     */
    public static Request.Follow xreadRequest(
            ReadStreams command,
            Map<Integer, StartVersionFinder> starts,
            CommandDispatcher client) {
        return Request.Follow.ofConsumer(
                command.streams().stream().map(StreamStart::streamId).toList(),
                () -> client.subscriptions().partitionsReadFromLatest(command),
                () -> of(client).beginEntries(command, starts));
    }

    private void begin(
            Poll command,
            EventFilter filter,
            String text,
            EventReplyFormat fields,
            @Nullable SystemRecordSkipper skipper) {
        CommandRejectedException.throwIfPresent(problemWith(command));
        Poll poll = command;
        EventFilter wanted = client.permissions().restrictToReadable(filter);
        if (skipper != null && command instanceof ReadPartitions partitions) {
            poll = skipper.skipKnown(partitions, client.node().partitioning());
            wanted = skipper.hideFrom(wanted);
        }
        boolean includesNext = !EventFilter.ALL.equals(filter) || !text.isEmpty();
        boolean mayReadHiddenStreams =
                client.permissions().userIfRestricted() != null
                        && command instanceof ReadPartitions;
        LongPollTextFilter search =
                new LongPollTextFilter(text, /* isAfterFilter= */ mayReadHiddenStreams);
        PendingPoll reply = newReply(command, includesNext, /* asEntries= */ false, fields);
        LongPoll opened =
                client.subscriptions()
                        .open(poll, wanted, search, includesNext, client.stalenessGuard(), reply);
        startWithCappedTimeout(opened, reply, command.blockMillis());
    }

    /** Starts a poll that waits for at most {@code limits.max_block_ms}. */
    public void startWithCappedTimeout(LongPoll opened, LongPollReply reply, long blockMillis) {
        start(
                opened,
                reply,
                blockMillis == 0 ? maxBlockMillis : Math.min(blockMillis, maxBlockMillis));
    }

    /** Begins XREAD with the stream that the last full reply left out, so that none starves. */
    private void beginEntries(ReadStreams command, Map<Integer, StartVersionFinder> starts) {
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
        Map<Integer, StartVersionFinder> rotatedStarts = new HashMap<>();
        starts.forEach((index, search) ->
                rotatedStarts.put(Math.floorMod(index - first, streams.size()), search));
        beginInOrder(
                new ReadStreams(rotated, command.count(), command.blockMillis()), rotatedStarts);
    }

    private void beginInOrder(ReadStreams command, Map<Integer, StartVersionFinder> starts) {
        CommandRejectedException.throwIfPresent(problemWith(command));
        PendingPoll reply =
                newReply(
                        command,
                        /* includesNext= */ false,
                        /* asEntries= */ true,
                        EventReplyFormat.MAP);
        EventFilter filter = client.permissions().restrictToReadable(NOT_ERASED);
        LongPoll opened =
                client.subscriptions()
                        .open(command, starts, filter, client.stalenessGuard(), reply);
        start(opened, reply, command.blockMillis() == 0 ? NO_DEADLINE : command.blockMillis());
        reply.setCompletionAction(() -> {
            onDone();
            StreamId next = reply.firstLeftOut();
            leftOut = next == null ? leftOut : next;
        });
    }

    private PendingPoll newReply(
            Poll command, boolean includesNext, boolean asEntries, EventReplyFormat fields) {
        return new PendingPoll(
                client.connection(),
                client.connectionServices(),
                Objects.requireNonNull(client.currentCommand()),
                command,
                includesNext,
                asEntries,
                fields);
    }

    private void start(LongPoll opened, LongPollReply reply, long waitMillis) {
        reply.setCompletionAction(this::onDone);
        pending = reply;
        requestBytes = client.connection().lastRequestBytes();
        poll = opened;
        client.connection().enqueueReply(reply);
        client.deferReply();
        opened.start();
        if (client.connection().isInputClosed()) {
            opened.stopWaiting();
        } else if (waitMillis != NO_DEADLINE) {
            deadline =
                    client.connection()
                            .eventLoop()
                            .schedule(opened::stopWaiting, waitMillis, TimeUnit.MILLISECONDS);
        }
    }

    @Override
    public long heldBytes() {
        LongPoll current = poll;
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
    public void stopWaiting() {
        LongPoll current = poll;
        if (current != null) {
            current.stopWaiting();
        }
    }

    /** Cancels any in-flight poll, replying with {@code reason} unless that is null. */
    @Override
    public void cancelAll(@Nullable Failure reason) {
        LongPoll current = poll;
        if (current == null || !current.cancel()) {
            // No poll is in flight, or its reply is already on the way.
            return;
        }
        if (reason == null) {
            onDone();
        } else {
            LongPollReply reply = Objects.requireNonNull(pending);
            reply.fail(ErrorReplies.of(reason));
            reply.runOnEventLoop();
        }
    }

    private @Nullable Failure problemWith(Poll command) {
        Node node = client.node();
        Failure problem = client.subscriptions().validate(command);
        PrimitiveIterator.OfInt partitionIds = command.partitionsIn(node.partitioning()).iterator();
        while (problem == null && partitionIds.hasNext()) {
            problem = node.failureOf(partitionIds.nextInt());
        }
        return problem;
    }
}
