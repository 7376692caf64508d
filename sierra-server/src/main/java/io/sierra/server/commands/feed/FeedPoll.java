package io.sierra.server.commands.feed;

import io.sierra.cluster.subscription.EventFilter;
import io.sierra.protocol.internal.FeedToken;
import io.sierra.protocol.reply.Failure;
import io.sierra.server.access.Account;
import io.sierra.server.commands.Client;
import io.sierra.server.connection.RefusedException;
import io.sierra.server.internal.NamedPollers;
import io.sierra.server.internal.PollerStatus;
import io.sierra.storage.internal.HeapPlan.Share;
import io.sierra.storage.read.EventReader;
import java.io.IOException;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/** An EFEED without a group. While blocked, it holds only its token. */
final class FeedPoll extends FeedReply {
    private final FeedStart start;
    private final EventFilter filter;
    private final NamedPollers pollers;

    /** Null unless the poller has a name. */
    private final PollerStatus.@Nullable Origin origin;

    /** The positions after the events skipped so far; null until the start is resolved. */
    private @Nullable FeedToken token;

    private boolean hasSkippedExpired;
    private int sentEvents;
    private final @Nullable Account account;
    private final FeedSession.View view;
    private final boolean hasTakenPage;
    private PreparedPage prepared;
    private @Nullable PreparedPage next;

    FeedPoll(FeedArguments arguments, Client client) {
        super(arguments, client);
        this.start = new FeedStart(arguments, node, session);
        this.account = client.access().account();
        this.view = currentView(); // before the filter, which may already reflect a change
        this.filter = arguments.withErasures(client.access().seen(arguments.filter()), client);
        this.pollers = client.frontEnd().metrics().pollers().named();
        this.origin = arguments.name() == null ? null : originOf(client.connection());

        this.prepared = session.takePrepared(view);
        this.hasTakenPage = !prepared.equals(PreparedPage.NONE);
    }

    private FeedSession.View currentView() {
        return new FeedSession.View(
                arguments.groupFilter(),
                arguments.filterOptions(),
                arguments.fields(),
                version(),
                account == null ? null : account.user());
    }

    @Override
    Outcome read(EventReader reader, boolean mayWait, Runnable resume) throws IOException {
        Failure unavailable = findUnavailablePartition();
        if (unavailable instanceof Failure.NoLeader && mayWait) {
            return Outcome.RETRY_SOON;
        }
        if (unavailable != null) {
            throw new RefusedException(unavailable);
        }
        if (awaitsCatchUp(IntStream.range(0, node.partitioning().partitionCount()), mayWait)) {
            return Outcome.RETRY_SOON;
        }
        if (token == null) {
            Outcome outcome = start.resolve(reader, mayWait, resume);
            if (outcome != Outcome.DONE) {
                return outcome;
            }
            hasSkippedExpired =
                    arguments.token() == null
                            && ExpiredEventDetector.precede(
                                    arguments.from(), start.token().next(), reader);
            token = start.token();
        }
        return readPage(token, reader, mayWait);
    }

    /** Without one partition, the order would be wrong and the consumer would look caught up. */
    private @Nullable Failure findUnavailablePartition() {
        Failure problem = null;
        for (int id = 0; id < node.partitioning().partitionCount() && problem == null; id++) {
            problem = node.subscriptions().problemOf(id);
            if (problem == null && !node.leads(id) && node.leaderElsewhere(id) < 0) {
                problem = new Failure.NoLeader(id); // its last commits may be unknown here
            }
        }
        return problem;
    }

    private Outcome readPage(FeedToken after, EventReader reader, boolean mayWait)
            throws IOException {
        // A consumer that failed on a first page with events would start again from a later end.
        boolean isStartOnly = arguments.asksForLatestToken();
        long[] ends = isStartOnly ? after.next() : consistentCut(reader);
        if (ends == null) {
            return Outcome.UNFINISHED;
        }
        FeedMerger merger = newMerger(reader, filter, limit);
        boolean isUsable = hasTakenPage && view.isSameAs(currentView());
        FeedPage page = merger.merge(after, ends, isUsable ? prepared : PreparedPage.NONE);
        prepared = PreparedPage.NONE;
        boolean skipsExpired = hasSkippedExpired || page.skipsExpired();
        if (page.events().isEmpty()) {
            token = page.token();
            hasSkippedExpired = skipsExpired;
            if (mayWait && !isStartOnly) {
                reportStatus(/* isPolling= */ true);
                return page.isCaughtUp() ? Outcome.WAITING : Outcome.UNFINISHED;
            }
        }
        FeedPage whole = new FeedPage(page.events(), page.token(), page.isCaughtUp(), skipsExpired);
        encode(reader, filter, whole, ends, arguments.withFilterVersion(page.token().encode()));
        next = !page.isCaughtUp() && shouldPrepare(reader) ? merger.remainder() : null;
        session.onReply(page.token());
        sentEvents = page.events().size();
        return Outcome.DONE;
    }

    /**
     * Returns true if this request has continued the connection's last page, all partitions are
     * local, and memory is plentiful. A client that alternates between connections would never use
     * a prepared page.
     */
    private boolean shouldPrepare(EventReader reader) {
        return IntStream.range(0, start.token().partitionCount())
                        .allMatch(id -> session.isVerified(start.token(), id) && reader.isNear(id))
                && memory.hasSpare(Share.EVENTS_PER_FEED_PAGE.bytes());
    }

    @Override
    public void onWaiting() {
        super.onWaiting();
        if (hasTakenPage) {
            prepared = PreparedPage.NONE;
            connection().resumeAfter(session::releaseTaken);
        }
    }

    @Override
    public void onEnd() {
        super.onEnd();
        if (next != null) {
            next.readAhead();
        }
    }

    @Override
    protected void onDone() {
        session.keepPrepared(next, view, connection());
        super.onDone();
    }

    @Override
    void onFinished() {
        reportStatus(/* isPolling= */ false);
    }

    /** Reports the position before the page, because the consumer may fail to process the page. */
    private void reportStatus(boolean isPolling) {
        String name = arguments.name();
        if (name != null && origin != null && token != null) {
            pollers.update(
                    new PollerStatus(
                            name,
                            /* group= */ null,
                            origin,
                            token.next(),
                            sentEvents,
                            /* unacknowledged= */ 0,
                            isPolling,
                            clock.nanoTime()));
        }
    }
}
