package io.sierra.server.commands.feed;

import static io.sierra.storage.read.internal.EventViews.streamIdBytesOf;
import static java.nio.charset.StandardCharsets.UTF_8;

import io.sierra.cluster.subscription.EventFilter;
import io.sierra.protocol.internal.FeedToken;
import io.sierra.protocol.reply.Failure;
import io.sierra.server.commands.Client;
import io.sierra.server.commands.feed.PollingMember.Poller;
import io.sierra.server.commands.internal.GroupRequests;
import io.sierra.server.connection.RefusedException;
import io.sierra.server.groups.GroupException;
import io.sierra.server.groups.Groups;
import io.sierra.server.groups.Unacknowledged;
import io.sierra.server.groups.internal.RejectedPage;
import io.sierra.server.groups.internal.StreamHolds;
import io.sierra.server.groups.internal.delivery.RetryOffer;
import io.sierra.server.groups.internal.delivery.RetryReader;
import io.sierra.server.groups.internal.delivery.TrackedMember;
import io.sierra.server.internal.PollerRegistry;
import io.sierra.server.internal.PollerRegistry.MemberKey;
import io.sierra.server.internal.PollerStatus;
import io.sierra.storage.read.EventReader;
import io.sierra.storage.read.ScanRange;
import io.sierra.storage.read.internal.FirstEvent;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.function.IntPredicate;
import org.jspecify.annotations.Nullable;

/** An EFEED with GROUP, which reads the partitions of a {@link PollingMember}. */
final class GroupPoll extends FeedReply {
    private final MemberKey key;
    private final Groups groups;
    private final PollerRegistry registry;
    private final PollerStatus.Origin origin;
    private final EventFilter wanted;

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

    GroupPoll(FeedArguments arguments, Client client) {
        super(arguments, client);
        this.key = Objects.requireNonNull(arguments.member());
        for (String prefix : arguments.prefixes().each()) {
            GroupRequests.requirePermissions(client, key.group(), prefix.getBytes(UTF_8));
        }
        this.groups = client.commands().groups();
        this.registry = client.frontEnd().metrics().pollers();
        this.origin = originOf(client.connection());
        this.wanted =
                TrackedMember.withoutServerState(
                        arguments.withErasures(arguments.filter(), client));
    }

    @Override
    Outcome read(EventReader reader, boolean mayWait, Runnable resume) throws IOException {
        if (claim == null) {
            claim = attachOrJoin(new Poller(origin, resume));
        }
        if (!claim.joined().isDone()) {
            return Outcome.WAITING;
        }
        if (claim.joined().isCompletedExceptionally()
                && claim.joined().exceptionNow() instanceof RefusedException refusal) {
            throw refusal;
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
        StreamHolds holds = arguments.holds();
        boolean beginsHolding = !holds.isEmpty() && (same == null || same.holds().isEmpty());
        boolean mustBlock = rejects || beginsHolding;
        if (same != null && !mustBlock && same.tryAttach(poller, arguments.ack(), holds)) {
            return new Claim(poller, CompletableFuture.completedFuture(same));
        }
        CompletableFuture<PollingMember> joined = new CompletableFuture<>();
        Thread.startVirtualThread(() -> {
            try {
                if (beginsHolding) {
                    groups.requireHolds();
                }
                if (arguments.releases()) {
                    groups.requireReleases();
                }
                RejectedPage page =
                        known != null && rejects
                                ? known.reject(arguments.rejections(), arguments.ack())
                                : null;
                if (same != null
                        && mustBlock
                        && (!rejects || tryStore(same, page))
                        && same.tryAttach(poller, arguments.ack(), holds)) {
                    joined.complete(same);
                } else {
                    PollingMember member =
                            new PollingMember(arguments, poller, groups, registry, limit);
                    member.join();
                    joined.complete(member);
                }
            } catch (GroupException | IOException | RuntimeException e) {
                joined.completeExceptionally(GroupRequests.refusal(e));
            } catch (Error e) {
                joined.completeExceptionally(e);
            }
            poller.resume().run();
        });
        return new Claim(poller, joined);
    }

    /** Stores the rejections and the holds in one change. Blocks. */
    private boolean tryStore(PollingMember member, @Nullable RejectedPage page)
            throws GroupException, IOException {
        if (page == null) {
            return false;
        }
        member.hold(arguments.holds());
        return member.store(page);
    }

    /** Waits for the checkpoints, because the consumer may at once join again on another node. */
    private Outcome leave(Claim current, EventReader reader) throws IOException {
        if (departure == null) {
            current.member().resign();
            departure = groups.storeDepartures(key.group());
            var _ = departure.thenRun(current.poller().resume());
        }
        if (!departure.isDone()) {
            return Outcome.WAITING;
        }
        FeedToken none = FeedToken.atStart(/* filterHash= */ 0, /* partitionCount= */ 0);
        FeedPage empty =
                new FeedPage(List.of(), none, /* isCaughtUp= */ false, /* skipsExpired= */ false);
        encode(reader, wanted, empty, none.next(), /* token= */ "");
        return Outcome.DONE;
    }

    private Outcome readPage(Claim current, EventReader reader, boolean mayWait)
            throws IOException {
        MemberAssignment assignment = current.member().assignment(current.poller());
        ReadProblems problems = current.member().readProblems();
        List<Integer> readable = readableOf(assignment, problems, mayWait);
        if (awaitsCatchUp(
                assignment.partitionIds().stream().mapToInt(id -> id).filter(this::canCatchUp),
                mayWait)) {
            return Outcome.RETRY_SOON;
        }
        long[] cut = consistentCut(reader);
        if (cut == null) {
            return Outcome.UNFINISHED;
        }

        PageLimit size =
                readable.stream().anyMatch(assignment::hasSuspects) ? limit.withEvents(1) : limit;
        ReleasedEvents released = readReleased(assignment, size, readable, cut);
        FeedMerger merger = mergerOf(reader, assignment, size, released);
        List<Integer> merged =
                assignment.takesNewEvents() && released.allowsNewEvents() ? readable : List.of();
        FeedPage page;
        try {
            page = merge(merger, assignment, merged, cut);
        } catch (IOException e) {
            problems.isolate(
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
        List<FeedPage.Entry> events = new ArrayList<>(released.inFeedOrder());
        events.addAll(page.events());
        RetryReader.Batch retries =
                addRetries(
                        assignment,
                        page,
                        merger.room(),
                        events,
                        id -> readable.contains(id) && page.token().next()[id] <= cut[id]);
        if (arguments.onlyReleases()) {
            // A slow member would otherwise release the retries of every page. After a failure,
            // the retries come last, so that failing retries cannot use up every page either.
            Collections.rotate(events, retries.events().size());
        }
        retries = released.with(retries, page.token().next());
        boolean areAllReadable = readable.size() == assignment.partitionIds().size();

        boolean isSingle = page.events().size() == 1;
        Unacknowledged.Event only = isSingle ? describe(page.events().getFirst(), reader) : null;
        if (isSingle && only == null) {
            return Outcome.UNFINISHED;
        }
        // Expired events end the wait, because the member does not remember that it skipped them.
        boolean skipsExpired =
                page.skipsExpired() || retries.skipsExpired() || assignment.startsAfterExpired();
        boolean replies = !mayWait || !events.isEmpty() || skipsExpired;
        if (replies) {
            boolean isCaughtUp =
                    page.isCaughtUp()
                            && !retries.hasMore()
                            && areAllReadable
                            && assignment.isComplete();
            FeedPage whole = new FeedPage(events, page.token(), isCaughtUp, skipsExpired);
            GroupToken token =
                    assignment.tokenOf(
                            whole,
                            retries,
                            GroupToken.scopeOf(key, arguments.filterHash()),
                            groups.incarnation());

            encode(reader, wanted, whole, cut, arguments.withFilterVersion(token.encode()));
        }
        if (!current.member().tryRecord(current.poller(), assignment, page, retries, only)) {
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
        Failure problem = node.subscriptions().problemOf(partitionId);
        return !(problem instanceof Failure.PartitionLoading
                || problem instanceof Failure.PartitionFailed);
    }

    private ReleasedEvents readReleased(
            MemberAssignment assignment, PageLimit size, List<Integer> readable, long[] cut)
            throws IOException {
        ReleasedEvents released =
                new ReleasedEvents(
                        new FeedEventEncoder(arguments.fields(), version()), size.bytes());
        RetryOffer offer = assignment.retries();
        if (!offer.partitions().isEmpty() && !assignment.isRetryTurn()) {
            long[] starts = assignment.start(cut.length).next();
            RetryReader reader =
                    Objects.requireNonNull(claim)
                            .member()
                            .retryReader(offer, unhandled(), released);
            long maxEvents = Math.min(size.events(), Integer.MAX_VALUE);
            released.onRead(
                    reader.readReleased(
                            maxEvents - offer.shareOf(maxEvents),
                            id ->
                                    readable.contains(id) && starts[id] <= cut[id]
                                            ? starts[id]
                                            : RetryReader.UNREADABLE));
        }
        return released;
    }

    private FeedMerger mergerOf(
            EventReader reader,
            MemberAssignment assignment,
            PageLimit size,
            ReleasedEvents released) {
        EventFilter filter =
                unhandled()
                        .and(event ->
                                assignment.shouldDeliver(event) || released.isContinuedBy(event));
        // Waiting for an unreachable partition would stall the member's other partitions.
        FeedMerger merger = newMerger(reader.withoutRetries(), filter, size);
        merger.startAfter(released.size());
        merger.reserve(assignment.retries().shareOf(size.events()));
        return merger;
    }

    private static FeedPage merge(
            FeedMerger merger, MemberAssignment assignment, List<Integer> partitionIds, long[] cut)
            throws IOException {
        long[] ends = new long[cut.length];
        partitionIds.forEach(id -> ends[id] = cut[id]);
        return merger.merge(assignment.start(ends.length), ends, PreparedPage.NONE);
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
        RetryOffer offer = assignment.retries();
        if (offer.partitions().isEmpty()) {
            return RetryReader.Batch.EMPTY;
        }
        FeedEventEncoder encoder = new FeedEventEncoder(arguments.fields(), version());
        long[] leftBytes = {room.bytes()};
        RetryReader.Sink sink =
                (event, mustBeAlone) -> {
                    byte[] encoded = encoder.tryEncode(event);
                    encoder.charge(encoded == null ? 0 : encoded.length);
                    leftBytes[0] -=
                            EventHeader.ofSelected(event, encoder.lastEscapeBytes()).sizeBytes();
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
        return wanted.and(event -> !member.isHandled(event));
    }

    /** Returns the available partitions of the member. Fails a final attempt if there are none. */
    private List<Integer> readableOf(
            MemberAssignment assignment, ReadProblems problems, boolean mayWait) {
        List<Integer> readable = new ArrayList<>();
        Failure lastProblem = null;
        for (int id : assignment.partitionIds()) {
            Failure offline = node.subscriptions().problemOf(id);
            Failure problem = offline == null ? problems.recent(id) : offline;
            if (problem == null) {
                readable.add(id);
            } else {
                lastProblem = problem;
            }
        }
        if (readable.isEmpty() && lastProblem != null && !mayWait) {
            throw new RefusedException(lastProblem);
        }
        return readable;
    }

    /** Reads what the group needs to park an event; returns null if the event has just expired. */
    private static Unacknowledged.@Nullable Event describe(FeedPage.Entry entry, EventReader reader)
            throws IOException {
        int partitionId = entry.partitionId();
        long sequence = entry.sequence();
        return FirstEvent.inPartition(
                        reader,
                        partitionId,
                        ScanRange.ascending(sequence, sequence),
                        sequence + 1,
                        event ->
                                new Unacknowledged.Event(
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
