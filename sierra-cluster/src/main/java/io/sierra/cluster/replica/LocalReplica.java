package io.sierra.cluster.replica;

import io.sierra.cluster.partition.ForcedVoters;
import io.sierra.cluster.partition.Member;
import io.sierra.cluster.partition.PartitionReplica;
import io.sierra.cluster.partition.ReplicaActions;
import io.sierra.cluster.partition.ReplicaLogSummary;
import io.sierra.cluster.partition.ReplicationMessage;
import io.sierra.cluster.partition.TermIndex;
import io.sierra.cluster.partition.VoterConfiguration;
import io.sierra.cluster.routing.RoutedAppend;
import io.sierra.cluster.status.ClusterStatus.Conflict;
import io.sierra.protocol.reply.AppendResult;
import io.sierra.protocol.reply.Failure;
import io.sierra.storage.agent.AppendRequest;
import io.sierra.storage.bucket.BucketStore;
import io.sierra.storage.concurrent.OwnedBy;
import java.util.ArrayDeque;
import java.util.Collections;
import java.util.Deque;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.function.LongConsumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The local replica of a partition: connects the protocol state machine to the store and to pending
 * client requests. Parameters named {@code time} are monotonic milliseconds.
 */
@OwnedBy(OwnedBy.Role.BUCKET)
final class LocalReplica implements ReplicaActions {
    private static final Logger LOG = LoggerFactory.getLogger(LocalReplica.class);

    private final int partitionId;
    private final Member self;
    private BucketStore store;
    private final StoreBackedLog log;
    private final ReplicaStateTable table;
    private final ReplicaMessageSender messages;
    private final AppendResultHandler answers;
    private final AdaptiveTimeouts timeouts;
    private final LongConsumer onForgotten;
    private final long maxPendingBytes;
    private final PartitionReplica protocol;

    /** Validated appends whose replies wait for a commit or a leadership check. */
    private final Deque<PendingReply> pendingReplies = new ArrayDeque<>();

    private final Deque<ReadIndexRequest> readIndexRequests = new ArrayDeque<>();

    /** Appends held back by back-pressure, a cold storage read or a leadership change. */
    private final Deque<AppendRequest> held = new ArrayDeque<>();

    /** Whether the first of {@link #held} waits for a frame from cold storage. */
    private boolean waitsForArchive;

    /** Total size of the log entries of the appends in {@link #pendingReplies}. */
    private long pendingBytes;

    /** Term for which the store's cached stream versions are valid; 0 after losing leadership. */
    private long cachedTerm;

    /** A promised term that has not been written to disk yet; 0 if there is none. */
    private long unwrittenPromise;

    /** Whether the last attempt to write {@link #unwrittenPromise} found the disk full. */
    private boolean lacksRoom;

    /** A reopened store can validate appends only once this index is committed. */
    private long reopenedAt;

    /** Whether the log may be deleted: no leader has contacted this replica since that decision. */
    private boolean isDisposable;

    private long submittedWrite;

    /** Number of the last write that is durable. */
    private long syncedWrite;

    /** Whether this replica has input that {@link BucketReplicas} has yet to process. */
    boolean isDirty;

    /** Whether this replica has had input or a due timer since its last periodic check. */
    boolean isActive = true;

    /** The log divergence found by the last check, or null. */
    private @Nullable Conflict conflict;

    private @Nullable Conflict loggedConflict;

    /** Free bytes of the nodes whose disks are full, by node index. */
    private Map<Integer, Long> fullNodes = Map.of();

    private boolean hasAppended;
    private boolean isFenced;
    private boolean hasFailed;
    private long failedAt;
    private @Nullable Member lastLeader;
    private long leaderChanges;

    /**
     * A validated append whose reply is pending.
     *
     * @param logIndex the commit index required before replying
     * @param round the round that a quorum must acknowledge before replying; 0 if none
     * @param lengthBytes size of the log entry that the append added
     */
    private record PendingReply(
            long logIndex,
            long round,
            long lengthBytes,
            AppendRequest request,
            AppendResult result) {}

    /** A read-index request, answered with {@code end} once a quorum acknowledges {@code round}. */
    private record ReadIndexRequest(long round, long end, LongConsumer receiver) {}

    LocalReplica(
            int partitionId,
            BucketStore store,
            ReplicaContext context,
            MessageBatcher messages,
            AppendResultHandler answers,
            AdaptiveTimeouts timeouts,
            long time) {
        this.partitionId = partitionId;
        this.self = context.self();
        this.store = store;
        this.log = new StoreBackedLog(partitionId, store, context.limits().recentBytes());
        this.table = context.table();
        this.messages = new ReplicaMessageSender(partitionId, self, log, messages);
        this.answers = answers;
        this.timeouts = timeouts;
        this.onForgotten = context.onForgotten();
        this.maxPendingBytes = context.limits().pendingBytes();
        this.protocol =
                new PartitionReplica(
                        self,
                        log,
                        this,
                        context.times(),
                        context.random(),
                        context.copyLimits().ofBucket(store.bucketId()),
                        store.replicatedLogs().promisedTerm(partitionId),
                        store.committedLogIndex(partitionId),
                        time);
    }

    int partitionId() {
        return partitionId;
    }

    StoreBackedLog log() {
        return log;
    }

    ReplicaStateView view() {
        return new ReplicaStateView(
                protocol.reachableLeader(),
                protocol.term(),
                log.configurationIndex(),
                protocol.committedIndex(),
                store.lastLogIndex(partitionId),
                log.configuration().voters(),
                leaderChanges,
                protocol.lag(),
                log.conflictFrom(protocol.firstDivergentIndex()));
    }

    /** Marks a log inherited from the previous incarnation as possibly unsynced. */
    void takeOver(long time) {
        protocol.onAppended(time);
    }

    /** Records the current leader; returns true if it has changed since the last call. */
    boolean noteLeader() {
        Member leader = protocol.leader();
        if (Objects.equals(leader, lastLeader)) {
            return false;
        }
        lastLeader = leader;
        leaderChanges += leader == null ? 0 : 1;
        return true;
    }

    /** Returns true if this replica leads, and its configuration differs from that of a view. */
    boolean hasReconfiguredSince(ReplicaStateView view) {
        return log.configurationIndex() != view.configurationIndex() && self.equals(lastLeader);
    }

    /** Returns the leader as of the last {@link #noteLeader}. */
    @Nullable Member leader() {
        return lastLeader;
    }

    /** Bootstraps the partition with this node as its only voter, unless it is a voter already. */
    void bootstrap(int serveFrom) {
        if (!log.configuration().voters().contains(self)
                && log.end().equals(protocol.minLogEndForVote())) {
            var _ =
                    log.writeConfiguration(
                            log.end().term(), new VoterConfiguration(List.of(self), serveFrom));
        }
    }

    /** Describes the log for a recovery; empty if the replica cannot take part. */
    Optional<ReplicaLogSummary> report() {
        if (log.failure() != null || protocol.firstDivergentIndex() > 0) {
            return Optional.empty();
        }
        var uncommitted = store.replicatedLogs().uncommittedEntries(partitionId);
        return Optional.of(
                new ReplicaLogSummary(
                        self,
                        log.end(),
                        Math.max(protocol.term(), protocol.minLogEndForVote().term()),
                        protocol.committedIndex(),
                        uncommitted.isEmpty()
                                ? committedEnd()
                                : uncommitted.getLast().endSequence(),
                        log.configuration().voters(),
                        protocol.minLogEndForVote()));
    }

    // ---- Inputs

    boolean force(long time, ForcedVoters forced, Runnable onDurable) {
        return protocol.forceVoters(time, forced, onDurable);
    }

    void setFenced(long time, boolean fenced) {
        isFenced = fenced;
        protocol.setFenced(time, fenced);
    }

    void onMessage(long time, Member from, ReplicationMessage message) {
        isDisposable &= !(message instanceof ReplicationMessage.Append);
        if (message instanceof ReplicationMessage.Ack && protocol.isLeading()) {
            messages.onAck(from);
        }
        protocol.onMessage(time, from, message);
    }

    void setFloor(TermIndex floor) {
        protocol.setDeletedLogFloor(floor);
    }

    /** Marks the log for deletion, unless it goes beyond the floor (rule M7). */
    boolean dispose(TermIndex floor) {
        isDisposable = !protocol.isLeading() && log.end().compareTo(floor) <= 0;
        return isDisposable;
    }

    /**
     * Returns true if the log is still as it was at {@link #dispose}, which had the given floor.
     */
    boolean isDisposable(TermIndex floor) {
        return isDisposable && dispose(floor);
    }

    /** Continues on the bucket's new store, which has the same log. */
    void onReopened(BucketStore reopened) {
        store = reopened;
        log.onReopened(reopened);
        reopenedAt = protocol.isLeading() ? log.end().index() : 0;
        cachedTerm = 0;
        publishTerm();
    }

    /** Returns true if this replica leads, and its store can validate appends. */
    boolean mayStage() {
        return protocol.isAcceptingAppends()
                && protocol.committedIndex() >= reopenedAt
                && hasEnoughVoters();
    }

    /** Returns false while a restored partition would commit with too few copies (rule M9). */
    private boolean hasEnoughVoters() {
        return log.configuration().voters().size() >= table.minimumVoters();
    }

    /** Returns true if nothing is pending but timers, as is usual for an idle partition. */
    boolean isQuiet() {
        return pendingReplies.isEmpty()
                && readIndexRequests.isEmpty()
                && held.isEmpty()
                && !log.hasCommitted()
                && !isUnsynced()
                && !protocol.hasPendingMessages()
                && Objects.equals(protocol.leader(), lastLeader);
    }

    /** Returns when {@link #onTick} is next due, unless another input arrives first. */
    long dueAt() {
        return waitsForArchive ? Long.MIN_VALUE : protocol.nextTickMillis();
    }

    void onTick(long time) {
        handOverIfCorrupt(time);
        protocol.onTick(time);
    }

    /** Stops replicating if the disk has failed or the log is corrupt. */
    void checkDisk(long time) {
        if (!hasFailed && log.failure() != null) {
            handOverIfCorrupt(time);
            stop(time);
        }
        checkForConflict();
    }

    /** Stops voting, acknowledging and leading. Only a new instance resumes (rules D5, R2). */
    void stop(long time) {
        hasFailed = true;
        failedAt = time;
        protocol.onDiskFailed(time);
        publishTerm();
    }

    /**
     * Transfers the leadership if the log is corrupt. Otherwise, the other replicas would wait for
     * the election timeout, which is long for an idle partition.
     */
    private void handOverIfCorrupt(long time) {
        if (log.failure() != null && store.failure() == null) {
            var _ = handOver(time);
        }
    }

    /**
     * Returns true if a failed read stopped this replica by the given time, but no check has found
     * corruption.
     */
    boolean mayRetryReadsThatFailedBy(long time) {
        return hasFailed
                && failedAt <= time
                && store.failure() == null
                && store.corruptionOf(partitionId) == null;
    }

    /** Warns of a log divergence only if two checks in a row find it, as it may be transient. */
    private void checkForConflict() {
        Conflict now = log.conflictFrom(protocol.firstDivergentIndex());
        if (now != null && now.equals(conflict) && !now.equals(loggedConflict)) {
            loggedConflict = now;
            LOG.warn(
                    "partition {}: {}. This replica has stopped replicating; no data was deleted",
                    partitionId,
                    describe(now));
        }
        conflict = now;
    }

    private String describe(Conflict found) {
        if (log.isGuessed(protocol.firstDivergentIndex())) {
            return "this node has accepted a loss at the end of its log, which the leader does not"
                    + " share. If `sierradb cluster status` keeps reporting this conflict, move"
                    + " this node's data away, and restart the node with an empty data directory";
        }
        return found.firstSequence() == found.endSequence()
                ? "the log of this replica has diverged from the other nodes, but has the same"
                        + " events"
                : ("the other nodes lack the acknowledged events %d to %d, which this replica has:"
                       + " export them with `sierradb dump --partition %d --from %d --for-import`")
                        .formatted(
                                found.firstSequence(),
                                found.endSequence() - 1,
                                found.partition(),
                                found.firstSequence());
    }

    void onNodeGone(long time, int node) {
        protocol.onNodeDown(time, node);
    }

    void onLeftOut(long configurationIndex) {
        protocol.onRemovedFromVoters(configurationIndex);
    }

    void allowDormancy(long time, boolean allowed) {
        protocol.setDormancyAllowed(time, allowed);
    }

    void onTimeoutsChanged(long time) {
        protocol.setTimeouts(time, timeouts.times());
    }

    void setFullNodes(long time, Map<Integer, Long> usableBytes) {
        fullNodes = usableBytes;
        protocol.setDiskFullNodes(time, usableBytes.keySet());
        log.setMajorityFull(protocol.isMajorityDiskFull());
    }

    void setTarget(List<Member> members) {
        protocol.setTargetVoters(members);
    }

    /** Starts a leadership transfer; returns true if this node is still the leader. */
    boolean handOver(long time) {
        if (protocol.isLeading()) {
            protocol.transferLeadership(time);
        }
        return protocol.isLeading();
    }

    // ---- Appends

    /** Validates and stages an append, or holds it back until that is possible. */
    void append(AppendRequest request, long nowMillis) {
        boolean isServing = protocol.isAcceptingAppends();
        if ((!isServing && !protocol.isInLeadershipTransition()) || !hasEnoughVoters()) {
            answers.complete(request, noLeaderResult());
        } else if (!mayStage() || pendingBytes >= maxPendingBytes || !held.isEmpty()) {
            held.addLast(request);
            if (waitsForArchive && isServing) {
                store.prefetchFromColdStorage(request, nowMillis);
            }
        } else {
            validateAndStage(request, nowMillis);
        }
    }

    private void validateAndStage(AppendRequest request, long nowMillis) {
        if (RoutedAppend.isBehindPendingRetry(request)) {
            waitsForArchive = false;
            answers.complete(request, noLeaderResult());
            return;
        }
        long before = store.lastLogIndex(partitionId);
        AppendResult result = store.stageAppend(request, asLeader(nowMillis));
        long index = store.lastLogIndex(partitionId);
        hasAppended |= index > before; // even a rejected append may have fired a deadline
        waitsForArchive = BucketStore.isWaitingForColdStorage(result);
        if (waitsForArchive) {
            held.addFirst(request);
            return;
        }
        boolean needsCheck = needsLeadershipCheck(result);
        if (result instanceof AppendResult.Refused && !needsCheck) {
            boolean isRetriable = result instanceof AppendResult.Refused(Failure.NoLeader _);
            answers.complete(
                    request,
                    isRetriable || isRetriableElsewhere(result) ? noLeaderResult() : result);
            return; // the rejection depends on no log entry
        }
        long length = index > before ? log.lastLengthBytes() : 0;
        pendingBytes += length;
        long round = needsCheck ? protocol.requestHeartbeatRound() : 0;
        pendingReplies.addLast(new PendingReply(index, round, length, request, result));
    }

    /** Prepares the store for appends in the current term. Requires {@link #isServing}. */
    BucketStore.Leader asLeader(long nowMillis) {
        if (cachedTerm != protocol.term()) {
            store.clearAppendCaches(partitionId);
            cachedTerm = protocol.term();
        }
        Failure diskFull = protocol.isMajorityDiskFull() ? fullDisk() : null;
        return new BucketStore.Leader(protocol.term(), nowMillis, diskFull);
    }

    /** Records that the store has staged entries for this leader without a request. */
    void onAppended() {
        hasAppended = true;
    }

    /** Returns the failure for a quorum without disk space, citing the fullest disk (rule S4). */
    private Failure fullDisk() {
        return new Failure.DiskFull(Collections.min(fullNodes.values()));
    }

    /** Returns true if a failure is local, so that the next leader could accept the append (S3). */
    private boolean isRetriableElsewhere(AppendResult result) {
        return result instanceof AppendResult.Refused(Failure failure)
                && (failure instanceof Failure.DiskFull
                        || failure instanceof Failure.AllocationFailed
                        || failure instanceof Failure.IndexingFailed
                        || failure instanceof Failure.PartitionFailed)
                && protocol.hasReachableVoterWithDiskSpace()
                && !protocol.isMajorityDiskFull();
    }

    /** Returns true if the result is valid only once a quorum confirms the leadership (C5). */
    private static boolean needsLeadershipCheck(AppendResult result) {
        return result instanceof AppendResult.Refused(Failure failure)
                && (failure instanceof Failure.WrongExpectedVersion
                        || failure instanceof Failure.EventIdConflict
                        || failure instanceof Failure.PartitionKeyConflict);
    }

    void findEnd(LongConsumer receiver) {
        if (isServing()) {
            readIndexRequests.addLast(
                    new ReadIndexRequest(
                            protocol.requestHeartbeatRound(), committedEnd(), receiver));
        } else {
            receiver.accept(ReplicaManager.NO_END);
        }
    }

    /** Returns true if this replica believes that it leads and can serve clients. */
    boolean isServing() {
        return protocol.isAcceptingAppends();
    }

    /** Returns the exclusive end of the sequences known to be committed. */
    long committedEnd() {
        return store.watermark(partitionId).endSequence();
    }

    private AppendResult noLeaderResult() {
        return new AppendResult.Refused(new Failure.NoLeader(partitionId));
    }

    /** Sends messages to other replicas, so that they write new entries in parallel. */
    void flush(long time) {
        if (hasAppended) {
            hasAppended = false;
            protocol.onAppended(time);
        }
        publishTerm(); // before the messages, which may carry a new configuration
        protocol.flush(time);
    }

    /** Publishes what this replica reports to read barriers (rule B3). */
    private void publishTerm() {
        boolean mayReport = !hasFailed && !isFenced && protocol.firstDivergentIndex() == 0;
        List<Member> voters = isServing() ? log.configuration().voters() : List.of();
        table.setTerm(
                partitionId,
                mayReport ? new PublishedTerm(self, protocol.term(), voters, store) : null);
    }

    /** Sends the replies that have become final. */
    void answer() {
        while (!pendingReplies.isEmpty() && isFinal(pendingReplies.getFirst())) {
            PendingReply first = pendingReplies.removeFirst();
            pendingBytes -= first.lengthBytes;
            answers.complete(first.request, first.result);
        }
        while (!readIndexRequests.isEmpty()
                && protocol.isRoundAcknowledged(readIndexRequests.getFirst().round)) {
            ReadIndexRequest first = readIndexRequests.removeFirst();
            first.receiver.accept(first.end);
        }
    }

    boolean canStageHeld() {
        return !held.isEmpty() && pendingBytes < maxPendingBytes && mayStage();
    }

    /** Processes the oldest held append, if possible. Returns true if another can follow now. */
    boolean stageNextHeld(long nowMillis) {
        if (canStageHeld()) {
            validateAndStage(held.removeFirst(), nowMillis);
        }
        return canStageHeld() && !waitsForArchive; // cold storage is retried at the next tick
    }

    private boolean isFinal(PendingReply first) {
        return first.logIndex <= protocol.committedIndex()
                && (first.round == 0 || protocol.isRoundAcknowledged(first.round));
    }

    // ---- Disk

    /** Returns true if a promise or log entry is not durable yet. */
    boolean isUnsynced() {
        return unwrittenPromise != 0 || protocol.lastWriteNumber() > syncedWrite;
    }

    /** Adds any pending promise to the next disk write, and records what that write covers. */
    void beforeWrite() {
        if (unwrittenPromise != 0
                && store.replicatedLogs().promiseTerm(partitionId, unwrittenPromise)) {
            unwrittenPromise = 0;
        }
        lacksRoom = unwrittenPromise != 0;
        if (!lacksRoom) {
            submittedWrite = protocol.lastWriteNumber();
        }
    }

    /** Returns true if a write failed for lack of disk space and must be retried. */
    boolean lacksRoom() {
        return lacksRoom;
    }

    /** Records that everything up to the last {@link #beforeWrite} is durable. */
    void onSynced(long time) {
        log.onWritten(protocol.fullyReplicatedIndex());
        syncedWrite = submittedWrite;
        protocol.onSynced(time, submittedWrite);
    }

    // ---- ReplicaActions

    @Override
    public void send(Member to, ReplicationMessage message) {
        messages.send(to, message);
    }

    @Override
    public void persistTerm(long promised) {
        unwrittenPromise = promised;
        // Not publishTerm: a leader that learns of a later term promises before it steps down.
        table.setTerm(partitionId, null);
    }

    @Override
    public void onRoundTrip(long millis) {
        timeouts.onRoundTrip(millis);
    }

    @Override
    public void onDelay(long millis) {
        timeouts.onDelay(millis);
    }

    @Override
    public void onDataLossReported() {
        onForgotten.accept(self.incarnation());
    }

    /** Fails pending requests; the next leader decides the outcome of accepted appends (S1). */
    @Override
    public void onStoppedLeading() {
        for (PendingReply pending : pendingReplies) {
            answers.complete(
                    pending.request,
                    pending.result instanceof AppendResult.Appended
                            ? new AppendResult.Refused(new Failure.OutcomeUnknown(partitionId))
                            : noLeaderResult());
        }
        pendingReplies.clear();
        pendingBytes = 0;
        held.forEach(request -> answers.complete(request, noLeaderResult()));
        held.clear();
        waitsForArchive = false;
        readIndexRequests.forEach(request -> request.receiver.accept(ReplicaManager.NO_END));
        readIndexRequests.clear();
        store.clearAppendCaches(partitionId); // they retain the events of the uncommitted appends
        reopenedAt = 0;
        cachedTerm = 0;
    }
}
