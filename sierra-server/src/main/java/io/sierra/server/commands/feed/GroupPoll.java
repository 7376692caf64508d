package io.sierra.server.commands.feed;

import static io.sierra.storage.read.internal.EventViews.streamIdBytesOf;
import static java.nio.charset.StandardCharsets.UTF_8;

import io.sierra.cluster.subscription.EventFilter;
import io.sierra.protocol.internal.FeedToken;
import io.sierra.protocol.reply.Failure;
import io.sierra.server.commands.Client;
import io.sierra.server.commands.feed.PollingMember.Poller;
import io.sierra.server.commands.internal.GroupRequests;
import io.sierra.server.commands.internal.TrackedMember;
import io.sierra.server.connection.RefusedException;
import io.sierra.server.groups.GroupException;
import io.sierra.server.groups.Groups;
import io.sierra.server.groups.Unacknowledged;
import io.sierra.server.internal.PollerRegistry;
import io.sierra.server.internal.PollerRegistry.MemberKey;
import io.sierra.server.internal.PollerStatus;
import io.sierra.storage.read.EventReader;
import io.sierra.storage.read.ScanRange;
import io.sierra.storage.read.internal.FirstEvent;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/** An EFEED with GROUP, which reads the partitions of a {@link PollingMember}. */
final class GroupPoll extends FeedReply {
    private final MemberKey key;
    private final Groups groups;
    private final PollerRegistry registry;
    private final PollerStatus.Origin origin;
    private final EventFilter wanted;

    /** The member of this poll, and the outcome of its join. */
    private record Claim(
            PollingMember member,
            Poller poller,
            CompletableFuture<@Nullable RefusedException> join) {}

    /** Null until the first attempt. */
    private @Nullable Claim claim;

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
                arguments.withErasures(
                        TrackedMember.withoutServerState(arguments.filter()), client);
    }

    @Override
    Outcome read(EventReader reader, boolean mayWait, Runnable resume) throws IOException {
        if (claim == null) {
            claim = attachOrJoin(new Poller(origin, resume));
        }
        if (!claim.join().isDone()) {
            return Outcome.WAITING;
        }
        RefusedException refusal = claim.join().join();
        if (refusal != null) {
            throw refusal;
        }
        return arguments.leaves() ? leave(claim, reader) : readPage(claim, reader, mayWait);
    }

    private Claim attachOrJoin(Poller poller) {
        CompletableFuture<@Nullable RefusedException> join = new CompletableFuture<>();
        if (registry.members().get(key) instanceof PollingMember known) {
            known.requireInPage(arguments.rejections(), arguments.ack());
        }
        // Rejections need a join, which stores them together with the acknowledgement.
        if (arguments.rejections().isEmpty()
                && registry.members().get(key) instanceof PollingMember known
                && known.filter().equals(arguments.groupFilter())
                && known.filterOptions().equals(arguments.filterOptions())
                && known.tryAttach(poller, arguments.ack())) {
            join.complete(null);
            return new Claim(known, poller, join);
        }
        PollingMember member = new PollingMember(arguments, poller, groups, registry, limit);
        Thread.startVirtualThread(() -> {
            try {
                member.join();
                join.complete(null);
            } catch (GroupException | IOException | RuntimeException e) {
                join.complete(GroupRequests.refusal(e));
            } catch (Error e) {
                join.completeExceptionally(e);
            }
            poller.resume().run();
        });
        return new Claim(member, poller, join);
    }

    private Outcome leave(Claim current, EventReader reader) throws IOException {
        current.member().resign();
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

        FeedPage page;
        try {
            page = merge(reader, assignment, readable, cut);
        } catch (IOException e) {
            problems.isolate(e, readable, id -> merge(reader, assignment, List.of(id), cut));
            return Outcome.UNFINISHED;
        }
        problems.onMerged(readable, assignment.partitionIds());
        boolean areAllReadable = readable.size() == assignment.partitionIds().size();

        boolean isSingle = page.events().size() == 1;
        Unacknowledged.Event only = isSingle ? describe(page.events().getFirst(), reader) : null;
        if (isSingle && only == null) {
            return Outcome.UNFINISHED;
        }
        // Expired events end the wait, because the member does not remember that it skipped them.
        boolean skipsExpired = page.skipsExpired() || assignment.startsAfterExpired();
        boolean replies = !mayWait || !page.events().isEmpty() || skipsExpired;
        if (replies) {
            boolean isCaughtUp = page.isCaughtUp() && areAllReadable && assignment.isComplete();
            GroupToken token =
                    assignment.tokenOf(
                            page,
                            GroupToken.scopeOf(key, arguments.filterHash()),
                            groups.incarnation());
            FeedPage whole = new FeedPage(page.events(), page.token(), isCaughtUp, skipsExpired);
            encode(
                    reader,
                    filterOf(assignment),
                    whole,
                    cut,
                    arguments.withFilterVersion(token.encode()));
        }
        if (!current.member().tryRecord(current.poller(), assignment, page, only)) {
            discardPage();
            return Outcome.UNFINISHED;
        }
        if (replies) {
            return Outcome.DONE;
        }
        if (!page.isCaughtUp()) {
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

    private FeedPage merge(
            EventReader reader, MemberAssignment assignment, List<Integer> partitionIds, long[] cut)
            throws IOException {
        long[] ends = new long[cut.length];
        partitionIds.forEach(id -> ends[id] = cut[id]);
        boolean hasSuspects = partitionIds.stream().anyMatch(assignment::hasSuspects);
        PageLimit size = hasSuspects ? limit.withEvents(1) : limit;
        // Retries for an unreachable partition would stall the member's other partitions.
        return newMerger(reader.withoutRetries(), filterOf(assignment), size)
                .merge(assignment.start(ends.length), ends, PreparedPage.NONE);
    }

    private EventFilter filterOf(MemberAssignment assignment) {
        PollingMember member = Objects.requireNonNull(claim).member();
        return wanted.and(event -> assignment.shouldDeliver(event) && !member.isHandled(event));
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
            claim.member().detach(claim.poller());
        }
    }
}
