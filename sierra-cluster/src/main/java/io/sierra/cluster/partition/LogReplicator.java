package io.sierra.cluster.partition;

import io.sierra.cluster.partition.LeaderState.MemberProgress;
import java.util.List;

/** Sends a leader's entries and heartbeats to the other members, and tracks their progress. */
final class LogReplicator {
    /** Maximum consecutive batches to one member, because reading the log delays other members. */
    private static final int MESSAGES_AT_ONCE = 3;

    /**
     * Election timeouts for which a lost run waits for a silent member that may have its events.
     */
    private static final int DONOR_ELECTIONS = 4;

    private final Member self;
    private final ReplicaLog log;
    private final ReplicaActions actions;
    private final DurableReplicaState state;
    private final ReplicaClock clock;
    private final IdlePartitionDetector dormancy;
    private final VoterReconfigurer reconfigurer;
    private final LogCopyThrottle copyLimits;

    /** Earliest time at which a throttled joining member may be sent more entries. */
    private long copiesAt = Long.MAX_VALUE;

    LogReplicator(
            Member self,
            ReplicaLog log,
            ReplicaActions actions,
            DurableReplicaState state,
            ReplicaClock clock,
            IdlePartitionDetector dormancy,
            VoterReconfigurer reconfigurer,
            LogCopyThrottle copyLimits) {
        this.self = self;
        this.log = log;
        this.actions = actions;
        this.state = state;
        this.clock = clock;
        this.dormancy = dormancy;
        this.reconfigurer = reconfigurer;
        this.copyLimits = copyLimits;
    }

    // ---- Timers

    /** Returns when the next heartbeat or throttled log copy is due. */
    long dueAt(LeaderState leading) {
        return Math.min(copiesAt, nextHeartbeat(leading.checkedAtMillis, leading));
    }

    void onTick(LeaderState leading) {
        leading.checkedAtMillis = clock.now();
        copiesAt = Long.MAX_VALUE;
    }

    /** Returns the next heartbeat time, aligned across partitions so that messages are batched. */
    private long nextHeartbeat(long lastMillis, LeaderState leading) {
        boolean isIdle = !hasPendingWork(leading) && !awaitsQuorum(leading);
        long interval = isIdle ? clock.times().idleHeartbeat() : clock.times().heartbeat();
        if (isIdle && dormancy.isDueForLeader() && isSettled(leading)) {
            interval = IdlePartitionDetector.HEARTBEAT_MILLIS;
        }
        return (Math.floorDiv(lastMillis, interval) + 1) * interval;
    }

    /** Returns true if dormancy is allowed, and the leader has nothing to await or to change. */
    private boolean isSettled(LeaderState leading) {
        return dormancy.isAllowed()
                && !hasPendingWork(leading)
                && leading.isAnsweredByAll()
                && reconfigurer.isSettled();
    }

    /** Returns true while no quorum has responded, so that heartbeats stay frequent (rule S2). */
    private boolean awaitsQuorum(LeaderState leading) {
        return !leading.isMajorityReachable(Long.MAX_VALUE, log.configuration(), self);
    }

    /** Returns true if an entry is uncommitted, or a member lacks an entry or the commit index. */
    boolean hasPendingWork(LeaderState leading) {
        long last = log.end().index();
        if (state.commitIndex() < last) {
            return true;
        }
        for (MemberProgress progress : leading.members()) {
            if (!progress.isUpToDate(last, state.commitIndex())) {
                return true;
            }
        }
        return false;
    }

    // ---- Sending

    /** Sends pending entries, commit indexes and heartbeats to the members. */
    void flush(LeaderState leading) {
        boolean isWanted = leading.isRoundWanted;
        boolean isHeartbeat =
                isWanted || clock.now() >= nextHeartbeat(leading.round.sentAtMillis(), leading);
        if (isHeartbeat || mayAnyTakeEntries(leading)) {
            if (!isSettled(leading)) {
                dormancy.wake();
            } else if (!isWanted) {
                dormancy.onIdleRound();
            }
            leading.beginRound(); // a round requires ACKs; a commit update alone does not
        }
        for (MemberProgress progress : leading.members()) {
            // While responses are slow, a heartbeat waits for the previous response.
            if (isWanted
                    || (isHeartbeat
                            && !progress.hasMessageInFlightSince(
                                    clock.now() - clock.extraRoundTripMillis()))
                    || needsCommitIndex(leading, progress)
                    || mayTakeEntries(leading, progress)) {
                send(leading, progress);
            }
        }
    }

    private boolean needsCommitIndex(LeaderState leading, MemberProgress progress) {
        return progress.sentCommitIndex < state.commitIndex() && !isSuspended(leading, progress);
    }

    private boolean isSuspended(LeaderState leading, MemberProgress progress) {
        return leading.isCopySuspended && isJoining(leading, progress.member);
    }

    /** Returns true if a joining member has yet to report where its log ends (rule N6). */
    private boolean isLogEndUnknown(LeaderState leading, MemberProgress progress) {
        return !progress.hasAnswered()
                && !progress.isPresumedEmpty
                && isJoining(leading, progress.member);
    }

    private boolean mayAnyTakeEntries(LeaderState leading) {
        for (MemberProgress progress : leading.members()) {
            if (mayTakeEntries(leading, progress)) {
                return true;
            }
        }
        return false;
    }

    /** Returns true if the member can be sent entries now, and not only heartbeats. */
    private boolean mayTakeEntries(LeaderState leading, MemberProgress progress) {
        return !isLogEndUnknown(leading, progress)
                && !isSuspended(leading, progress)
                && !awaitsOtherCopies(leading, progress)
                && progress.next <= log.end().index()
                && !progress.isWindowFull()
                && clock.now() >= progress.throttledUntil
                && leading.isReachable(progress)
                && state.isReadableAfter(progress.next - 1);
    }

    /** Returns true if a joining member is ahead of the other log copies of its bucket (M4). */
    private boolean awaitsOtherCopies(LeaderState leading, MemberProgress progress) {
        boolean isAhead =
                isJoining(leading, progress.member)
                        && copyLimits.mustWait(
                                progress, log.oldSegmentNumberOf(progress.next), clock.now());
        copiesAt = isAhead ? Math.min(copiesAt, clock.now()) : copiesAt;
        return isAhead;
    }

    private void send(LeaderState leading, MemberProgress progress) {
        if (isLogEndUnknown(leading, progress)) {
            progress.rewindTo(log.end().index() + 1); // a shorter log rejects the heartbeat (A3)
        }
        sendOnce(leading, progress);
        long next = 0;
        for (int more = 1; more < MESSAGES_AT_ONCE && next < progress.next; more++) {
            if (!mayTakeEntries(leading, progress)) {
                return;
            }
            next = progress.next;
            sendOnce(leading, progress);
        }
    }

    private void sendOnce(LeaderState leading, MemberProgress progress) {
        List<ReplicaLog.Entry> entries =
                mayTakeEntries(leading, progress)
                        ? log.entriesFrom(progress.next, progress.isProbing)
                        : List.of();
        if (!entries.isEmpty() && entries.getFirst().isLost()) {
            entries = replaceLostRun(leading, progress, entries);
        }
        // An APPEND after index 0 matches every log, and commits or acknowledges nothing (A10).
        long previous =
                !entries.isEmpty() || log.isTermReadyToRead(progress.next - 1)
                        ? progress.next - 1
                        : 0;
        progress.onRoundSent(leading.round.number(), clock.now());
        progress.sent(entries);
        if (!entries.isEmpty() && isJoining(leading, progress.member)) {
            long bytes = entries.stream().mapToLong(ReplicaLog.Entry::lengthBytes).sum();
            progress.throttledUntil =
                    copyLimits.rate(reconfigurer.lacksReplica(leading)).sent(clock.now(), bytes);
            copiesAt =
                    progress.throttledUntil > clock.now()
                            ? Math.min(copiesAt, progress.throttledUntil)
                            : copiesAt;
        }
        progress.sentCommitIndex = state.commitIndex();
        actions.send(
                progress.member,
                new ReplicationMessage.Append(
                        state.promised(),
                        leading.round,
                        new TermIndex(log.termAt(previous), previous),
                        entries,
                        isReplaced(progress)
                                ? ReplicationMessage.Append.FORGOTTEN
                                : state.commitIndex()));
    }

    /** Returns what to send instead of entries that start with a lost run; may be none (L2). */
    private List<ReplicaLog.Entry> replaceLostRun(
            LeaderState leading, MemberProgress progress, List<ReplicaLog.Entry> own) {
        List<ReplicaLog.Entry> entries = own;
        if (!own.getFirst().hasEstimatedEnd()) {
            long since = clock.now() - DONOR_ELECTIONS * clock.times().election();
            progress.relay.start(progress.next - 1, clock.now());
            // Donors send only committed entries, and the commit may depend on this member.
            boolean mayWait =
                    progress.next <= state.commitIndex() || progress.relay.startedAfter(since);
            List<MemberProgress> donors =
                    leading.members().stream()
                            .filter(it -> !it.isSilentSince(since) && it.mayBeAheadOf(progress))
                            .filter(it -> mayWait || progress.relay.hasAnswerOf(it))
                            .toList();
            ReplicationMessage.Fetch fetch =
                    new ReplicationMessage.Fetch(state.promised(), progress.next - 1);
            entries = progress.relay.replace(own, fetch, donors, actions);
        }
        entries = log.prepareForSending(entries);
        if (entries.isEmpty()) {
            progress.throttledUntil = clock.now() + clock.times().heartbeat();
        }
        return entries;
    }

    /** Passes a donor's entries on to the members that wait for them (rule L2). */
    void onFetched(LeaderState leading, Member from, ReplicationMessage.Fetched fetched) {
        MemberProgress donor = leading.of(from);
        for (MemberProgress progress : leading.members()) {
            if (donor != null && progress.relay.onFetched(donor, fetched)) {
                progress.throttledUntil = clock.now();
            }
        }
    }

    /** Returns true if the member is not yet a voter. The size check is a fast path. */
    private boolean isJoining(LeaderState leading, Member member) {
        List<Member> voters = log.configuration().voters();
        return leading.members().size() >= voters.size() && !voters.contains(member);
    }

    /** Returns true if the removal of a member that lost data has been committed. */
    private boolean isReplaced(MemberProgress progress) {
        return progress.hasLostData
                && !log.configuration().voters().contains(progress.member)
                && state.isConfigurationCommitted();
    }

    // ---- Acknowledgments

    /**
     * Updates a member's progress from its ACK, and detects data loss (rules A7, A8); returns true
     * if the member has accepted the entries.
     */
    boolean onAck(LeaderState leading, Member from, ReplicationMessage.Ack ack) {
        MemberProgress progress = leading.of(from);
        if (progress == null || progress.hasLostData) {
            return false;
        }
        // Ignore ACKs of earlier heartbeat rounds, because they may predate the entries.
        if (ack.round().number() > progress.matchRound && ack.last() < progress.match) {
            leading.onLostData(progress);
            return false;
        }
        progress.onEchoed(ack.round(), clock.now());
        progress.last = ack.last();
        if (ack.ok()) {
            assert ack.match() <= log.end().index()
                    : "A5: a follower acknowledged past the end of the log";
            if (ack.match() > progress.match) {
                progress.match = ack.match();
                progress.isProbing &= progress.match < progress.rewindIndex;
                progress.matchRound = leading.round.number();
            }
            progress.received(
                    clock.now() - ack.round().sentAtMillis() < clock.times().heartbeat() / 2);
        } else if (ack.round().number() >= progress.rewindRound) {
            // After a restart, a member cannot match a lost entry that it has acknowledged (L3).
            if (ack.match() < progress.match
                    && ack.last() >= progress.match
                    && log.isTermReadyToRead(progress.match)
                    && log.isLost(progress.match)) {
                progress.match = ack.match();
            }
            long next = Math.max(ack.match(), progress.match) + 1;
            if (progress.rewindIndex == next) {
                // The member's disk may be full.
                progress.throttledUntil = clock.now() + clock.times().heartbeat();
            }
            progress.rewindIndex = next;
            progress.isProbing = log.oldSegmentNumberOf(next) >= 0;
            progress.rewindTo(next);
            leading.beginRound();
            progress.rewindRound = leading.round.number();
            send(leading, progress); // resend immediately, not at the next heartbeat (A7)
        }
        return ack.ok();
    }
}
