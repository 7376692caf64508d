package io.sierra.server.commands.feed;

import io.sierra.cluster.Node;
import io.sierra.cluster.remote.NodeReader;
import io.sierra.cluster.status.NodeAvailability;
import io.sierra.consumers.feed.FeedEventEncoder;
import io.sierra.consumers.feed.FeedMerger;
import io.sierra.consumers.feed.FeedPage;
import io.sierra.consumers.feed.FeedReadCache;
import io.sierra.consumers.feed.PageLimit;
import io.sierra.consumers.gaps.CompletenessGuard;
import io.sierra.consumers.gaps.GapPolicy;
import io.sierra.consumers.gaps.RequiredEvents;
import io.sierra.consumers.subscription.EventFilter;
import io.sierra.consumers.subscription.MultiPartitionLongPoll;
import io.sierra.consumers.subscription.SubscriptionManager;
import io.sierra.protocol.reply.Failure;
import io.sierra.server.commands.CommandDispatcher;
import io.sierra.server.commands.LongPollReply;
import io.sierra.server.connection.MemoryBudget;
import io.sierra.server.resp.CommandRejectedException;
import io.sierra.server.resp.ErrorReplies;
import io.sierra.server.resp.RespBuffer;
import io.sierra.server.state.ConsumerClock;
import io.sierra.storage.read.EventReader;
import java.io.IOException;
import java.util.Arrays;
import java.util.Objects;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * Base class for one long-poll request ({@code EFEED}) on the feed, which merges the events of all
 * partitions by time. A subscription thread attempts the read until the reply is ready. Subclasses
 * choose the events, for a single consumer or for a member of a consumer group.
 */
abstract class AbstractFeedPoll extends LongPollReply implements MultiPartitionLongPoll {
    /** Attempts to read a consistent cut before yielding the thread. */
    private static final int CUT_ATTEMPTS = 100;

    /** How long even a poll without BLOCK waits for the node to catch up. */
    private static final long CATCH_UP_NANOS = TimeUnit.SECONDS.toNanos(2);

    final FeedArguments arguments;
    final Node node;
    final SubscriptionManager subscriptions;
    final ConsumerClock clock;
    final ClientFeedState state;
    final FeedReadCache session;
    final PageLimit limit;
    final MemoryBudget memory;

    private final RequiredEvents required;

    private @Nullable RespBuffer result;
    private @Nullable String error;
    private @Nullable Long catchingUpSinceNanos;

    AbstractFeedPoll(FeedArguments arguments, CommandDispatcher client) {
        super(
                client.connection(),
                client.connectionServices().metrics(),
                Objects.requireNonNull(client.currentCommand()),
                arguments.mayBlock());
        this.arguments = arguments;
        this.node = client.node();
        this.subscriptions = client.subscriptions();
        this.clock = client.commands().groups().clock();
        this.memory = client.connectionServices().memory();
        this.state = ClientFeedState.of(client);
        this.session = state.cache();
        this.required = arguments.requiredEvents(client.permissions().userIfRestricted());
        this.limit =
                new PageLimit(
                        arguments.count(),
                        client.connectionServices().options().reads().pageBytes());
    }

    /**
     * Like {@link #tryRead}. Must call {@link #tryEncode} before it returns {@code DONE}.
     *
     * @throws CommandRejectedException to reply with an error
     */
    abstract Outcome read(NodeReader reader, boolean mayWait, Runnable resume) throws IOException;

    /** Called once when the poll ends for any reason, before a reply is sent. */
    abstract void onFinished();

    @Override
    public final Outcome tryRead(NodeReader reader, boolean mayWait, Runnable resume)
            throws IOException {
        try {
            return read(reader.withBatching(), mayWait, resume);
        } catch (CommandRejectedException e) {
            error = e.errorReply();
            return Outcome.DONE;
        }
    }

    /**
     * Returns true if the poll must be retried, because merging a partition that is far behind
     * would break the order.
     *
     * @throws CommandRejectedException if the poll can wait no longer
     */
    final boolean awaitsCatchUp(IntStream partitionIds, boolean mayWait) {
        NodeAvailability availability = node.availability();
        int[] behind =
                availability.areAllCaughtUp()
                        ? new int[0]
                        : partitionIds.filter(availability::isCatchingUp).toArray();
        if (behind.length == 0) {
            catchingUpSinceNanos = null;
            return false;
        }
        long now = clock.nanoTime();
        if (catchingUpSinceNanos == null) {
            catchingUpSinceNanos = now;
        }
        if (!mayWait && now - catchingUpSinceNanos > CATCH_UP_NANOS) {
            throw new CommandRejectedException(
                    "TRYAGAIN this node is catching up on partition "
                            + behind[0]
                            + "; try again, or use another node");
        }
        return true;
    }

    /** Returns the request's policy for a consumer with a start. */
    final GapPolicy policySince(long startMillis) {
        return arguments.gapPolicy().withStart(startMillis, node.storeStatus().eraseDelayMillis());
    }

    /** Returns the guard for one page, or null if the consumer passes all gaps. */
    final @Nullable CompletenessGuard newGuard(GapPolicy policy, EventReader reader) {
        return policy.isChecked()
                ? session.gapCheck(policy, required, clock).newGuard(reader)
                : null;
    }

    final FeedMerger newMerger(
            NodeReader reader,
            EventFilter filter,
            PageLimit size,
            @Nullable CompletenessGuard guard) {
        FeedEventEncoder encoder =
                new RespFeedEventEncoder(
                        arguments.fields(), version(), node.partitioning().partitionCount());
        return new FeedMerger(reader, filter, size, session, encoder, guard);
    }

    /** Makes a page the reply, unless a deletion since the merge has left a gap in the page. */
    final boolean tryEncode(
            EventReader reader,
            EventFilter filter,
            FeedPage page,
            long[] ends,
            String token,
            @Nullable CompletenessGuard guard)
            throws IOException {
        memory.awaitCapacity();
        FeedPageEncoder encoder =
                new FeedPageEncoder(
                        reader,
                        filter,
                        guard,
                        arguments.fields(),
                        version(),
                        connection().allocator(),
                        memory.streamingThresholdBytes());
        discardPage();
        result = encoder.encode(page, ends, token);
        if (encoder.mayHaveGap()) {
            discardPage();
        }
        return result != null;
    }

    final void discardPage() {
        if (result != null) {
            result.release();
            result = null;
        }
    }

    /**
     * Returns watermarks that held at one instant, which two equal reads prove; null if commits
     * kept interfering. Otherwise a page could contain an event but lack one that preceded it.
     */
    final long @Nullable [] consistentCut(EventReader reader) {
        long[] earlier = session.lastWatermarks();
        for (int attempt = 0; attempt < CUT_ATTEMPTS; attempt++) {
            long[] ends = session.readWatermarks(reader, node.partitioning());
            if (Arrays.equals(ends, earlier)) {
                return ends;
            }
            earlier = ends;
        }
        return null;
    }

    @Override
    public final long heldBytesWhileWaiting() {
        return 3 * FeedReadCache.sizeOfToken(node.partitioning().partitionCount());
    }

    @Override
    public void onWaiting() {
        setBlocked(true);
    }

    @Override
    public void onComplete() {
        onFinished();
        if (error != null) {
            discardPage();
            fail(error);
        } else {
            succeed(Objects.requireNonNull(result));
        }
        report();
    }

    @Override
    public final void onFailure(Failure failure) {
        onFinished();
        discardPage();
        fail(ErrorReplies.of(failure));
        report();
    }

    @Override
    public final void onCancelled() {
        onFinished();
        setBlocked(false);
        discardPage();
    }

    @Override
    protected void onDone() {
        state.onPollEnded();
        super.onDone();
    }
}
