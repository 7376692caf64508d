package io.sierra.consumers.groups;

import io.sierra.consumers.groups.RejectionApplier.Sender;
import io.sierra.consumers.groups.state.ConsumerGroup;
import io.sierra.consumers.groups.state.FailedStream;
import io.sierra.consumers.groups.state.FilterOptions;
import io.sierra.consumers.groups.state.GroupFilter;
import io.sierra.consumers.groups.state.GroupMember;
import io.sierra.consumers.groups.state.GroupMember.Wait;
import io.sierra.consumers.groups.state.GroupPartitionState;
import io.sierra.consumers.groups.state.MemberState;
import io.sierra.consumers.groups.state.MemberTimeout;
import io.sierra.consumers.groups.state.PartitionAck;
import io.sierra.consumers.groups.state.PollingGroupMember;
import io.sierra.consumers.groups.state.PollingGroupMember.Acknowledgement;
import io.sierra.consumers.groups.state.RedeliveryBackoff;
import io.sierra.consumers.groups.state.RejectedPage;
import io.sierra.consumers.groups.state.Rejection;
import io.sierra.consumers.groups.state.RetriedEvent;
import io.sierra.consumers.groups.state.StreamHoldRequest;
import io.sierra.consumers.groups.state.StreamRetryProgress;
import io.sierra.consumers.groups.state.UnacknowledgedEvents;
import io.sierra.protocol.id.SystemStreamKind;
import io.sierra.protocol.reply.Failure;
import io.sierra.server.state.ConsumerClock;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Manages this node's members of one consumer group. There is no central coordinator: each node
 * updates the state in the group's stream for its own members, and for the members of nodes that
 * are unreachable or down.
 *
 * <p>One thread owns this object and may block on the store. Other threads use the non-blocking
 * methods, which post to a mailbox.
 */
final class LocalGroupCoordinator {
    private static final Logger LOG = LoggerFactory.getLogger(LocalGroupCoordinator.class);

    /** How often checkpoints are stored. A crash redelivers events acknowledged after the last. */
    static final Duration CHECKPOINT_INTERVAL = Duration.ofSeconds(5);

    /**
     * How many poll intervals a join waits if its consumer has moved here from another node, and
     * may have failed there. In this time, the other node stores the failure, and this node reads
     * it.
     */
    private static final int FAILURE_REPORT_POLLS = 3;

    private final GroupStateStream stream;
    private final ConsumerClock clock;
    private final GroupJoinHandler admission;
    private final FilterChangeGuard trial;
    private final MemberLivenessChecker liveness;
    private final MemberTimeoutDetector timeout;
    private final AbsentMemberTracker absent;
    private final GroupMemoryTracker memory;
    private final ProcessingFailureLogger failures;
    private final ObsoleteRetryFinder obsoleteFailures;
    private final IdleCheckpointDetector idleProgress = new IdleCheckpointDetector();
    private final MemberProgressReporter progress = new MemberProgressReporter();

    /** Requests from other threads, a few per member. Each triggers a {@link #reconcile}. */
    private final BlockingQueue<Message> mailbox = new LinkedBlockingQueue<>();

    private final Map<UUID, GroupMember> members = new LinkedHashMap<>();

    /** Members that have ended but may still be in the stored state. */
    private final Map<UUID, GroupMember> leaving = new HashMap<>();

    /** Members whose checkpoints must be stored. */
    private final Set<GroupMember> moved = new HashSet<>();

    /** Members that the last change removed after a timeout, with their client names. */
    private final Map<GroupMember, String> timedOut = new HashMap<>();

    /** Those of the {@link #leaving} members that have asked to leave. */
    private final Set<UUID> resigned = new HashSet<>();

    /** Completed by the next {@link #reconcile}. */
    private final List<CompletableFuture<Void>> flushes = new ArrayList<>();

    private long savedAt;
    private long pollIntervalMillis = GroupPollInterval.millisFor(/* groupCount= */ 1);

    /** The member that the last join has replaced, or null. */
    private @Nullable MemberState predecessor;

    /** True if another node may still report a failure of the {@link #predecessor}. */
    private boolean awaitsFailureReport;

    /** True if the last join has replaced the filter with an older filter. */
    private boolean isRollback;

    /** Describes the filter that the last join has replaced; null if the join has kept it. */
    private @Nullable String replacedFilter;

    private boolean hasWarned;
    private boolean isClosing;

    LocalGroupCoordinator(
            GroupStateStream stream,
            MemberLivenessChecker liveness,
            Duration memberTimeout,
            GroupMemoryTracker memory) {
        this.clock = stream.clock();
        this.savedAt = clock.nanoTime();
        this.memory = memory;
        this.timeout = new MemberTimeoutDetector(memberTimeout, clock.nanoTime());
        this.absent = new AbsentMemberTracker(clock, timeout.enabledTimeout());
        this.stream = stream;
        this.trial = new FilterChangeGuard(stream, liveness);
        this.admission = new GroupJoinHandler(stream, liveness, trial);
        this.liveness = liveness;
        this.failures = new ProcessingFailureLogger(stream.streamId(), clock);
        this.obsoleteFailures = new ObsoleteRetryFinder(stream.node(), failures, clock);
        stream.listen(failures::onStored);
    }

    private sealed interface Message {
        record Join(GroupMember member, GroupManager.Start start, CompletableFuture<Void> done)
                implements Message {}

        record Reject(
                GroupMember member,
                RejectedPage page,
                List<RejectedEvent> events,
                CompletableFuture<Boolean> done)
                implements Message {}

        record Leave(UUID member) implements Message {}

        record Reconcile(CompletableFuture<Void> done) implements Message {}

        record Close() implements Message {}
    }

    /** Queues a {@link #join}, whose outcome completes {@code done}. Never blocks. */
    void joinSoon(GroupMember member, GroupManager.Start start, CompletableFuture<Void> done) {
        mailbox.add(new Message.Join(member, start, done));
    }

    /** Queues a {@link #reject}, whose outcome completes {@code done}. Never blocks. */
    void rejectSoon(
            GroupMember member,
            RejectedPage page,
            List<RejectedEvent> events,
            CompletableFuture<Boolean> done) {
        mailbox.add(new Message.Reject(member, page, events, done));
    }

    /** Queues the removal of a member for the next {@link #reconcile}. Never blocks. */
    void leave(GroupMember member) {
        mailbox.add(new Message.Leave(member.id()));
    }

    CompletableFuture<Void> reconcileSoon() {
        CompletableFuture<Void> done = new CompletableFuture<>();
        mailbox.add(new Message.Reconcile(done));
        return done;
    }

    /** Returns what reports the progress of the local members to any thread. */
    MemberProgressReporter progress() {
        return progress;
    }

    /** Makes the named members leave, because no closing connection ends them. Never blocks. */
    void closeSoon() {
        mailbox.add(new Message.Close());
    }

    /** Waits for a message, or for the {@link GroupPollInterval} to pass. */
    void awaitWork(int groupCount) throws InterruptedException {
        pollIntervalMillis = GroupPollInterval.millisFor(groupCount);
        Message first = mailbox.poll(pollIntervalMillis, TimeUnit.MILLISECONDS);
        if (first != null) {
            onMessage(first);
        }
    }

    private void onMessage(Message message) {
        switch (message) {
            case Message.Join(var member, var start, var done) -> {
                try {
                    try {
                        join(member, start);
                    } finally {
                        updateMemory(); // before the caller releases its reservation
                    }
                    if (awaitsFailureReport) {
                        var _ =
                                done.completeOnTimeout(
                                        null,
                                        FAILURE_REPORT_POLLS * pollIntervalMillis,
                                        TimeUnit.MILLISECONDS);
                    } else {
                        done.complete(null);
                    }
                } catch (GroupException | IOException | RuntimeException | Error e) {
                    done.completeExceptionally(e);
                }
            }
            case Message.Reject request -> {
                try {
                    request.done().complete(reject(request));
                } catch (GroupException | IOException | RuntimeException | Error e) {
                    request.done().completeExceptionally(e);
                }
            }
            case Message.Leave(var id) -> {
                GroupMember member = members.get(id);
                if (member != null) {
                    leaving.put(id, member);
                    resigned.add(id);
                }
            }
            case Message.Reconcile(var done) -> flushes.add(done);
            case Message.Close() -> isClosing = true;
        }
    }

    private void updateMemory() {
        long memberBytes =
                Stream.concat(members.values().stream(), leaving.values().stream())
                        .mapToLong(GroupMemoryTracker::memberBytes)
                        .sum();
        memory.update(memberBytes, stream.stored());
    }

    /** Rejects the queued joins and releases the memory. Called when the group's thread ends. */
    void abandon() {
        memory.release();
        for (Message message : mailbox) {
            if (message instanceof Message.Join join) {
                join.done().completeExceptionally(new GroupException(new Failure.ShuttingDown()));
            } else if (message instanceof Message.Reject reject) {
                reject.done().completeExceptionally(new GroupException(new Failure.ShuttingDown()));
            }
        }
    }

    /** Adds a member. A subscriber receives its partitions at the next {@link #reconcile}. */
    void join(GroupMember member, GroupManager.Start start) throws GroupException, IOException {
        stream.awaitLatest();
        stream.refresh();
        long startMillis = stream.options().startMillis();
        List<RejectedEvent> read = new ArrayList<>();
        if (member instanceof PollingGroupMember named) {
            for (Rejection rejection : named.rejections()) {
                read.add(RejectedEvent.readIfAvailable(rejection, stream.node(), startMillis));
            }
            named.inheritRetryWindow(admission.failedAgain(read));
        }
        List<RejectedEvent> rejected =
                RejectionReasonWriter.store(
                        read, stream.node(), startMillis, stream.group(), clock.millis());
        leaving.put(member.id(), member); // a failed append may still have been stored
        stream.createOrChange(known -> {
            if (known == null || stream.options().isUnstarted()) {
                stream.setOptions(stream.options().withStart(GroupOptions.newStartMillis()));
            }
            ConsumerGroup group =
                    known == null
                            ? ConsumerGroup.startingAt(
                                            start.positions(),
                                            member.filter(),
                                            stream.nextVersion())
                                    .withMaxDeliveries(member.initialMaxDeliveries())
                            : withoutDeparted(known);
            return withJoinOf(
                    member,
                    stream.options().isUnstarted()
                            ? group.resetCheckpoints(start.positions())
                            : group,
                    rejected);
        });

        if (isRollback) {
            LOG.warn(
                    "{}: member {} has rolled the filter back to FILTERVERSION {}; the events that"
                            + " only version {} selects wait until that version returns",
                    stream.streamId(),
                    member.name(),
                    member.filterOptions().version(),
                    stream.options().history().rolledBackFrom());
        } else if (replacedFilter != null && stream.options().isOnTrial()) {
            LOG.warn(
                    "{}: member {} has changed the filter from {} to {} without raising"
                            + " FILTERVERSION; the checkpoints stay until a member acknowledges an"
                            + " event or uses the filter for a minute",
                    stream.streamId(),
                    member.name(),
                    replacedFilter,
                    describe(member.filter(), member.filterOptions()));
        }
        GroupMember replaced = predecessor == null ? null : members.remove(predecessor.id());
        if (replaced != null) {
            leaving.remove(replaced.id());
            replaced.onEvicted();
        }
        members.put(member.id(), member);
        leaving.remove(member.id());
        progress.update(stream.stored().state(), members.values());
        if (member instanceof PollingGroupMember) {
            sendAssignment(member, Objects.requireNonNull(stream.group()));
        }
    }

    /**
     * Stores a member's rejections, and sends the member the resulting assignment. Returns false,
     * and ignores the rejections, if the partition of a rejected event has moved or restarted since
     * the delivery.
     */
    private boolean reject(Message.Reject request) throws GroupException, IOException {
        GroupMember member = request.member();
        RejectedPage page = request.page();
        boolean[] isCurrent = {false};
        stream.change(group -> {
            isCurrent[0] =
                    group.generation() == page.generation()
                            && inCurrentEpochs(
                                            page.epochs(), group, group.partitionsOf(member.id()))
                                    .keySet()
                                    .containsAll(page.positions().keySet());
            if (!isCurrent[0]) {
                return group.adoptLegacyRetries(member.id());
            }
            trial.end();
            ConsumerGroup before = withPositionsOf(member, group, page.positions()::containsKey);
            ConsumerGroup acknowledged =
                    before.applyRetryProgress(
                                    page.retries().stream().map(RetriedEvent::progress).toList())
                            .advanceCheckpoints(member.id(), page.positions());
            return adoptedBy(
                    member, withRejections(request.events(), before, acknowledged, Sender.OWNER));
        });
        ConsumerGroup group = stream.group();
        if (group == null || !group.hasMember(member.id()) || !members.containsKey(member.id())) {
            if (member instanceof PollingGroupMember) {
                return false;
            }
            throw new GroupException(new Failure.NoSuchSubscription());
        }
        sendAssignment(member, group);
        return isCurrent[0];
    }

    private ConsumerGroup withRejections(
            List<RejectedEvent> events,
            ConsumerGroup before,
            ConsumerGroup acknowledged,
            Sender sender) {
        return events.isEmpty()
                ? acknowledged
                : new RejectionApplier(
                                before,
                                acknowledged,
                                stream.options().backoffMillis(),
                                memory.streamCapacity(),
                                clock.millis())
                        .apply(events, sender);
    }

    /**
     * Throws if a rejected event lies outside the group's prefixes. Otherwise, a member could park
     * a stream that it may not read, and then learn of that stream from the parked streams.
     */
    private static void requireSelected(List<RejectedEvent> rejected, ConsumerGroup group)
            throws GroupException {
        for (RejectedEvent each : rejected) {
            UnacknowledgedEvents.Event event = each.event();
            if (event != null
                    && !group.filter().prefixes().match(event.stream())
                    && SystemStreamKind.of(event.stream()) != SystemStreamKind.ERASED) {
                throw new GroupException(
                        new Failure.InvalidArgument(each.request().notInPageError()));
            }
        }
    }

    private ConsumerGroup withJoinOf(
            GroupMember member, ConsumerGroup group, List<RejectedEvent> rejected)
            throws GroupException, IOException {
        FilterOptions filter = stream.options().filter();
        if (!admission.admits(member, group)) {
            throw new GroupException(
                    "ERR all members of a consumer group must use the same NAMES and STREAMPREFIX; this group uses %s. To replace the filter, poll with a FILTERVERSION above %d"
                            .formatted(describe(group.filter(), filter), filter.version()));
        }
        replacedFilter =
                admission.hasFilterOf(member, group) ? null : describe(group.filter(), filter);
        isRollback = admission.rollsBack(member, group);
        Acknowledgement ack =
                member instanceof PollingGroupMember named
                        ? named.acknowledgementFor(group, filter)
                        : null;
        ConsumerGroup next = group;
        if (ack != null) {
            requireSelected(rejected, group);
            for (GroupMember local :
                    members.values()) { // a rejection restarts its partition's owner
                next = rejected.isEmpty() ? next : withPositionsOf(local, next);
            }
            Sender sender = group.hasMember(ack.member()) ? Sender.REJOINING : Sender.DEPARTED;
            next =
                    withRejections(
                            admission.voidingLateReleases(rejected, member, group),
                            next,
                            admission.with(ack, next),
                            sender);
        }
        MemberState previous = GroupJoinHandler.namesakeOf(member, group);
        if (previous != null && ack == null) { // the consumer has restarted
            next = withFailedHoldsOf(previous.id(), member.holdRequest(), next);
        }
        // A poll with rejections reports on the last page that its consumer has seen. Any later
        // page was lost with its reply, and has not failed.
        boolean hasReported = ack != null && !rejected.isEmpty();
        if (hasReported && previous != null && !liveness.isHere(previous)) {
            next =
                    next.fenceRedeliveries(
                            previous.id(),
                            rejected.stream()
                                    .flatMap(each -> Stream.ofNullable(each.event()))
                                    .toList());
        }
        for (GroupMember local : members.values()) {
            if (previous != null && previous.id().equals(local.id())) {
                next = hasReported ? next : withDepartureOf(local, next);
            } else if (!admission.hasFilterOf(member, group)) {
                next = withPositionsOf(local, next);
            }
        }
        predecessor = previous;
        awaitsFailureReport =
                previous != null
                        && !liveness.isHere(previous)
                        && next.maxDeliveries() > 0
                        && (ack == null
                                || !ack.member().equals(previous.id())
                                || next.partitionFailuresOf(previous.id()).findAny().isPresent());
        return adoptedBy(member, admission.with(member, next));
    }

    /** Lets a member take over the retries of its partitions, and records the member's holds. */
    private ConsumerGroup adoptedBy(GroupMember member, ConsumerGroup group) {
        return new StreamHoldUpdater(group.adoptLegacyRetries(member.id()), member.id())
                .begin(member.holdRequest(), clock.millis());
    }

    /** Records a crash for the events that a member of any node has held, and not acknowledged. */
    private ConsumerGroup withFailedHoldsOf(UUID id, StreamHoldRequest kept, ConsumerGroup group) {
        if (!new StreamHoldUpdater(group, id).exist()) {
            return group;
        }
        GroupMember local = members.get(id);
        return new StreamHoldUpdater(local == null ? group : withPositionsOf(local, group), id)
                .fail(kept, clock.millis(), stream.options().backoffMillis());
    }

    private static String describe(GroupFilter filter, FilterOptions options) {
        return filter + (options.hasErasures() ? " with ERASURES" : "");
    }

    /** Returns true if there are no local members, unstored departures or queued messages. */
    boolean isIdle() {
        return mailbox.isEmpty() && members.isEmpty() && leaving.isEmpty() && !awaitsAbsentMember();
    }

    /**
     * Returns true if an absent member of this node is still in the stored state. This coordinator
     * must keep running until that member expires, because other nodes might never remove it.
     */
    private boolean awaitsAbsentMember() {
        ConsumerGroup group = stream.group();
        return !isClosing
                && group != null
                && group.members().stream()
                        .anyMatch(each -> absent.contains(each.id()) && liveness.isHere(each));
    }

    /** Processes messages, updates the stored state, and sends members their assignments. */
    void reconcile() {
        List<Message> messages = new ArrayList<>();
        mailbox.drainTo(messages);
        messages.forEach(this::onMessage);
        timeout.setTime(clock.nanoTime());
        dismissAbandoned();
        List<GroupMember> ended = List.copyOf(leaving.values());
        ended.forEach(member -> members.remove(member.id()));
        if (!members.isEmpty() || !ended.isEmpty() || awaitsAbsentMember()) {
            update(ended);
        }
        flushes.forEach(flush -> flush.complete(null));
        flushes.clear();
    }

    private void update(List<GroupMember> ended) {
        collectCheckpoints();
        ConsumerGroup known = stream.group();
        Map<Integer, List<FailedStream>> obsolete =
                known == null
                        ? Map.of()
                        : obsoleteFailures.find(known, stream.options(), members.keySet());
        if (tryChange(
                group -> changed(group, ended).resumeStreams(obsolete, FailedStream::retry))) {
            ended.forEach(member -> leaving.remove(member.id()));
            resigned.clear();
            moved.clear();
            notifyMembers(stream.group());
        } else if (!obsolete.isEmpty()) {
            obsoleteFailures.reset();
        }
        members.values().forEach(member -> member.setPaused(isPaused(member, stream.group())));
        progress.update(stream.stored().state(), members.values());
        updateMemory();
    }

    private boolean isPaused(GroupMember member, @Nullable ConsumerGroup group) {
        if (group == null) {
            return false;
        }
        return RedeliveryBackoff.isBackingOff(
                        member.id(), group, stream.options().backoffMillis(), clock.millis())
                || new StreamHoldUpdater(group, member.id())
                        .needIsolation(
                                member.holdRequest(),
                                clock.millis() - timeout.enabledTimeout().toMillis());
    }

    private void dismissAbandoned() {
        for (GroupMember member : members.values()) {
            if (member instanceof PollingGroupMember named && (isClosing || isAbandoned(named))) {
                member.onEvicted();
                leaving.put(member.id(), member);
            }
        }
    }

    private boolean isAbandoned(PollingGroupMember member) {
        return timeout.isAbandoned(member.lastPollNanos(), member.currentAckWait() != null);
    }

    private void collectCheckpoints() {
        long now = clock.nanoTime();
        if (now - savedAt >= CHECKPOINT_INTERVAL.toNanos() && !stream.options().isOnTrial()) {
            savedAt = now;
            members.values().stream()
                    .filter(GroupMember::getAndClearCheckpointsAdvanced)
                    .forEach(moved::add);
            ConsumerGroup group = stream.group();
            if (group != null) {
                List<GroupMember> idle =
                        members.values().stream().filter(each -> !moved.contains(each)).toList();
                moved.addAll(idleProgress.find(idle, group, stream.node()));
            }
        }
    }

    private ConsumerGroup changed(ConsumerGroup group, List<GroupMember> ended) {
        ConsumerGroup next = group;
        timedOut.clear();
        for (GroupMember member : ended) {
            if (resigned.contains(member.id())) {
                next = new StreamHoldUpdater(next, member.id()).release();
            } else if (member instanceof PollingGroupMember named && isAbandoned(named)) {
                next = withFailedHoldsOf(member.id(), StreamHoldRequest.NONE, next);
            }
            boolean isDismissed = isClosing && member instanceof PollingGroupMember;
            next = isDismissed ? withPositionsOf(member, next) : withDepartureOf(member, next);
        }
        next = withoutDeparted(next);
        for (GroupMember member : members.values()) {
            if (member instanceof PollingGroupMember named) {
                next = next.hasMember(member.id()) ? next : withMoveOf(named, next);
                GroupOptions.Extension extension =
                        stream.options().extensions().get(member.id().toString());
                if (extension != null) {
                    named.extendAckDeadline(extension.version(), extension.millis());
                }
            } else if (!next.hasMember(member.id())
                    && (next.members().isEmpty() || admission.hasFilterOf(member, next))) {
                // Other nodes removed the member while this node was unreachable.
                next = admission.with(member, next);
            }
            long generation = next.generation();
            Map<Integer, Long> givenUp =
                    ofThisRound(member, next, () -> member.revokedCheckpoints(generation));
            Set<Integer> urgent = new HashSet<>(givenUp.keySet());
            member.retryProgress(next.generation()).forEach(each -> urgent.add(each.partitionId()));
            if (moved.contains(member) || !urgent.isEmpty()) {
                next =
                        withPositionsOf(
                                member, next, id -> moved.contains(member) || urgent.contains(id));
            }
            if (!trial.allowsProgress(member, next)) {
                givenUp.replaceAll((_, _) -> 0L); // hands the partitions over at their checkpoints
            }
            next = givenUp.isEmpty() ? next : next.reassignPartitions(member.id(), givenUp);
            next = withHealthOf(member, next);
        }
        for (GroupMember member : members.values()) {
            next = adoptedBy(member, next);
        }
        return next;
    }

    private ConsumerGroup withPositionsOf(GroupMember member, ConsumerGroup group) {
        return withPositionsOf(member, group, _ -> true);
    }

    /**
     * Applies a member's progress in the chosen partitions. The member advances concurrently, so
     * its checkpoints are read before the progress of its failed streams. In the other order, a
     * checkpoint could pass events of a stream that has just rejoined, while the stored state keeps
     * the stream's old cursor.
     */
    private ConsumerGroup withPositionsOf(
            GroupMember member, ConsumerGroup group, Predicate<Integer> isChosen) {
        if (!trial.allowsProgress(member, group)) {
            return group;
        }
        Map<Integer, Long> positions =
                ofThisRound(member, group, () -> member.checkpoints(group.generation()));
        positions
                .keySet()
                .removeIf(id ->
                        !isChosen.test(id)
                                || !member.id().equals(group.partitions().get(id).owner()));
        List<StreamRetryProgress> streams =
                member.retryProgress(group.generation()).stream()
                        .filter(each -> positions.containsKey(each.partitionId()))
                        .toList();
        return group.applyRetryProgress(streams).advanceCheckpoints(member.id(), positions);
    }

    /** Records a departing member's checkpoints and unacknowledged events. */
    private ConsumerGroup withDepartureOf(GroupMember member, ConsumerGroup group) {
        Map<Integer, Long> epochs = member.parkingEpochs();
        ConsumerGroup next = withPositionsOf(member, group);
        UnacknowledgedEvents events = member.unacknowledgedEvents(group.generation());
        UnacknowledgedEvents current =
                new UnacknowledgedEvents(
                        inCurrentEpochs(epochs, group, events.ends()), events.only());
        next = withFailureOf(member.id(), current, next);
        return group.hasMember(member.id()) ? withFailedRetriesOf(member, events, next) : next;
    }

    /**
     * Records the departure of a member whose consumer has moved to another node. Only this node
     * knows the member's last page, which has failed unless the move acknowledged it.
     */
    private ConsumerGroup withMoveOf(PollingGroupMember member, ConsumerGroup group) {
        boolean hasSuccessor = PollingGroupMember.find(member.name(), group) != null;
        UnacknowledgedEvents events = member.unacknowledgedEvents(group.generation());
        ConsumerGroup next = group;
        List<StreamRetryProgress> streams = member.retryProgress(group.generation());
        // Omits the partitions that a rejection or a release has restarted. There, the consumer has
        // reported the page's outcome, so the page does not count as failed.
        Map<Integer, Long> ends = inCurrentEpochs(member.parkingEpochs(), group, events.ends());
        for (PartitionAck receipt : member.partitionAcks(group.generation())) {
            int id = receipt.partitionId();
            GroupPartitionState partition = next.partitions().get(id);
            Long end = ends.get(id);
            if (!stream.options().isOnTrial()) {
                next =
                        next.applyRetryProgress(
                                        streams.stream()
                                                .filter(each -> each.partitionId() == id)
                                                .map(each -> each.withFinalPosition(receipt.next()))
                                                .toList())
                                .advanceCheckpoints(receipt);
            }
            if (hasSuccessor
                    && end != null
                    && partition.owner() != null
                    && receipt.areSkippedStreamsTrackedIn(partition.failedStreams())) {
                next =
                        withFailureOf(
                                partition.owner(),
                                new UnacknowledgedEvents(Map.of(id, end), events.only()),
                                next);
            }
        }
        return hasSuccessor ? withFailedRetriesOf(member, events, next) : next;
    }

    private ConsumerGroup withFailureOf(
            UUID owner, UnacknowledgedEvents events, ConsumerGroup group) {
        return group.markPoisonSuspects(
                owner, events, clock.millis(), stream.options().backoffMillis());
    }

    private ConsumerGroup withFailedRetriesOf(
            GroupMember member, UnacknowledgedEvents others, ConsumerGroup group) {
        List<RetriedEvent> retries = member.unacknowledgedRetries(group.generation());
        boolean isSole = retries.size() == 1 && others.ends().isEmpty();
        ConsumerGroup next = group;
        for (RetriedEvent event : retries) {
            next =
                    next.markPoisonSuspects(
                            event, isSole, clock.millis(), stream.options().backoffMillis());
        }
        return next;
    }

    /**
     * Returns a member's checkpoints that belong to the group's current parking epochs. The member
     * can adopt a new epoch at any time, so its epochs are read before its checkpoints. In the
     * other order, an outdated checkpoint could appear to belong to the new epoch.
     */
    private static Map<Integer, Long> ofThisRound(
            GroupMember member, ConsumerGroup group, Supplier<Map<Integer, Long>> positions) {
        Map<Integer, Long> epochs = member.parkingEpochs();
        return inCurrentEpochs(epochs, group, positions.get());
    }

    /** Keeps the checkpoints of partitions whose parking epoch matches the group's. */
    private static Map<Integer, Long> inCurrentEpochs(
            Map<Integer, Long> epochs, ConsumerGroup group, Map<Integer, Long> positions) {
        Map<Integer, Long> current = new HashMap<>(positions);
        current.keySet()
                .removeIf(id ->
                        epochs.getOrDefault(id, 0L)
                                != group.partitions().get(id).failures().epoch());
        return current;
    }

    /**
     * Records a member's stall or read failures, or removes the member after a timeout. The last
     * subscriber is never removed, because no other could take over. Two nodes cannot remove the
     * last two subscribers concurrently, because only one of their changes is stored.
     */
    private ConsumerGroup withHealthOf(GroupMember member, ConsumerGroup group) {
        MemberState known = group.memberOf(member.id());
        if (known == null) {
            return group;
        }
        Wait wait = member.currentAckWait();
        if (wait != null
                && timeout.hasExpired(wait)
                && (member instanceof PollingGroupMember || group.members().size() > 1)) {
            timedOut.put(member, wait.client());
            return withDepartureOf(
                            member, withFailedHoldsOf(member.id(), StreamHoldRequest.NONE, group))
                    .removeTimedOutMember(
                            member.id(), new MemberTimeout(wait.client(), clock.millis()));
        }
        return group.updateMember(
                known.withHealth(timeout.stallOf(wait), member.unreadablePartitions()));
    }

    private void notifyMembers(@Nullable ConsumerGroup group) {
        for (GroupMember member : List.copyOf(members.values())) {
            if (group != null && group.hasMember(member.id())) {
                sendAssignment(member, group);
            } else if (group != null && timedOut.containsKey(member)) {
                LOG.warn(
                        "{}: member {} timed out after {} ms without an acknowledgement or command;"
                                + " its events are reassigned to the other members",
                        stream.streamId(),
                        timedOut.get(member),
                        timeout.length().toMillis());
                members.remove(member.id());
                member.onTimedOut(timeout.length());
            } else {
                members.remove(member.id());
                member.onEvicted();
            }
        }
        absent.retainMembersOf(group);
    }

    private void sendAssignment(GroupMember member, ConsumerGroup group) {
        if (isPaused(member, group)) {
            member.setPaused(true); // resuming must wait until the member has the assignment
        }
        member.setStartMillis(stream.options().startMillis());
        member.setAlreadyHandledFilter(stream.options().history()::hasHandled);
        member.assign(group.partitionsOf(member.id()), group.generation(), group.partitions());
        member.revokePartitions(group.partitionsToMove(member.id(), member.holdRequest()));
        boolean isFull = memory.isFull(group);
        failures.setFull(isFull, group);
        member.deliverDueRetries(isFull);
        if (member instanceof PollingGroupMember named) {
            named.setBalanced(group.isBalanced());
        }
    }

    /** Stores a change; returns false on failure, which the next {@link #reconcile} retries. */
    private boolean tryChange(UnaryOperator<ConsumerGroup> change) {
        try {
            stream.change(change);
            hasWarned = false;
            return true;
        } catch (GroupException | IOException | RuntimeException e) {
            if (!hasWarned) {
                LOG.warn(
                        "cannot update the consumer group state in {}: {}",
                        stream.streamId(),
                        e.getMessage());
            }
            hasWarned = true;
        }
        return false;
    }

    private ConsumerGroup withoutDeparted(ConsumerGroup group) {
        return group.removeMembers(member -> isDeparted(member, group));
    }

    private boolean isDeparted(MemberState member, ConsumerGroup group) {
        UUID id = member.id();
        boolean isHere = liveness.isHere(member);
        if (isHere ? members.containsKey(id) : liveness.isUp(member)) {
            absent.onPresent(id);
            return false;
        }
        boolean holdsStreams = new StreamHoldUpdater(group, id).exist();
        return (isHere && !holdsStreams)
                || absent.hasExpired(
                        id, holdsStreams, stream.options().extensions().get(id.toString()));
    }
}
