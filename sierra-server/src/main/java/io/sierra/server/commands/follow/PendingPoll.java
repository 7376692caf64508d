package io.sierra.server.commands.follow;

import io.sierra.cluster.subscription.PollListener;
import io.sierra.protocol.command.Command.Poll;
import io.sierra.protocol.reply.Failure;
import io.sierra.server.connection.ClientConnection;
import io.sierra.server.connection.CompletionQueue;
import io.sierra.server.connection.EncodedReply;
import io.sierra.server.connection.FrontEnd;
import io.sierra.server.connection.KnownCommand;
import io.sierra.server.connection.MemoryBudget;
import io.sierra.server.resp.ErrorReplies;
import io.sierra.server.resp.RespWriter;
import io.sierra.storage.read.EventView;
import java.util.function.IntToLongFunction;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * An unanswered EREAD, EPREAD or XREAD; its time includes the wait. The methods of {@link
 * PollListener} are called by a thread of the subscriptions. While the poll waits it holds no
 * buffer.
 */
final class PendingPoll extends EncodedReply implements PollListener {
    private static final Logger LOG = LoggerFactory.getLogger(PendingPoll.class);

    private final Poll command;
    private final FrontEnd frontEnd;
    private final Runnable onAnswered;
    private final boolean tellsNext;
    private final boolean showsEntries;

    /** The events so far; used by the subscriptions alone. */
    private @Nullable PollPage page;

    /**
     * A poll without events.
     *
     * @param tellsNext whether the reply tells for each name where to go on
     * @param showsEntries whether events have the form of Redis's entries
     * @param onAnswered called on the event loop when the result is in
     */
    PendingPoll(
            ClientConnection connection,
            FrontEnd frontEnd,
            KnownCommand knownCommand,
            Poll command,
            boolean tellsNext,
            boolean showsEntries,
            Runnable onAnswered) {
        super(connection, knownCommand, /* isTimed= */ command.blockMillis() == Poll.NO_WAIT);
        this.frontEnd = frontEnd;
        this.onAnswered = onAnswered;
        this.command = command;
        this.tellsNext = tellsNext;
        this.showsEntries = showsEntries;
    }

    /** Lets pushes overtake it, for it may wait for long. */
    @Override
    protected boolean mayBeOvertaken() {
        return true;
    }

    @Override
    public boolean onEvent(int index, EventView event) {
        return page().add(index, event);
    }

    private PollPage page() {
        PollPage current = page;
        if (current == null) {
            MemoryBudget memory = frontEnd.memory();
            memory.awaitRoom();
            current =
                    new PollPage(
                            command,
                            tellsNext,
                            showsEntries,
                            version(),
                            frontEnd.options().pageBytes(),
                            memory.longReplyBytes(),
                            connection().allocator());
            page = current;
        }
        return current;
    }

    @Override
    public void onEnd(IntToLongFunction next) {
        try {
            if (tellsNext || page != null) {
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
        releasePage();
    }

    private void releasePage() {
        PollPage current = page;
        if (current != null) {
            page = null;
            current.release();
        }
    }

    private void report() {
        CompletionQueue completions = connection().completions();
        completions.completed(this);
        completions.flush();
    }

    @Override
    protected void onDone() {
        onAnswered.run();
        connection().onEncoded(this);
    }

    @Override
    protected void writeNothing(RespWriter out) {
        out.nullArray();
    }
}
