package io.sierra.cluster.replica;

import io.sierra.cluster.ClusterStatus.Conflict;
import io.sierra.cluster.partition.Configuration;
import io.sierra.cluster.partition.Member;
import io.sierra.cluster.partition.Message;
import io.sierra.cluster.partition.PartitionReplica;
import io.sierra.cluster.partition.ReplicaActions;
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
import java.util.function.LongConsumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A partition on this node: its protocol, its log, and requests that wait for an answer.
 *
 * <p>All times are in milliseconds, by a clock that never goes back.
 */
@OwnedBy(OwnedBy.Role.BUCKET)
final class Replica implements ReplicaActions {
    private static final Logger LOG = LoggerFactory.getLogger(Replica.class);

    private final int partitionId;
    private final Member self;
    private final BucketStore store;
    private final StoredLog log;
    private final OutgoingMessages messages;
    private final Answers answers;
    private final LongConsumer onForgotten;
    private final long maxPendingBytes;
    private final PartitionReplica protocol;

    /** Judged appends, which are answered once the result is certain. */
    private final Deque<Judged> judged = new ArrayDeque<>();

    /** Requests for the latest end of the partition. */
    private final Deque<Question> questions = new ArrayDeque<>();

    /**
     * Appends not judged yet: too much waits for a quorum, the first one waits for the archive, or
     * another node is about to lead.
     */
    private final Deque<AppendRequest> held = new ArrayDeque<>();

    /** Whether the first of {@link #held} waits for a frame from the archive. */
    private boolean waitsForArchive;

    /** Length of the entries that {@link #judged} has added. */
    private long pendingBytes;

    /** Term in which the store knows the ends of all streams; 0 if another node has led since. */
    private long judgedTerm;

    /** A promise that the disk had no room for; 0 if there is none. */
    private long owedPromise;

    /** Whether the disk had no room for {@link #owedPromise} when it was written last. */
    private boolean lacksRoom;

    /** Last write that is given to the disk. */
    private long givenWrite;

    /** Last write that is durable. */
    private long syncedWrite;

    /** Whether it has input that is not processed yet, see {@link ReplicaAgent}. */
    boolean isTouched;

    /** Conflict that the last check has found. */
    private @Nullable Conflict conflict;

    private @Nullable Conflict toldConflict;

    /** Room on the disks of those that take no appends for lack of it, by node. */
    private Map<Integer, Long> fullNodes = Map.of();

    private boolean hasAppended;
    private boolean hasFailed;
    private @Nullable Member lastLeader;
    private long leaderChanges;

    /**
     * An append with its answer.
     *
     * @param logIndex up to which the log has to be confirmed before it is given
     * @param round that a majority has to have answered before; 0 if that does not matter
     * @param lengthBytes of the entry that it has added
     */
    private record Judged(
            long logIndex,
            long round,
            long lengthBytes,
            AppendRequest request,
            AppendResult result) {}

    /**
     * An answer that is true if this node has still led after the question.
     *
     * @param round that a majority has to have answered
     * @param end exclusive end of the confirmed sequences when it was asked
     */
    private record Question(long round, long end, LongConsumer receiver) {}

    Replica(
            int partitionId,
            BucketStore store,
            ReplicaContext context,
            OutgoingMessages messages,
            Answers answers,
            long time) {
        this.partitionId = partitionId;
        this.self = context.self();
        this.store = store;
        this.log = new StoredLog(partitionId, store, context.limits().recentBytes());
        this.messages = messages;
        this.answers = answers;
        this.onForgotten = context.onForgotten();
        this.maxPendingBytes = context.limits().pendingBytes();
        this.protocol =
                new PartitionReplica(
                        self,
                        log,
                        this,
                        context.times(),
                        context.random(),
                        context.copyLimits(),
                        store.replicatedLogs().promised(partitionId),
                        store.confirmedLogIndex(partitionId),
                        time);
    }

    int partitionId() {
        return partitionId;
    }

    StoredLog log() {
        return log;
    }

    /** Current state. */
    PartitionView view() {
        return new PartitionView(
                protocol.heardLeader(),
                protocol.term(),
                log.configurationIndex(),
                protocol.watermark(),
                store.lastLogIndex(partitionId),
                log.configuration().voters(),
                leaderChanges,
                protocol.lag(),
                log.conflictFrom(protocol.divergedFrom()));
    }

    /** Takes over a log that may not be durable, because another replica has written it. */
    void takeOver(long time) {
        protocol.onAppended(time);
    }

    /** Notes who leads now; returns whether that has changed since the last call. */
    boolean noteLeader() {
        Member leader = protocol.leader();
        if (Objects.equals(leader, lastLeader)) {
            return false;
        }
        lastLeader = leader;
        leaderChanges += leader == null ? 0 : 1;
        return true;
    }

    /** The leader as it was at the last {@link #noteLeader}. */
    @Nullable Member leader() {
        return lastLeader;
    }

    /** Begins the partition with this node alone, unless that is done. */
    void bootstrap(int serveFrom) {
        if (!log.configuration().voters().contains(self)) {
            var _ =
                    log.writeConfiguration(
                            log.end().term(), new Configuration(List.of(self), serveFrom));
        }
    }

    // ---- Inputs

    void onMessage(long time, Member from, Message message) {
        protocol.onMessage(time, from, message);
    }

    /**
     * Whether only the passing of time can give it work, as after nearly all messages to a
     * partition that is not used.
     */
    boolean isQuiet() {
        return judged.isEmpty()
                && questions.isEmpty()
                && held.isEmpty()
                && !log.hasConfirmed()
                && !isUnsynced()
                && !protocol.hasNews()
                && Objects.equals(protocol.leader(), lastLeader);
    }

    /** Time at which {@link #onTick} is due next, if no other input comes before. */
    long dueAt() {
        return waitsForArchive ? Long.MIN_VALUE : protocol.dueAt();
    }

    void onTick(long time) {
        protocol.onTick(time);
    }

    /** Stops taking part if the disk has failed, or the log is damaged. */
    void lookAtDisk(long time) {
        if (!hasFailed && log.failure() != null) {
            hasFailed = true;
            protocol.onDiskFailed(time);
        }
        lookForConflict();
    }

    /** Reports a conflict once it has lasted: a leader that few want is gone in a moment. */
    private void lookForConflict() {
        Conflict now = log.conflictFrom(protocol.divergedFrom());
        if (now != null && now.equals(conflict) && !now.equals(toldConflict)) {
            toldConflict = now;
            LOG.warn(
                    "partition {}: {}. This replica has stopped replicating; no data was deleted",
                    partitionId,
                    describe(now));
        }
        conflict = now;
    }

    private static String describe(Conflict found) {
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
        protocol.onNodeGone(time, node);
    }

    /** See {@link PartitionReplica#onLeftOut}. */
    void onLeftOut(long configurationIndex) {
        protocol.onLeftOut(configurationIndex);
    }

    /** See {@link PartitionReplica#setResting}. */
    void setResting(boolean allowed) {
        protocol.setResting(allowed);
    }

    /** See {@link Replicas#setFullNodes}. */
    void setFullNodes(long time, Map<Integer, Long> usableBytes) {
        fullNodes = usableBytes;
        protocol.setFullNodes(time, usableBytes.keySet());
        log.setMajorityFull(protocol.isMajorityFull());
    }

    void setTarget(List<Member> members) {
        protocol.setTarget(members);
    }

    /** Hands the leadership over; false if this node does not lead. */
    boolean handOver(long time) {
        if (protocol.isLeading()) {
            protocol.handOver(time);
        }
        return protocol.isLeading();
    }

    // ---- Appends

    /** Judges an append, or holds it until that can be done. */
    void append(AppendRequest request, long nowMillis) {
        boolean isServing = protocol.isServing();
        if (!isServing && !protocol.isChangingHands()) {
            answers.give(request, refusedByNobody());
        } else if (!isServing || pendingBytes >= maxPendingBytes || !held.isEmpty()) {
            held.addLast(request);
            if (waitsForArchive && isServing) {
                store.readAheadFor(request, nowMillis);
            }
        } else {
            judge(request, nowMillis);
        }
    }

    private void judge(AppendRequest request, long nowMillis) {
        if (judgedTerm != protocol.term()) {
            store.forgetAppends(partitionId);
            judgedTerm = protocol.term();
        }
        long before = store.lastLogIndex(partitionId);
        Failure refusesNew = protocol.isMajorityFull() ? fullDisk() : null;
        AppendResult result =
                store.stage(
                        request, new BucketStore.Leader(protocol.term(), nowMillis, refusesNew));
        waitsForArchive = BucketStore.waitsForArchive(result);
        if (waitsForArchive) {
            held.addFirst(request);
            return;
        }
        boolean isAboutLatest = saysWhatIsLatest(result);
        if (result instanceof AppendResult.Refused && !isAboutLatest) {
            boolean isForLater = result instanceof AppendResult.Refused(Failure.NoLeader _);
            answers.give(request, isForLater || isForAnother(result) ? refusedByNobody() : result);
            return; // it rests on no entry
        }
        long index = store.lastLogIndex(partitionId);
        long length = index > before ? log.lastLengthBytes() : 0;
        hasAppended |= index > before;
        pendingBytes += length;
        long round = isAboutLatest ? protocol.nextRound() : 0;
        judged.addLast(new Judged(index, round, length, request, result));
    }

    /** S4: failure with the room of the fullest disk, as nothing new can be confirmed. */
    private Failure fullDisk() {
        return new Failure.DiskFull(Collections.min(fullNodes.values()));
    }

    /** S3: an append that has no room here waits for the next leader, if there can be one. */
    private boolean isForAnother(AppendResult result) {
        return result instanceof AppendResult.Refused(Failure failure)
                && (failure instanceof Failure.DiskFull
                        || failure instanceof Failure.AllocationFailed
                        || failure instanceof Failure.IndexingFailed)
                && protocol.hearsVoterWithRoom()
                && !protocol.isMajorityFull();
    }

    /** C5: such an answer is true only if this node has still led after the question. */
    private static boolean saysWhatIsLatest(AppendResult result) {
        return result instanceof AppendResult.Refused(Failure failure)
                && (failure instanceof Failure.WrongExpectedVersion
                        || failure instanceof Failure.EventIdConflict
                        || failure instanceof Failure.PartitionKeyConflict);
    }

    /** See {@link Replicas#findEnd}. */
    void findEnd(LongConsumer receiver) {
        if (isServing()) {
            questions.addLast(new Question(protocol.nextRound(), confirmedEnd(), receiver));
        } else {
            receiver.accept(Replicas.NO_END);
        }
    }

    /** Whether it leads, as far as it knows, and answers clients. */
    boolean isServing() {
        return protocol.isServing();
    }

    /** Exclusive end of the sequences that are confirmed, as far as it knows. */
    long confirmedEnd() {
        return store.watermark(partitionId).end();
    }

    private AppendResult refusedByNobody() {
        return new AppendResult.Refused(new Failure.NoLeader(partitionId));
    }

    /** Sends messages to other replicas: new entries go out while this disk writes them. */
    void flush(long time) {
        if (hasAppended) {
            hasAppended = false;
            protocol.onAppended(time);
        }
        protocol.flush(time);
    }

    /** Gives the answers that are certain by now, and judges appends that were held. */
    void answer(long nowMillis) {
        while (!judged.isEmpty() && isCertain(judged.getFirst())) {
            Judged first = judged.removeFirst();
            pendingBytes -= first.lengthBytes;
            answers.give(first.request, first.result);
        }
        while (!questions.isEmpty() && protocol.isEchoed(questions.getFirst().round)) {
            Question first = questions.removeFirst();
            first.receiver.accept(first.end);
        }
        while (!held.isEmpty() && pendingBytes < maxPendingBytes && protocol.isServing()) {
            judge(held.removeFirst(), nowMillis);
            if (waitsForArchive) {
                break; // retried at the next tick
            }
        }
    }

    private boolean isCertain(Judged first) {
        return first.logIndex <= protocol.watermark()
                && (first.round == 0 || protocol.isEchoed(first.round));
    }

    // ---- The disk

    /** Whether there is something that the disk does not have. */
    boolean isUnsynced() {
        return owedPromise != 0 || protocol.writes() > syncedWrite;
    }

    /** Prepares the write of everything that was added up to now. */
    void beforeWrite() {
        if (owedPromise != 0 && store.replicatedLogs().promise(partitionId, owedPromise)) {
            owedPromise = 0;
        }
        lacksRoom = owedPromise != 0;
        if (!lacksRoom) {
            givenWrite = protocol.writes();
        }
    }

    /** Whether something could not be written, and has to be tried again later. */
    boolean lacksRoom() {
        return lacksRoom;
    }

    /** Notes that everything before the last {@link #beforeWrite} is durable. */
    void onSynced(long time) {
        log.onWritten(protocol.sharedIndex());
        syncedWrite = givenWrite;
        protocol.onSynced(time, givenWrite);
    }

    // ---- Actions of the protocol

    @Override
    public void send(Member to, Message message) {
        messages.add(
                to.node(),
                new MessageCodec.Envelope(
                        partitionId, self.incarnation(), to.incarnation(), message));
    }

    @Override
    public void writePromise(long promised) {
        owedPromise = promised;
    }

    @Override
    public void onForgotten() {
        onForgotten.accept(self.incarnation());
    }

    /** S1: the next leader decides whether an event is stored; refused ones are not. */
    @Override
    public void onStoppedLeading() {
        for (Judged open : judged) {
            answers.give(
                    open.request,
                    open.result instanceof AppendResult.Appended
                            ? new AppendResult.Refused(new Failure.OutcomeUnknown(partitionId))
                            : refusedByNobody());
        }
        judged.clear();
        pendingBytes = 0;
        held.forEach(request -> answers.give(request, refusedByNobody()));
        held.clear();
        waitsForArchive = false;
        questions.forEach(question -> question.receiver.accept(Replicas.NO_END));
        questions.clear();
        judgedTerm = 0;
    }
}
