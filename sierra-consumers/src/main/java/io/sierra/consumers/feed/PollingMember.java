package io.sierra.consumers.feed;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.sierra.cluster.Node;
import io.sierra.consumers.gaps.ExpiredEventDetector;
import io.sierra.consumers.groups.GroupException;
import io.sierra.consumers.groups.GroupManager;
import io.sierra.consumers.groups.delivery.AbstractGroupMember;
import io.sierra.consumers.groups.delivery.InFlightTracker;
import io.sierra.consumers.groups.delivery.InFlightTracker.GroupInstruction;
import io.sierra.consumers.groups.delivery.InFlightTracker.Snapshot;
import io.sierra.consumers.groups.delivery.RetryReader;
import io.sierra.consumers.groups.delivery.RetryWindow;
import io.sierra.consumers.groups.state.ConsumerGroup;
import io.sierra.consumers.groups.state.FailedStream;
import io.sierra.consumers.groups.state.FilterOptions;
import io.sierra.consumers.groups.state.GroupFilter;
import io.sierra.consumers.groups.state.GroupPartitionState;
import io.sierra.consumers.groups.state.PartitionAck;
import io.sierra.consumers.groups.state.PollingGroupMember;
import io.sierra.consumers.groups.state.RejectedPage;
import io.sierra.consumers.groups.state.Rejection;
import io.sierra.consumers.groups.state.StreamHoldRequest;
import io.sierra.consumers.groups.state.UnacknowledgedEvents;
import io.sierra.consumers.monitoring.FeedConsumerRegistry;
import io.sierra.consumers.monitoring.FeedConsumerRegistry.MemberKey;
import io.sierra.consumers.monitoring.FeedConsumerStatus;
import io.sierra.consumers.subscription.SubscriptionManager;
import io.sierra.protocol.command.Command.Start;
import io.sierra.protocol.command.Command.SubscribePartitions;
import io.sierra.protocol.reply.Failure;
import io.sierra.server.resp.CommandRejectedException;
import io.sierra.server.resp.ErrorReplies;
import io.sierra.storage.concurrent.Published;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SortedMap;
import java.util.UUID;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Represents a consumer that belongs to a group by polling with {@code EFEED GROUP}, and keeps its
 * state between polls. It has at most one poll and one unacknowledged page. A poll that cannot
 * continue the membership starts a new one, which takes over the partitions, so a missing
 * acknowledgement acts like the disconnection of a subscriber.
 *
 * <p>Polls and the group's thread share this object under its lock. Nothing blocks under the lock.
 */
public final class PollingMember extends AbstractGroupMember
        implements PollingGroupMember, FeedConsumerRegistry.GroupPoller {
    /** A poll's claim on a member. {@code resume} makes the poll read again. */
    public record Poller(FeedConsumerStatus.Origin origin, Runnable resume) {}

    /**
     * What the joining poll asks of its group.
     *
     * @param subscription the closest EPSUB, which is how a group sees a member
     * @param maxDeliveries the delivery limit of a new group; 0 for none
     * @param ack the token to acknowledge, or null
     */
    public record JoinRequest(
            MemberKey key,
            SubscribePartitions subscription,
            GroupFilter filter,
            FilterOptions filterOptions,
            int maxDeliveries,
            @Nullable GroupAckToken ack,
            List<Rejection> rejections,
            StreamHoldRequest holds) {}

    /** The heap of a hold with the longest stream id. */
    private static final long HOLD_BYTES = 640;

    private static final long NOT_HELD = Long.MAX_VALUE;

    private final MemberKey key;
    private final UUID id;
    private final FeedConsumerRegistry registry;
    private final Node node;
    private final Start from;

    private final int initialMaxDeliveries;
    private final FilterOptions filterOptions;
    private final long maxPageEvents;
    private final PartitionReadFailures readProblems = new PartitionReadFailures(clock::nanoTime);

    /** The token of the joining poll. Confined to the group's thread. */
    private @Nullable GroupAckToken inherited;

    /** The rejections of the joining poll, until the join is stored. */
    private List<Rejection> rejections;

    /** The last request for more time. Confined to the group's thread. */
    private long lastExtension = -1;

    // ---- Guarded by this

    /** The latest poll, which is in flight if {@link #isPolling}. */
    private Poller poller;

    private boolean isPolling = true;
    private long lastPollNanos;
    private long cursor;
    private int lastPageEvents;
    private int lastPageRetries;

    /** The partitions that the last page has read. The token also has the revoked partitions. */
    private Set<Integer> lastPagePartitions = Set.of();

    /** The most retries in the current poll's page. */
    private int retryLimit = 1;

    private boolean hasEnded;
    private boolean isRetryTurn;

    /** Set during the join, before any poll reads it, and cleared by the first page. */
    private boolean startsAfterExpired;

    @Published private volatile boolean isBalanced;

    /** Creates a member for a poll, which must then {@link #join}. */
    public PollingMember(
            JoinRequest request,
            Poller poller,
            GroupManager groups,
            SubscriptionManager subscriptions,
            FeedConsumerRegistry registry,
            PageLimit limit) {
        super(
                request.key().group(),
                groups,
                subscriptions,
                request.subscription(),
                request.filter());
        this.key = request.key();
        this.id =
                new UUID(
                        PollingGroupMember.idPrefixOf(key.consumer()),
                        UUID.randomUUID().getLeastSignificantBits());
        this.registry = registry;
        this.node = groups.node();
        this.from = request.subscription().otherwise();
        this.initialMaxDeliveries = request.maxDeliveries();
        this.filterOptions = request.filterOptions();
        this.maxPageEvents = limit.bytes() / FeedEventHeader.FIXED_BYTES;
        this.inherited = request.ack();
        this.rejections = request.rejections();
        this.poller = poller;
        setHolds(request.holds());
        if (inherited != null && inherited.pace().window() > 0) {
            retryLimit = RetryWindow.nextRetryLimit(inherited.streams().size());
            isRetryTurn = inherited.pace().isRetryTurn();
        }
    }

    // ---- Called by polls

    public PartitionReadFailures readFailures() {
        return readProblems;
    }

    /** Replaces the holds. Must precede the acknowledgement, which frees revoked partitions. */
    public void setHolds(StreamHoldRequest holds) {
        var _ = tracker.apply(new GroupInstruction.Hold(holds));
    }

    /**
     * Applies an acknowledgement, and makes a poll the member's only poll. Returns false if the
     * poll needs a new member: a page is unacknowledged, the page's partitions have moved, or the
     * consumer has had another member since, or has restarted during a hold.
     */
    public synchronized boolean tryAttach(
            Poller next, @Nullable GroupAckToken ack, StreamHoldRequest holds) {
        if (hasEnded || (ack != null && !ack.member().equals(id))) {
            return false;
        }
        if (ack == null && heldSinceMillis(tracker.currentState()) != NOT_HELD) {
            return false;
        }
        // The acknowledgement ends an extension. Even a poll that needs a new member therefore
        // counts as activity, or this member could time out before its successor takes the holds.
        lastPollNanos = clock.nanoTime();
        setHolds(holds);
        if (ack != null && ack.cursor() == cursor) {
            boolean hasPage = tracker.hasUnacknowledged();
            acknowledgeThrough(cursor - 1);
            Map<Integer, Long> positions = tracker.currentState().positions();
            if (hasPage
                    && ack.checkpoints().stream()
                            .filter(each -> lastPagePartitions.contains(each.partitionId()))
                            .anyMatch(each ->
                                    positions.getOrDefault(each.partitionId(), 0L) < each.next())) {
                return false;
            }
        }
        if (tracker.hasUnacknowledged()) {
            return false;
        }
        wakePoll(); // it fails, because it has lost its claim
        poller = next;
        retryLimit = RetryWindow.nextRetryLimit(lastPageRetries);
        isPolling = true;
        return true;
    }

    /**
     * Returns the rejections to {@link #storeRejections}, or null unless the token is for the page
     * in flight.
     *
     * @throws CommandRejectedException if that page lacks a rejected event
     */
    public synchronized @Nullable RejectedPage reject(
            List<Rejection> rejected, @Nullable GroupAckToken ack) {
        try {
            return ack != null && ack.member().equals(id) && ack.cursor() == cursor
                    ? tracker.reject(rejected)
                    : null;
        } catch (IllegalArgumentException e) {
            throw new CommandRejectedException(
                    new Failure.InvalidArgument(String.valueOf(e.getMessage())));
        }
    }

    /**
     * Returns the partitions to read.
     *
     * @throws CommandRejectedException if the poll has lost its claim
     */
    public synchronized MemberAssignment assignment(Poller caller) {
        requireAttached(caller);
        return new MemberAssignment(
                id,
                tracker.currentState(),
                startMillis(),
                cursor,
                isBalanced,
                startsAfterExpired,
                tracker.retryQuota().limitedTo(retryLimit),
                isRetryTurn);
    }

    /**
     * Records new events and retries as sent. Returns false if the assignment has changed since the
     * page was read.
     *
     * @param only the page's event if it has exactly one; otherwise null
     * @throws CommandRejectedException if the poll has lost its claim
     */
    public synchronized boolean tryRecordDelivery(
            Poller caller,
            MemberAssignment read,
            FeedPage page,
            RetryReader.Batch retries,
            UnacknowledgedEvents.@Nullable Event only) {
        requireAttached(caller);
        if (tracker.assignmentVersion() != read.state().assignmentVersion()) {
            return false;
        }
        for (FeedPage.Entry event : page.events()) {
            tracker.onSent(cursor++, event.partitionId(), event.sequence(), only);
        }
        read.partitionIds().forEach(each -> tracker.onRead(each, page.token().next()[each]));
        tracker.onRetriesSent(cursor, retries.events(), retries.skipped());
        cursor += retries.events().size();
        isRetryTurn = retries.needsRoom();
        lastPageEvents = page.events().size() + retries.events().size();
        lastPageRetries = retries.failedEventCount();
        lastPagePartitions = read.partitionIds();
        startsAfterExpired = false;
        return true;
    }

    private void requireAttached(Poller caller) {
        if (hasEnded || !poller.equals(caller)) {
            throw new CommandRejectedException(
                    ("TRYAGAIN consumer '%s' was removed from group '%s', or another poll uses its"
                                    + " name: poll again, and give each process its own name")
                            .formatted(key.consumer(), key.group()));
        }
    }

    /** Records the end of a poll, from which the member's idle time counts. */
    public synchronized void detach(Poller caller) {
        if (poller.equals(caller)) {
            poller = new Poller(caller.origin(), () -> {}); // do not retain the poll
            isPolling = false;
            lastPollNanos = clock.nanoTime();
        }
    }

    /** Ends the membership at the consumer's request. */
    public void leaveGroup() {
        onEvicted();
        leave();
    }

    private void wakePoll() {
        poller.resume().run();
    }

    @Override
    public synchronized FeedConsumerStatus status() {
        Snapshot state = tracker.currentState();
        long[] next = new long[node.partitioning().partitionCount()];
        Arrays.setAll(
                next, each -> state.positions().getOrDefault(each, FeedConsumerStatus.NOT_OWNED));
        return new FeedConsumerStatus(
                key.consumer(),
                key.group(),
                poller.origin(),
                next,
                cursor,
                state.waiting() == null ? 0 : lastPageEvents,
                isPolling,
                lastPollNanos);
    }

    // ---- Called by the group

    @Override
    public UUID id() {
        return id;
    }

    @Override
    public String name() {
        return key.consumer();
    }

    @Override
    public int initialMaxDeliveries() {
        return initialMaxDeliveries;
    }

    @Override
    public FilterOptions filterOptions() {
        return filterOptions;
    }

    @Override
    protected long[] firstPositions() throws GroupException, IOException {
        long[] positions = super.firstPositions();
        startsAfterExpired =
                ExpiredEventDetector.hasExpiredEventsBeforeStart(from, positions, node.reader());
        return positions;
    }

    @Override
    public @Nullable Acknowledgement acknowledgementFor(
            ConsumerGroup group, FilterOptions options) {
        int filterHash =
                FeedFilters.hashOf(
                        group.filter().names().stream().map(name -> name.getBytes(UTF_8)).toList(),
                        group.filter().prefixes(),
                        options.hasErasures());
        GroupAckToken token = inherited;
        return token != null
                        && token.generation() == group.generation()
                        && token.scope() == GroupAckToken.scopeOf(key, filterHash)
                ? token
                : null;
    }

    @Override
    public StreamHoldRequest holdRequest() {
        return tracker.holdRequest();
    }

    @Override
    public List<Rejection> rejections() {
        return rejections;
    }

    @Override
    public void inheritRetryWindow(List<FailedStream> failedAgain) {
        int window = inherited == null || !failedAgain.isEmpty() ? 1 : inherited.pace().window();
        // A token does not say whose turn it is, so a random bit of the id decides.
        boolean startsWithLongestDue =
                failedAgain.stream().anyMatch(FailedStream::hasPriority)
                        && (id.getLeastSignificantBits() & 1) == 0;
        tracker.inheritRetryWindow(Math.max(1, window), startsWithLongestDue);
    }

    @Override
    public List<PartitionAck> partitionAcks(long generation) {
        Snapshot state = tracker.currentState();
        List<PartitionAck> receipts = new ArrayList<>();
        state.owned()
                .forEach((each, filter) ->
                        receipts.add(
                                new PartitionAck(
                                        each,
                                        state.positions().getOrDefault(each, 0L),
                                        filter.withheldStreamsDigest())));
        return state.generation() == generation ? receipts : List.of();
    }

    @Override
    public void extendAckDeadline(long request, long millis) {
        if (request != lastExtension) {
            lastExtension = request;
            send(new GroupInstruction.Extend(millis));
        }
    }

    /** Also skips the events that a late acknowledgement of another consumer has covered. */
    @Override
    public void assign(
            SortedMap<Integer, Long> partitions,
            long generation,
            List<GroupPartitionState> states) {
        super.assign(partitions, generation, states);
        for (int each : tracker.currentState().reading().keySet()) {
            tracker.onRead(each, partitions.getOrDefault(each, 0L));
        }
    }

    @Override
    protected synchronized void deliver(GroupInstruction instruction) {
        if (tracker.currentState().instructions() == 0) { // the join is stored
            inherited = null;
            rejections = List.of();
            if (registry.members().put(key, this) instanceof PollingMember predecessor) {
                predecessor.onEvicted();
            }
        }
        if (tracker.apply(instruction) != null
                || instruction instanceof GroupInstruction.Pause
                || instruction instanceof GroupInstruction.OfferRetries) {
            wakePoll();
        }
    }

    @Override
    protected @Nullable String readProblemOf(int partitionId) {
        Failure failure = readProblems.last(partitionId);
        return failure == null ? null : ErrorReplies.of(failure);
    }

    @Override
    public void setBalanced(boolean isNowBalanced) {
        isBalanced = isNowBalanced;
    }

    @Override
    public synchronized long lastPollNanos() {
        return isPolling || tracker.isAckDeadlineExtended() ? clock.nanoTime() : lastPollNanos;
    }

    /** An extension counts as activity, which prevents a timeout but not the report of a stall. */
    @Override
    public @Nullable Wait currentAckWait() {
        Snapshot state = tracker.currentState();
        InFlightTracker.AcknowledgementWait waiting = state.waiting();
        long heldSinceMillis = heldSinceMillis(state);
        if (heldSinceMillis < (waiting == null ? NOT_HELD : waiting.sinceMillis())) {
            long heldNanos = TimeUnit.MILLISECONDS.toNanos(clock.millis() - heldSinceMillis);
            return new Wait(name(), heldSinceMillis, clock.nanoTime() - heldNanos, lastPollNanos());
        }
        return waiting == null
                ? null
                : new Wait(name(), waiting.sinceMillis(), waiting.sinceNanos(), lastPollNanos());
    }

    private static long heldSinceMillis(Snapshot state) {
        return state.owned().values().stream()
                .flatMap(each -> Stream.ofNullable(each.failed().oldestHeldStream()))
                .mapToLong(FailedStream::dueMillis)
                .min()
                .orElse(NOT_HELD);
    }

    /** The tracker's queue holds one long for each event, and doubles when it grows. */
    @Override
    public long extraMemoryBytes() {
        return 2 * Long.BYTES * maxPageEvents + HOLD_BYTES * holdRequest().size();
    }

    @Override
    public synchronized void onEvicted() {
        hasEnded = true;
        registry.members().remove(key, this);
        wakePoll();
    }

    @Override
    public void onTimedOut(Duration timeout) {
        onEvicted();
    }
}
