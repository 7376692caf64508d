package io.sierra.server.commands.feed;

import io.sierra.cluster.remote.NodeReader;
import io.sierra.consumers.feed.FeedBarrier;
import io.sierra.consumers.feed.FeedMerger;
import io.sierra.consumers.feed.FeedPage;
import io.sierra.consumers.feed.FeedStartResolver;
import io.sierra.consumers.feed.PrefetchedPage;
import io.sierra.consumers.gaps.CompletenessGuard;
import io.sierra.consumers.gaps.ExpiredEventDetector;
import io.sierra.consumers.gaps.GapPolicy;
import io.sierra.consumers.monitoring.FeedConsumerStatus;
import io.sierra.consumers.monitoring.NamedFeedConsumers;
import io.sierra.consumers.subscription.EventFilter;
import io.sierra.consumers.subscription.StalenessGuard;
import io.sierra.protocol.consumer.FeedToken;
import io.sierra.protocol.reply.Failure;
import io.sierra.server.access.Account;
import io.sierra.server.commands.CommandDispatcher;
import io.sierra.server.resp.CommandRejectedException;
import java.io.IOException;
import java.util.OptionalLong;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * Executes one {@code EFEED} request of a consumer that is not in a group: reads the page of events
 * after the consumer's resume token, or waits for new events. While it waits, it holds only the
 * token.
 */
final class FeedPoll extends AbstractFeedPoll {
    private final FeedStartResolver start;
    private final int[] partitionIds;
    private final FeedBarrier barrier;
    private final boolean isLocal;
    private final EventFilter filter;
    private final GapPolicy policy;
    private final NamedFeedConsumers pollers;

    /** Null unless the poller has a name. */
    private final FeedConsumerStatus.@Nullable Origin origin;

    /** The positions after the events skipped so far; null until the start is resolved. */
    private @Nullable FeedToken token;

    private boolean hasSkippedExpired;
    private int sentEvents;
    private final @Nullable Account account;
    private final ClientFeedState.View view;
    private final boolean hasTakenPage;
    private PrefetchedPage prepared;
    private @Nullable PrefetchedPage next;

    FeedPoll(FeedArguments arguments, CommandDispatcher client) {
        super(arguments, client);
        this.start =
                new FeedStartResolver(
                        arguments.token(), arguments.from(), arguments.filterHash(), node, session);
        this.partitionIds = node.partitionIds();
        this.isLocal = client.session().readsLocally();
        // A request from LATEST has passed a barrier before it began.
        this.barrier =
                new FeedBarrier(
                        arguments.startsAtLatest() ? StalenessGuard.NONE : client.stalenessGuard(),
                        clock);
        // A node of 0.11.0 rejects a token with a start.
        OptionalLong since = arguments.startMillis(node.deliversTrims() ? clock.millis() : 0);
        this.policy = since.isPresent() ? policySince(since.getAsLong()) : arguments.gapPolicy();
        this.account = client.permissions().account();
        this.view = currentView(); // before the filter, which may already reflect a change
        this.filter =
                arguments.withErasures(
                        client.permissions().restrictToReadable(arguments.filter()), client);
        this.pollers = client.connectionServices().pollers().namedConsumers();
        this.origin = arguments.name() == null ? null : originOf(client.connection());

        this.prepared = state.takePrepared(view);
        this.hasTakenPage = !prepared.equals(PrefetchedPage.NONE);
    }

    private ClientFeedState.View currentView() {
        return new ClientFeedState.View(
                arguments.groupFilter(),
                arguments.filterOptions(),
                policy,
                arguments.isDryRun(),
                arguments.fields(),
                version(),
                account == null ? null : account.user());
    }

    @Override
    Outcome read(NodeReader nodeReader, boolean mayWait, Runnable resume) throws IOException {
        NodeReader reader = nodeReader.since(policy.deliveryMillis());
        session.useDeliveryTime(policy.deliveryMillis());
        Failure unavailable = findUnavailablePartition();
        if (unavailable instanceof Failure.NoLeader && mayWait) {
            return Outcome.RETRY_SOON;
        }
        CommandRejectedException.throwIfPresent(unavailable);
        if (awaitsCatchUp(IntStream.of(partitionIds), mayWait)) {
            return Outcome.RETRY_SOON;
        }
        if (token == null) {
            Outcome outcome = start.resolve(reader, mayWait, resume);
            if (outcome != Outcome.DONE) {
                return outcome;
            }
            hasSkippedExpired =
                    arguments.token() == null
                            && ExpiredEventDetector.hasExpiredEventsBeforeStart(
                                    arguments.from(), start.token().next(), reader);
            CompletenessGuard guard = hasSkippedExpired ? newGuard(policy, reader) : null;
            if (guard != null) {
                guard.checkStart(arguments.from(), start.token().next()).throwIfGap();
            }
            token = start.token();
        }
        return readPage(token, reader, mayWait, resume);
    }

    /** Without one partition, the order would be wrong and the consumer would look caught up. */
    private @Nullable Failure findUnavailablePartition() {
        if (subscriptions.areAllAvailable(partitionIds.length)) {
            return null;
        }
        Failure problem = null;
        for (int id = 0; id < node.partitioning().partitionCount() && problem == null; id++) {
            problem = isLocal ? node.failureOf(id) : subscriptions.partitionFailure(id);
            if (problem == null && !isLocal && !node.availability().knowsLeaderOf(id)) {
                problem = new Failure.NoLeader(id); // its last commits may be unknown here
            }
        }
        return problem;
    }

    private Outcome readPage(FeedToken after, NodeReader reader, boolean mayWait, Runnable resume)
            throws IOException {
        boolean isCurrent = barrier.hasPassed(partitionIds);
        // Only the barrier reveals the latest events of other nodes, which may come first in the
        // page, or erase events that were read ahead.
        if (!isCurrent
                && !node.availability().hasAllPartitions()
                && barrier.shouldDelayPage(partitionIds, /* hasEvents= */ false, resume)) {
            return Outcome.RETRY_SOON;
        }
        // A consumer that failed on a first page with events would start again from a later end.
        boolean isStartOnly = arguments.asksForLatestToken();
        long[] ends = isStartOnly ? after.next() : consistentCut(reader);
        if (ends == null) {
            return Outcome.UNFINISHED;
        }
        NodeReader kept = isCurrent ? prepared.remoteEvents() : null;
        NodeReader source = kept == null ? reader : kept;
        CompletenessGuard guard = newGuard(policy, source);
        FeedMerger merger = newMerger(source, filter, limit, guard);
        boolean isUsable = hasTakenPage && view.isSameAs(currentView());
        FeedPage page = merger.merge(after, ends, isUsable ? prepared : PrefetchedPage.NONE);
        prepared = PrefetchedPage.NONE;
        boolean skipsExpired = hasSkippedExpired || page.skipsExpired();
        boolean isHeldBack =
                page.isCaughtUp()
                        && !isCurrent
                        && barrier.shouldDelayPage(partitionIds, !page.events().isEmpty(), resume);
        if (page.events().isEmpty()) {
            merger.throwIfStoppedAtGap();
            token = page.token();
            hasSkippedExpired = skipsExpired;
            if (mayWait && !isStartOnly) {
                reportStatus(/* isPolling= */ true);
                return page.isCaughtUp() ? Outcome.WAITING : Outcome.UNFINISHED;
            }
        }
        if (isHeldBack) {
            return Outcome.RETRY_SOON;
        }
        boolean isCaughtUp = page.isCaughtUp() && isCurrent;
        FeedPage whole = new FeedPage(page.events(), page.token(), isCaughtUp, skipsExpired);
        String text =
                arguments.formatToken(page.token().encode(), policy.startMillis(), isCaughtUp);
        if (!tryEncode(source, filter, whole, ends, text, guard)) {
            return Outcome.UNFINISHED;
        }
        next = page.isCaughtUp() ? null : pageToPrepare(merger);
        session.onReply(page.token());
        sentEvents = page.events().size();
        return Outcome.DONE;
    }

    /**
     * Returns null unless this request has continued the connection's last page, and memory is
     * plentiful. A client that alternates between connections would never use a prepared page.
     */
    private @Nullable PrefetchedPage pageToPrepare(FeedMerger merger) {
        if (!session.isVerified(start.token())) {
            return null;
        }
        PrefetchedPage remainder = merger.cursorsForNextPage();
        return remainder != null && memory.hasSpareCapacity(remainder.heapBytes())
                ? remainder
                : null;
    }

    @Override
    public void onWaiting() {
        super.onWaiting();
        if (hasTakenPage) {
            prepared = PrefetchedPage.NONE;
            connection().resumeAfter(state::releaseTaken);
        }
    }

    @Override
    public void onComplete() {
        super.onComplete();
        if (next != null) {
            next.readAhead();
        }
    }

    @Override
    protected void onDone() {
        state.keepPrepared(next, view, connection());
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
                    new FeedConsumerStatus(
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
