package io.sierra.server.commands.feed;

import io.sierra.cluster.Node;
import io.sierra.cluster.internal.RepeatedRead;
import io.sierra.cluster.subscription.EventFilter;
import io.sierra.protocol.internal.FeedToken;
import io.sierra.protocol.reply.Failure;
import io.sierra.server.commands.Client;
import io.sierra.server.commands.internal.PollReply;
import io.sierra.server.connection.MemoryBudget;
import io.sierra.server.connection.RefusedException;
import io.sierra.server.resp.ErrorReplies;
import io.sierra.server.resp.Frames;
import io.sierra.storage.read.EventReader;
import java.io.IOException;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/** An in-flight EFEED. A subscription thread runs it; while blocked, it holds only its token. */
final class FeedPoll extends PollReply implements RepeatedRead {
    /** Attempts to read a consistent cut before yielding the thread. */
    private static final int CUT_ATTEMPTS = 100;

    private final FeedArguments arguments;
    private final Node node;
    private final MemoryBudget memory;
    private final FeedSession session;
    private final FeedStart start;
    private final EventFilter filter;
    private final PageLimit limit;

    /** The positions after the events skipped so far; null until the start is resolved. */
    private @Nullable FeedToken token;

    private boolean hasSkippedExpired;
    private @Nullable Frames result;
    private @Nullable String error;

    FeedPoll(FeedArguments arguments, Client client) {
        super(
                client.connection(),
                client.frontEnd().metrics(),
                Objects.requireNonNull(client.current()),
                arguments.mayBlock());
        this.arguments = arguments;
        this.node = client.node();
        this.memory = client.frontEnd().memory();
        this.session = FeedSession.of(client);
        this.start = new FeedStart(arguments, node, session);
        this.filter = client.access().seen(arguments.filter());
        this.limit = new PageLimit(arguments.count(), client.frontEnd().options().pageBytes());
    }

    @Override
    public Outcome attempt(EventReader reader, boolean mayWait, Runnable resume)
            throws IOException {
        try {
            Failure unavailable = findUnavailablePartition();
            if (unavailable instanceof Failure.NoLeader && mayWait) {
                return Outcome.RETRY_SOON;
            }
            if (unavailable != null) {
                throw new RefusedException(unavailable);
            }
            if (token == null) {
                Outcome outcome = start.resolve(reader, mayWait, resume);
                if (outcome != Outcome.DONE) {
                    return outcome;
                }
                token = start.token();
            }
            return readPage(token, reader, mayWait);
        } catch (RefusedException e) {
            error = e.text();
            return Outcome.DONE;
        }
    }

    /** Without one partition, the order would be wrong and the consumer would look caught up. */
    private @Nullable Failure findUnavailablePartition() {
        Failure problem = null;
        for (int id = 0; id < node.partitioning().partitionCount() && problem == null; id++) {
            problem = node.subscriptions().problemOf(id);
        }
        return problem;
    }

    private Outcome readPage(FeedToken after, EventReader reader, boolean mayWait)
            throws IOException {
        long[] ends = consistentCut(reader);
        if (ends == null) {
            return Outcome.UNFINISHED;
        }
        FeedPage page = new FeedMerger(reader, filter, limit, session).merge(after, ends);
        boolean skipsExpired = hasSkippedExpired || page.skipsExpired();
        if (page.events().isEmpty() && mayWait) {
            token = page.token();
            hasSkippedExpired = skipsExpired;
            return page.isCaughtUp() ? Outcome.WAITING : Outcome.UNFINISHED;
        }
        memory.awaitRoom();
        FeedPageEncoder encoder =
                new FeedPageEncoder(
                        reader,
                        filter,
                        arguments.isJson(),
                        version(),
                        connection().allocator(),
                        memory.longReplyBytes());
        FeedPage whole = new FeedPage(page.events(), page.token(), page.isCaughtUp(), skipsExpired);
        result = encoder.encode(whole, ends, page.token().encode());
        session.onReply(page.token());
        return Outcome.DONE;
    }

    /**
     * Returns watermarks that held at one instant, which two equal reads prove; null if commits
     * kept interfering. Otherwise a page could contain an event but lack one that preceded it.
     */
    private long @Nullable [] consistentCut(EventReader reader) {
        long[] ends = reader.watermarks(node.partitioning());
        for (int attempt = 0; attempt < CUT_ATTEMPTS; attempt++) {
            boolean isStable = true;
            for (int id = 0; id < ends.length; id++) {
                long end = reader.watermark(id);
                isStable &= end == ends[id];
                ends[id] = end;
            }
            if (isStable) {
                return ends;
            }
        }
        return null;
    }

    @Override
    public long waitingBytes() {
        return 2 * FeedSession.sizeOfToken(node.partitioning().partitionCount());
    }

    @Override
    public void onWaiting() {
        setBlocked(true);
    }

    @Override
    public void onEnd() {
        if (error != null) {
            fail(error);
        } else {
            succeed(Objects.requireNonNull(result));
        }
        report();
    }

    @Override
    public void onFailure(Failure failure) {
        fail(ErrorReplies.of(failure));
        report();
    }

    @Override
    public void onCancelled() {
        setBlocked(false);
        if (result != null) {
            result.release();
        }
    }

    @Override
    protected void onDone() {
        session.measure();
        super.onDone();
    }
}
