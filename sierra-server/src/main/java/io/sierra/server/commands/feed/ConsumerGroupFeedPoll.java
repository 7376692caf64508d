package io.sierra.server.commands.feed;

import static io.sierra.storage.read.EventFieldCopier.streamIdBytesOf;
import static java.nio.charset.StandardCharsets.UTF_8;

import io.sierra.cluster.remote.NodeReader;
import io.sierra.consumers.feed.EventRedeliveryCollector;
import io.sierra.consumers.feed.FeedBarrier;
import io.sierra.consumers.feed.FeedEventEncoder;
import io.sierra.consumers.feed.FeedEventHeader;
import io.sierra.consumers.feed.FeedMerger;
import io.sierra.consumers.feed.FeedPage;
import io.sierra.consumers.feed.GroupAckToken;
import io.sierra.consumers.feed.MemberAssignment;
import io.sierra.consumers.feed.PageLimit;
import io.sierra.consumers.feed.PartitionReadFailures;
import io.sierra.consumers.feed.PollingMember;
import io.sierra.consumers.feed.PollingMember.Poller;
import io.sierra.consumers.feed.PrefetchedPage;
import io.sierra.consumers.gaps.CompletenessGuard;
import io.sierra.consumers.groups.GroupException;
import io.sierra.consumers.groups.GroupManager;
import io.sierra.consumers.groups.delivery.AbstractGroupMember;
import io.sierra.consumers.groups.delivery.RetryQuota;
import io.sierra.consumers.groups.delivery.RetryReader;
import io.sierra.consumers.groups.state.RejectedPage;
import io.sierra.consumers.groups.state.StreamHoldRequest;
import io.sierra.consumers.groups.state.UnacknowledgedEvents;
import io.sierra.consumers.monitoring.FeedConsumerRegistry;
import io.sierra.consumers.monitoring.FeedConsumerRegistry.MemberKey;
import io.sierra.consumers.monitoring.FeedConsumerStatus;
import io.sierra.consumers.subscription.EventFilter;
import io.sierra.protocol.consumer.FeedToken;
import io.sierra.protocol.reply.Failure;
import io.sierra.server.commands.CommandDispatcher;
import io.sierra.server.commands.GroupCommandSupport;
import io.sierra.server.resp.CommandRejectedException;
import io.sierra.storage.read.FirstEventReader;
import io.sierra.storage.read.ScanRange;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.function.IntPredicate;
import org.jspecify.annotations.Nullable;

/**
 * Executes one {@code EFEED GROUP} request: applies the consumer's acknowledgement, and reads the
 * next events from the partitions that are assigned to its {@link PollingMember}.
 */
final class ConsumerGroupFeedPoll extends AbstractFeedPoll {
    private final MemberKey key;
    private final GroupManager groups;
    private final FeedConsumerRegistry registry;
    private final FeedConsumerStatus.Origin origin;
    private final EventFilter wanted;
    private final FeedBarrier barrier;

    /** The poll, and its member once the rejections or the join are stored. */
    private record Claim(Poller poller, CompletableFuture<PollingMember> joined) {
        PollingMember member() {
            return joined.join();
        }
    }

    /** Null until the first attempt. */
    private @Nullable Claim claim;

    /** Null until a poll with LEAVE has ended the membership. */
    private @Nullable CompletableFuture<Void> departure;

    ConsumerGroupFeedPoll(FeedArguments arguments, CommandDispatcher client) {
        super(arguments, client);
        this.key = Objects.requireNonNull(arguments.member());
        for (String prefix : arguments.prefixes().each()) {
            GroupCommandSupport.requirePermissions(client, key.group(), prefix.getBytes(UTF_8));
        }
        this.groups = client.commands().groups();
        this.registry = client.connectionServices().pollers();
        this.origin = originOf(client.connection());
        this.barrier = new FeedBarrier(client.stalenessGuard(), clock);
        this.wanted =
                AbstractGroupMember.excludeInternalStreams(
                        arguments.withErasures(arguments.filter(), client));
    }

    @Override
    Outcome read(NodeReader reader, boolean mayWait, Runnable resume) throws IOException {
        if (claim == null) {
            claim = attachOrJoin(new Poller(origin, resume));
        }
        if (!claim.joined().isDone()) {
            return Outcome.WAITING;
        }
        if (claim.joined().isCompletedExceptionally()
                && claim.joined().exceptionNow() instanceof CommandRejectedException rejection) {
            throw rejection;
        }
        return arguments.leaves() ? leave(claim, reader) : readPage(claim, reader, mayWait);
    }

    private Claim attachOrJoin(Poller poller) {
        PollingMember known =
                registry.members().get(key) instanceof PollingMember member ? member : null;
        boolean rejects = !arguments.rejections().isEmpty();
        PollingMember same =
                known != null
                                && known.filter().equals(arguments.groupFilter())
                                && known.filterOptions().equals(arguments.filterOptions())
                        ? known
                        : null;
        StreamHoldRequest holds = arguments.holds();
        if (same != null && !rejects && same.tryAttach(poller, arguments.ack(), holds)) {
            return new Claim(poller, CompletableFuture.completedFuture(same));
        }
        CompletableFuture<PollingMember> joined = new CompletableFuture<>();
        Thread.startVirtualThread(() -> {
            try {
                RejectedPage page =
                        known != null && rejects
                                ? known.reject(arguments.rejections(), arguments.ack())
                                : null;
                if (same != null
                        && rejects
                        && tryStore(same, page)
                        && same.tryAttach(poller, arguments.ack(), holds)) {
                    joined.complete(same);
                } else {
                    PollingMember member = newMember(poller);
                    member.join();
                    joined.complete(member);
                }
            } catch (GroupException | IOException | RuntimeException e) {
                joined.completeExceptionally(GroupCommandSupport.toCommandError(e));
            } catch (Error e) {
                joined.completeExceptionally(e);
            }
            poller.resume().run();
        });
        return new Claim(poller, joined);
    }

    private PollingMember newMember(Poller poller) {
        return new PollingMember(
                arguments.joinRequest(), poller, groups, subscriptions, registry, limit);
    }

    /** Stores the rejections and the holds in one change. Blocks. */
    private boolean tryStore(PollingMember member, @Nullable RejectedPage page)
            throws GroupException, IOException {
        if (page == null) {
            return false;
        }
        member.setHolds(arguments.holds());
        return member.storeRejections(page);
    }

    /** Waits for the checkpoints, because the consumer may at once join again on another node. */
    private Outcome leave(Claim current, NodeReader reader) throws IOException {
        if (departure == null) {
            current.member().leaveGroup();
            departure = groups.flushDepartures(key.group());
            var _ = departure.thenRun(current.poller().resume());
        }
        return departure.isDone() ? replyToLeave(reader) : Outcome.WAITING;
    }

    private Outcome replyToLeave(NodeReader reader) throws IOException {
        FeedToken none = FeedToken.atStart(/* filterHash= */ 0, /* partitionCount= */ 0);
        FeedPage empty =
                new FeedPage(List.of(), none, /* isCaughtUp= */ false, /* skipsExpired= */ false);
        var _ = tryEncode(reader, wanted, empty, none.next(), /* token= */ "", /* guard= */ null);
        return Outcome.DONE;
    }

    private Outcome readPage(Claim current, NodeReader nodeReader, boolean mayWait)
            throws IOException {
        MemberAssignment assignment = current.member().assignment(current.poller());
        NodeReader reader = nodeReader.since(assignment.startMillis());
        session.useDeliveryTime(assignment.startMillis());
        PartitionReadFailures problems = current.member().readFailures();
        boolean areAvailable = subscriptions.areAllAvailable(assignment.partitionIds().size());
        List<Integer> readable = readableOf(assignment, areAvailable, problems, mayWait);
        if (awaitsCatchUp(
                assignment.partitionIds().stream()
                        .mapToInt(id -> id)
                        .filter(id -> areAvailable || canCatchUp(id)),
                mayWait)) {
            return Outcome.RETRY_SOON;
        }
        // A partition without a leader must not delay the replies about the other partitions.
        int[] led =
                readable.stream()
                        .mapToInt(id -> id)
                        .filter(id -> areAvailable || node.availability().knowsLeaderOf(id))
                        .toArray();
        boolean isCurrent = barrier.hasPassed(led);
        long[] cut = consistentCut(reader);
        if (cut == null) {
            return Outcome.UNFINISHED;
        }

        PageLimit size =
                readable.stream().anyMatch(assignment::hasPoisonSuspects)
                        ? limit.withEvents(1)
                        : limit;
        EventRedeliveryCollector released = readReleased(assignment, size, readable, cut);
        FeedMerger merger = mergerOf(reader, assignment, size, released);
        List<Integer> merged =
                assignment.acceptsNewEvents() && released.allowsNewEvents() ? readable : List.of();
        FeedPage page;
        try {
            page = merge(merger, assignment, merged, cut);
        } catch (IOException e) {
            problems.findFailedPartitions(
                    e,
                    merged,
                    id ->
                            merge(
                                    mergerOf(reader, assignment, size, released),
                                    assignment,
                                    List.of(id),
                                    cut));
            return Outcome.UNFINISHED;
        }
        problems.onMerged(merged, assignment.partitionIds());
        List<FeedPage.Entry> events = new ArrayList<>(released.entriesInFeedOrder());
        events.addAll(page.events());
        RetryReader.Batch retries =
                addRetries(
                        assignment,
                        page,
                        merger.remainingPageLimit(),
                        events,
                        id -> readable.contains(id) && page.token().next()[id] <= cut[id]);
        if (arguments.onlyReleases()) {
            // A slow member would otherwise release the retries of every page. After a failure,
            // the retries come last, so that failing retries cannot use up every page either.
            Collections.rotate(events, retries.events().size());
        }
        retries = released.mergeWithRetries(retries, page.token().next());
        CompletenessGuard guard = guardOf(reader, assignment);
        if (guard != null) {
            retries.requireNoGap(guard);
        }
        if (events.isEmpty()) {
            merger.throwIfStoppedAtGap();
        }
        boolean areAllReadable = readable.size() == assignment.partitionIds().size();

        boolean isSingle = page.events().size() == 1;
        UnacknowledgedEvents.Event only =
                isSingle ? describe(page.events().getFirst(), reader) : null;
        if (isSingle && only == null) {
            return Outcome.UNFINISHED;
        }
        // Expired events end the wait, because the member does not remember that it skipped them.
        boolean skipsExpired =
                page.skipsExpired() || retries.skipsExpired() || assignment.startsAfterExpired();
        boolean hasResult = !events.isEmpty() || skipsExpired;
        boolean replies = !mayWait || hasResult;
        boolean isHeldBack =
                page.isCaughtUp()
                        && !isCurrent
                        && barrier.shouldDelayPage(led, hasResult, current.poller().resume());
        if (replies && isHeldBack) {
            return Outcome.RETRY_SOON;
        }
        if (replies) {
            boolean isCaughtUp =
                    page.isCaughtUp()
                            && isCurrent
                            && led.length == assignment.partitionIds().size()
                            && !retries.hasMore()
                            && assignment.isStable();
            FeedPage whole = new FeedPage(events, page.token(), isCaughtUp, skipsExpired);
            GroupAckToken token =
                    assignment.ackTokenOf(
                            whole,
                            retries,
                            GroupAckToken.scopeOf(key, arguments.filterHash()),
                            groups.incarnation());

            String text = arguments.formatToken(token.encode(), /* startMillis= */ 0, isCaughtUp);
            if (!tryEncode(reader, wanted, whole, cut, text, guard)) {
                return Outcome.UNFINISHED;
            }
        }
        if (!current.member()
                .tryRecordDelivery(current.poller(), assignment, page, retries, only)) {
            discardPage();
            return Outcome.UNFINISHED;
        }
        if (replies) {
            return Outcome.DONE;
        }
        if (!page.isCaughtUp() || assignment.isRetryTurn() || !retries.skipped().isEmpty()) {
            return Outcome.UNFINISHED;
        }
        return areAllReadable ? Outcome.WAITING : Outcome.RETRY_SOON;
    }

    /** Returns false for a loading or offline partition, which must not stall the others. */
    private boolean canCatchUp(int partitionId) {
        Failure problem = subscriptions.partitionFailure(partitionId);
        return !(problem instanceof Failure.PartitionLoading
                || problem instanceof Failure.PartitionFailed);
    }

    private EventRedeliveryCollector readReleased(
            MemberAssignment assignment, PageLimit size, List<Integer> readable, long[] cut)
            throws IOException {
        EventRedeliveryCollector released =
                new EventRedeliveryCollector(
                        new RespFeedEventEncoder(arguments.fields(), version()), size.bytes());
        RetryQuota offer = assignment.retries();
        if (!offer.partitions().isEmpty() && !assignment.isRetryTurn()) {
            long[] starts = assignment.startToken(cut.length).next();
            RetryReader reader =
                    Objects.requireNonNull(claim)
                            .member()
                            .retryReader(offer, unhandled(), released);
            long maxEvents = Math.min(size.events(), Integer.MAX_VALUE);
            released.onRead(
                    reader.readReleased(
                            maxEvents - offer.eventsReservedForRetries(maxEvents),
                            id ->
                                    readable.contains(id) && starts[id] <= cut[id]
                                            ? starts[id]
                                            : RetryReader.UNREADABLE));
        }
        return released;
    }

    private FeedMerger mergerOf(
            NodeReader reader,
            MemberAssignment assignment,
            PageLimit size,
            EventRedeliveryCollector released) {
        EventFilter filter =
                unhandled()
                        .and(event ->
                                assignment.shouldDeliver(event)
                                        || released.continuesReleasedStream(event));
        // Waiting for an unreachable partition would stall the member's other partitions.
        FeedMerger merger =
                newMerger(reader.withoutRetries(), filter, size, guardOf(reader, assignment));
        merger.deductFromPageLimit(released.usedPageLimit());
        merger.reserveEventSlots(assignment.retries().eventsReservedForRetries(size.events()));
        return merger;
    }

    private @Nullable CompletenessGuard guardOf(NodeReader reader, MemberAssignment assignment) {
        return newGuard(policySince(assignment.startMillis()), reader.withoutRetries());
    }

    private static FeedPage merge(
            FeedMerger merger, MemberAssignment assignment, List<Integer> partitionIds, long[] cut)
            throws IOException {
        long[] ends = new long[cut.length];
        partitionIds.forEach(id -> ends[id] = cut[id]);
        return merger.merge(assignment.startToken(ends.length), ends, PrefetchedPage.NONE);
    }

    /**
     * Adds retries after the new events. Reading up to the page's end lets a busy stream rejoin.
     */
    private RetryReader.Batch addRetries(
            MemberAssignment assignment,
            FeedPage page,
            PageLimit room,
            List<FeedPage.Entry> events,
            IntPredicate isReadable)
            throws IOException {
        RetryQuota offer = assignment.retries();
        if (offer.partitions().isEmpty()) {
            return RetryReader.Batch.EMPTY;
        }
        FeedEventEncoder encoder = new RespFeedEventEncoder(arguments.fields(), version());
        long[] leftBytes = {room.bytes()};
        RetryReader.Sink sink =
                (event, mustBeAlone) -> {
                    byte[] encoded = encoder.tryEncode(event);
                    encoder.adjustBufferedBytes(encoded == null ? 0 : encoded.length);
                    leftBytes[0] -=
                            FeedEventHeader.ofSelected(event, encoder.lastEscapeOverheadBytes())
                                    .sizeBytes();
                    boolean fits =
                            events.isEmpty()
                                    || (!mustBeAlone && room.events() > 0 && leftBytes[0] >= 0);
                    return fits
                            && events.add(
                                    new FeedPage.Entry(
                                            event.partitionId(),
                                            event.partitionSequence(),
                                            encoded,
                                            /* isRetry= */ true));
                };

        return Objects.requireNonNull(claim)
                .member()
                .retryReader(offer, unhandled(), sink)
                .read(
                        Math.clamp(room.events(), 1, Integer.MAX_VALUE),
                        assignment.loadOf(page, events.size() > page.events().size()),
                        id ->
                                isReadable.test(id)
                                        ? page.token().next()[id]
                                        : RetryReader.UNREADABLE);
    }

    private EventFilter unhandled() {
        PollingMember member = Objects.requireNonNull(claim).member();
        return wanted.and(event -> !member.isAlreadyHandled(event));
    }

    /** Returns the available partitions of the member. Fails a final attempt if there are none. */
    private List<Integer> readableOf(
            MemberAssignment assignment,
            boolean areAvailable,
            PartitionReadFailures problems,
            boolean mayWait) {
        List<Integer> readable = new ArrayList<>();
        Failure lastProblem = null;
        for (int id : assignment.partitionIds()) {
            Failure offline = areAvailable ? null : subscriptions.partitionFailure(id);
            Failure problem = offline == null ? problems.recentFailureOf(id) : offline;
            if (problem == null) {
                readable.add(id);
            } else {
                lastProblem = problem;
            }
        }
        if (readable.isEmpty() && lastProblem != null && !mayWait) {
            throw new CommandRejectedException(lastProblem);
        }
        return readable;
    }

    /** Reads what the group needs to park an event; returns null if the event has just expired. */
    private static UnacknowledgedEvents.@Nullable Event describe(
            FeedPage.Entry entry, NodeReader reader) throws IOException {
        int partitionId = entry.partitionId();
        long sequence = entry.sequence();
        return FirstEventReader.readFromPartition(
                        reader,
                        partitionId,
                        ScanRange.ascending(sequence, sequence),
                        sequence + 1,
                        event ->
                                new UnacknowledgedEvents.Event(
                                        partitionId,
                                        sequence,
                                        new String(streamIdBytesOf(event), UTF_8),
                                        event.streamVersion()))
                .orElse(null);
    }

    @Override
    void onFinished() {
        if (claim != null) {
            Poller poller = claim.poller();
            var _ = claim.joined().thenAccept(member -> member.detach(poller));
        }
    }
}
