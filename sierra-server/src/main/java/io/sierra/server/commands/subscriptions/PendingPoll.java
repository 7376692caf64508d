package io.sierra.server.commands.subscriptions;

import io.sierra.consumers.subscription.LongPollListener;
import io.sierra.protocol.command.Command.Poll;
import io.sierra.protocol.command.Command.ReadStreams;
import io.sierra.protocol.id.StreamId;
import io.sierra.protocol.reply.Failure;
import io.sierra.server.commands.LongPollReply;
import io.sierra.server.connection.ClientConnection;
import io.sierra.server.connection.CommandDescriptor;
import io.sierra.server.connection.ConnectionServices;
import io.sierra.server.connection.MemoryBudget;
import io.sierra.server.resp.ErrorReplies;
import io.sierra.server.resp.EventReplyFormat;
import io.sierra.storage.read.EventView;
import java.util.function.IntToLongFunction;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * One blocking read (EREAD, EPREAD or XREAD) that waits for events or for its reply to be sent. Its
 * recorded latency includes the time blocked. A subscription thread calls the {@link
 * LongPollListener} methods. While the read is blocked, it holds no buffer.
 */
final class PendingPoll extends LongPollReply implements LongPollListener {
    private static final Logger LOG = LoggerFactory.getLogger(PendingPoll.class);

    private final Poll command;
    private final ConnectionServices frontEnd;
    private final boolean includesNext;
    private final boolean asEntries;
    private final EventReplyFormat fields;

    /** The events collected so far. Confined to the subscription thread. */
    private @Nullable PollPage page;

    /** Published through the completion queue. */
    private int leftOutIndex = Integer.MAX_VALUE;

    /**
     * Creates a poll.
     *
     * @param includesNext true if the reply includes the next position of each stream or partition
     * @param asEntries true to encode events as Redis Streams entries
     * @param fields the form of events that are not entries
     */
    PendingPoll(
            ClientConnection connection,
            ConnectionServices frontEnd,
            CommandDescriptor knownCommand,
            Poll command,
            boolean includesNext,
            boolean asEntries,
            EventReplyFormat fields) {
        super(connection, frontEnd.metrics(), knownCommand, command.blockMillis() != Poll.NO_WAIT);
        this.frontEnd = frontEnd;
        this.command = command;
        this.includesNext = includesNext;
        this.asEntries = asEntries;
        this.fields = fields;
    }

    @Override
    public void onWaiting() {
        setBlocked(true);
    }

    @Override
    public boolean onEvent(int index, EventView event) {
        boolean isAdded = page().add(index, event);
        if (!isAdded) {
            leftOutIndex = page().endIndex();
        }
        return isAdded;
    }

    @Override
    public boolean isLimitReachedFor(int index) {
        return asEntries && page().isShareUsed(index);
    }

    /**
     * Returns the first stream that a full page left out, or null. Call after the reply is done.
     */
    @Nullable StreamId firstLeftOut() {
        return command instanceof ReadStreams(var streams, _, _) && leftOutIndex < streams.size()
                ? streams.get(leftOutIndex).streamId()
                : null;
    }

    private PollPage page() {
        PollPage current = page;
        if (current == null) {
            MemoryBudget memory = frontEnd.memory();
            memory.awaitCapacity();
            current =
                    new PollPage(
                            command,
                            includesNext,
                            asEntries,
                            fields,
                            version(),
                            frontEnd.options().reads().pageBytes(),
                            memory.streamingThresholdBytes(),
                            connection().allocator());
            page = current;
        }
        return current;
    }

    @Override
    public void onComplete(IntToLongFunction next) {
        try {
            if (includesNext || page != null) {
                succeed(page().encode(next));
            }
        } catch (RuntimeException | OutOfMemoryError e) {
            LOG.warn("EREAD or EPREAD failed with an internal error", e);
            fail(ErrorReplies.of(new Failure.ReadFailed(String.valueOf(e.getMessage()))));
        } finally {
            releasePage();
        }
        report();
    }

    @Override
    public void onFailure(Failure failure) {
        releasePage();
        fail(ErrorReplies.of(failure));
        report();
    }

    @Override
    public void onCancelled() {
        setBlocked(false);
        releasePage();
    }

    private void releasePage() {
        PollPage current = page;
        if (current != null) {
            page = null;
            current.release();
        }
    }
}
