package io.sierra.cluster.partition;

import static io.sierra.cluster.partition.ReplicaClock.NEVER;

import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/**
 * The replication state machine of one partition replica. Labels such as "E1" refer to the rules in
 * {@code docs/internals/replication.md}. Inputs are messages, time and completed syncs; outputs go
 * to a {@link ReplicaLog} and to {@link ReplicaActions}. The class has no thread, clock, disk or
 * randomness of its own, so the simulator runs the same code as the server.
 *
 * <p>This class changes the roles, runs elections and follows the leader. A leader's work is
 * divided among {@link LogReplicator}, {@link VoterReconfigurer} and {@link LeadershipTransfer}.
 *
 * <p>The owner calls {@link #flush} after a batch of inputs, and a leader then sends its messages.
 */
public final class PartitionReplica {
    /** A replica that lags by more entries than this delays its candidacy. */
    private static final long FETCH_LIMIT = 10_000;

    private static final int MAX_YIELDS = 3;

    /** Election delay per position in the voter list, which staggers the candidates. */
    private static final long PROBE_STEP_MILLIS = 50;

    private static final long ELECTION_STEP_MILLIS = 100;
    private static final int ELECTION_JITTER_MILLIS = 150;
    private static final int RETRY_JITTER_MILLIS = 300;

    private final Member self;
    private final ReplicaLog log;
    private final ReplicaActions actions;
    private final RandomGenerator random;
    private final ReplicaClock clock;
    private final DurableReplicaState state;
    private final DivergenceDetector divergence;
    private final ElectionAbstentionPolicy abstention;
    private final IdlePartitionDetector dormancy = new IdlePartitionDetector();
    private final LeadershipTransfer transfer;
    private final VoterReconfigurer reconfigurer;
    private final LogReplicator replicator;

    private ReplicaRole role = new ReplicaRole.Follower();
    private @Nullable Member leader;
    private long lastHeardMillis = NEVER;

    /** When a replica that does not lead starts its next pre-vote. */
    private long deadline;

    /** Highest term that another replica has reported as promised (rule T4). */
    private long highestTerm;

    /** Highest commit index received from a leader; may exceed the end of the local log. */
    private long leaderCommitIndex;

    /** A candidate's fetch request that waits while the log locates the entries. */
    private @Nullable WaitingFetch waitingFetch;

    private record WaitingFetch(Member from, ReplicationMessage.Fetch fetch) {}

    private int yields;
    private long campaignTerm;
    private long campaignMillis;

    /** Time of the first pre-vote that is still unanswered. */
    private long probedMillis = NEVER;

    private boolean isFenced;

    /** Whether the election timeout has passed on a replica that cannot run a pre-vote. */
    private boolean isLeaderSilent;

    /** Extra election timeout that applies while the leader is idle. */
    private long idleAllowance;

    /** Log index of a committed configuration that removed this replica; may be absent locally. */
    private long leftOutAt;

    /** Stands in for a deleted log in elections, until the new log has reached it (rule M7). */
    private TermIndex floor = TermIndex.START;

    /** The last heartbeat round that this replica acknowledged. */
    private ReplicationMessage.@Nullable Round lastAnswered;

    private long lastAnsweredTerm;

    /**
     * Creates a replica at node startup.
     *
     * @param promised last promised term on disk; 0 if there is none
     * @param commitIndex the commit index recovered from disk; may be too low, never too high
     * @param random source of jitter and of new terms
     * @param copyLimits shared by all replicas of the node
     */
    public PartitionReplica(
            Member self,
            ReplicaLog log,
            ReplicaActions actions,
            ReplicationTimeouts times,
            RandomGenerator random,
            LogCopyThrottle copyLimits,
            long promised,
            long commitIndex,
            long nowMillis) {
        this.self = self;
        this.log = log;
        this.actions = actions;
        this.random = random;
        this.clock = new ReplicaClock(times, nowMillis);
        this.state = new DurableReplicaState(log, actions, promised, commitIndex);
        this.divergence = new DivergenceDetector(log, state);
        this.abstention = new ElectionAbstentionPolicy(self, log, clock);
        this.transfer = new LeadershipTransfer(self, log, actions, state, clock);
        this.reconfigurer = new VoterReconfigurer(self, log, state, clock, transfer, copyLimits);
        this.replicator =
                new LogReplicator(
                        self, log, actions, state, clock, dormancy, reconfigurer, copyLimits);
        this.deadline = nowMillis + electionTimeout();
    }

    // ---- Queries

    /** Returns the last known leader, or null. */
    public @Nullable Member leader() {
        return leader;
    }

    /** Returns the leader; null if unknown, or if the election timeout has passed. */
    public @Nullable Member reachableLeader() {
        return role instanceof ReplicaRole.Probing || isLeaderSilent ? null : leader;
    }

    public boolean isLeading() {
        return role instanceof LeaderState;
    }

    /** Returns the index up to which no other member needs entries from this replica. */
    public long fullyReplicatedIndex() {
        return role instanceof LeaderState leading ? leading.sharedIndex() : Long.MAX_VALUE;
    }

    /** Returns the highest promised term, which is this replica's own term if it leads. */
    public long term() {
        return state.promised();
    }

    /** Returns the commit index: the last log index known to be committed. */
    public long committedIndex() {
        return state.commitIndex();
    }

    /** Returns the number of committed entries that the local log is known to lack. */
    public long lag() {
        return Math.max(0, leaderCommitIndex - log.end().index());
    }

    /** Returns true if this replica is an established leader that accepts appends (rule C1). */
    public boolean isAcceptingAppends() {
        return role instanceof LeaderState leading
                && state.commitIndex() >= leading.startIndex
                && leading.successor == null
                && !log.configuration().isGrowingToServe()
                && (log.configuration().serveFrom() == 0 || state.isConfigurationCommitted());
    }

    /** Returns true if this leader briefly holds appends as its term starts or ends (rule H2). */
    public boolean isInLeadershipTransition() {
        return role instanceof LeaderState leading
                && (state.commitIndex() < leading.startIndex || leading.successor != null);
    }

    /**
     * Returns the first index at which the leader lacks entries that are committed locally (rule
     * A9); 0 if there is none. The result may increase while the logs are compared.
     */
    public long firstDivergentIndex() {
        return divergence.divergedFrom();
    }

    /** Returns the number of the last requested write, to be passed to {@link #onSynced}. */
    public long lastWriteNumber() {
        return state.writes();
    }

    /**
     * Requests a heartbeat round and returns its number. Once that round {@link
     * #isRoundAcknowledged}, this replica is proven to have been the leader during this call (rule
     * C5).
     */
    public long requestHeartbeatRound() {
        if (!(role instanceof LeaderState leading)) {
            throw new IllegalStateException("only a leader can start a heartbeat round");
        }
        leading.isRoundWanted = true;
        return leading.round.number() + 1;
    }

    /** Returns true if this replica leads and a quorum has acknowledged the heartbeat round. */
    public boolean isRoundAcknowledged(long round) {
        return role instanceof LeaderState leading
                && leading.isEchoed(round, log.configuration(), self);
    }

    // ---- Inputs

    /** Returns when {@link #onTick} is next due, unless another input arrives first. */
    public long nextTickMillis() {
        if (!(role instanceof LeaderState leading)) {
            return deadline;
        }
        return leading.successor != null ? transfer.dueAt(leading) : replicator.dueAt(leading);
    }

    /** Returns true if this replica awaits responses or has messages to {@link #flush}. */
    public boolean hasPendingMessages() {
        return switch (role) {
            case ReplicaRole.Follower _ -> false;
            case ReplicaRole.Probing _, ReplicaRole.Candidate _ -> true;
            case LeaderState leading -> leading.isRoundWanted || replicator.hasPendingWork(leading);
        };
    }

    /** Advances the clock and handles expired timeouts. */
    public void onTick(long nowMillis) {
        clock.set(nowMillis);
        if (role instanceof LeaderState leading) {
            checkFollowers(leading);
        } else if (clock.now() >= deadline) {
            startPreVote(/* handOver= */ false);
        }
    }

    /** Records that all writes up to number {@code write} are durable. */
    public void onSynced(long nowMillis, long write) {
        clock.set(nowMillis);
        state.onSynced(write);
    }

    /** Handles a failed write or sync: stops voting, acknowledging and leading (rules D5, S3). */
    public void onDiskFailed(long nowMillis) {
        clock.set(nowMillis);
        state.onDiskFailed();
        if (role instanceof LeaderState) {
            follow(null, clock.times().election());
        }
    }

    /** Handles the transport's hint that a node is down, which speeds up an election. */
    public void onNodeDown(long nowMillis, int node) {
        clock.set(nowMillis);
        if (leader != null && leader.node() == node && !(role instanceof LeaderState)) {
            lastHeardMillis = NEVER;
            deadline = clock.now() + position() * PROBE_STEP_MILLIS;
        }
    }

    /** Records entries that were appended as leader, even if this replica no longer leads. */
    public void onAppended(long nowMillis) {
        clock.set(nowMillis);
        if (role instanceof LeaderState leading) {
            countOwnCopy(leading);
        } else {
            state.onWritten(); // later messages must wait for this write (D1)
        }
    }

    /**
     * Handles a leader's report that the committed configuration at this index excludes this
     * replica. A removed replica never receives that entry, and would otherwise campaign forever
     * (rule M4).
     */
    public void onRemovedFromVoters(long configurationIndex) {
        leftOutAt = Math.max(leftOutAt, configurationIndex);
    }

    /** Sets an upper bound for the end of a log that this replica may have deleted (rule M7). */
    public void setDeletedLogFloor(TermIndex end) {
        floor = end;
    }

    /** Returns the log end that a candidate needs in order to count this replica's vote. */
    public TermIndex minLogEndForVote() {
        return isBelowFloor() ? floor : log.end();
    }

    private boolean isBelowFloor() {
        return log.end().compareTo(floor) < 0;
    }

    /** Stops leading and campaigning while the node is fenced (rules F2, F3). */
    public void setFenced(long nowMillis, boolean fenced) {
        clock.set(nowMillis);
        isFenced = fenced;
        if (fenced) {
            follow(null, clock.times().election());
        }
    }

    /**
     * Appends a configuration without a quorum (rule M6). The entry has a new term, so this log is
     * more complete than every other surviving log.
     *
     * @return false if the log has changed since it was inspected, or cannot be written
     */
    public boolean forceVoters(long nowMillis, ForcedVoters forced, Runnable onDurable) {
        clock.set(nowMillis);
        if (state.isDiskFailed()
                || !self.equals(forced.voters().getFirst())
                || !log.end().equals(forced.end())) {
            return false;
        }
        follow(null, /* timeoutMillis= */ 0);
        takeTermAbove(forced.highestTerm());
        if (!log.writeConfiguration(state.promised(), new VoterConfiguration(forced.voters(), 0))) {
            return false;
        }
        state.onWritten();
        leftOutAt = 0;
        state.whenDurable(onDurable);
        return true;
    }

    /** Allows an idle partition to become dormant, or wakes the partition (rule A11). */
    public void setDormancyAllowed(long nowMillis, boolean allowed) {
        clock.set(nowMillis);
        dormancy.allow(allowed);
        if (role instanceof LeaderState) {
            dormancy.wake();
        } else if (!allowed) {
            deadline =
                    Math.min(
                            deadline,
                            clock.now() + clock.times().idleHeartbeat() + electionTimeout());
            if (idleAllowance > clock.times().idleHeartbeat() && lastHeardMillis != NEVER) {
                idleAllowance = clock.times().idleHeartbeat();
                lastHeardMillis = clock.now();
            }
        }
    }

    /** Replaces the timeouts, including a running election timeout. */
    public void setTimeouts(long nowMillis, ReplicationTimeouts changed) {
        clock.set(nowMillis);
        if (role instanceof ReplicaRole.Follower && leader != null && lastHeardMillis != NEVER) {
            deadline = Math.max(deadline, lastHeardMillis + changed.election());
        }
        if (idleAllowance == clock.times().idleHeartbeat()) {
            idleAllowance = changed.idleHeartbeat();
        }
        clock.setTimes(changed);
        deadline = Math.min(deadline, clock.now() + idleAllowance + electionTimeout());
    }

    /** Sets the target voters, in order of preference. */
    public void setTargetVoters(List<Member> members) {
        reconfigurer.setTarget(members);
        if (role instanceof LeaderState leading) {
            reconfigurer.setMembers(leading);
        }
    }

    /** Starts a leadership transfer because this node is about to stop (rule S3). */
    public void transferLeadership(long nowMillis) {
        clock.set(nowMillis);
        if (role instanceof LeaderState leading) {
            transfer.handOver(leading);
        }
    }

    /** Sets the nodes whose disks are full, as a hint that other nodes should lead (rule S3). */
    public void setDiskFullNodes(long nowMillis, Set<Integer> nodes) {
        clock.set(nowMillis);
        transfer.setFullNodes(nodes);
        if (role instanceof LeaderState leading) {
            transfer.handOverIfFull(leading);
        }
    }

    /** Returns true if this replica leads and another responsive voter has free disk space. */
    public boolean hasReachableVoterWithDiskSpace() {
        return role instanceof LeaderState leading && transfer.hearsVoterWithRoom(leading);
    }

    /** Returns true if too few voters have disk space to commit new entries (rule S4). */
    public boolean isMajorityDiskFull() {
        return transfer.isMajorityFull();
    }

    public void onMessage(long nowMillis, Member from, ReplicationMessage message) {
        clock.set(nowMillis);
        switch (message) {
            case ReplicationMessage.Probe probe -> onProbe(from, probe);
            case ReplicationMessage.ProbeOk answer -> onProbeOk(from, answer);
            case ReplicationMessage.Prepare prepare -> onPrepare(from, prepare);
            case ReplicationMessage.Promise promise -> onPromise(from, promise);
            case ReplicationMessage.Fetch fetch -> onFetch(from, fetch);
            case ReplicationMessage.Fetched fetched -> onFetched(from, fetched);
            case ReplicationMessage.Append append -> onAppend(from, append);
            case ReplicationMessage.Ack ack -> onAck(from, ack);
            case ReplicationMessage.Campaign campaign -> onCampaign(campaign);
        }
    }

    // ---- Elections

    /** Starts a pre-vote, so that a partitioned node cannot raise the term (rule E1). */
    private void startPreVote(boolean handOver) {
        VoterConfiguration configuration = log.configuration();
        if (state.isDiskFailed()
                || isFenced
                || !divergence.mayHaveMajority(configuration)
                || !configuration.voters().contains(self)
                || log.configurationIndex() < leftOutAt
                || isBelowFloor()
                || !log.hasDiskSpaceToLead()) {
            boolean isVoter =
                    configuration.voters().contains(self) && log.configurationIndex() >= leftOutAt;
            boolean isDormant = dormancy.isAllowed() && !isVoter;
            isLeaderSilent = !(role instanceof LeaderState);
            deadline =
                    clock.now()
                            + (isDormant
                                    ? IdlePartitionDetector.HEARTBEAT_MILLIS
                                    : clock.times().election());
            return;
        }
        if (configuration.voters().size() == 1) {
            campaign();
            return;
        }
        if (probedMillis == NEVER) {
            probedMillis = clock.now();
        }
        role = new ReplicaRole.Probing(handOver ? clock.now() + clock.times().roundTrip() : NEVER);
        deadline =
                clock.now()
                        + clock.times().roundTrip()
                        + Math.min(clock.now() - probedMillis, clock.times().election())
                        + position() * PROBE_STEP_MILLIS
                        + random.nextInt(RETRY_JITTER_MILLIS);
        sendToOtherVoters(new ReplicationMessage.Probe(state.promised(), handOver));
    }

    /** Answers a pre-vote with whether a leader is alive, without changing any state (rule E2). */
    private void onProbe(Member from, ReplicationMessage.Probe probe) {
        if (role instanceof LeaderState) {
            dormancy.wake(); // the sender misses the heartbeats
        } else if (from.equals(leader) && probe.term() >= state.promised()) {
            lastHeardMillis = NEVER; // the leader has stepped down
        }
        abstention.onLeaderMissed();
        boolean isAskedFor = probe.handOver() && probe.term() == state.promised();
        boolean isLeaderReachable =
                role instanceof LeaderState
                        || (leader != null
                                && clock.now() - lastHeardMillis
                                        < idleAllowance + clock.times().election() / 2);
        actions.send(
                from,
                new ReplicationMessage.ProbeOk(
                        probe.term(),
                        state.promised(),
                        abstention.reportedEnd(),
                        divergence.hasDiverged(from)
                                || abstention.isActive()
                                || (isLeaderReachable && !isAskedFor)));
    }

    /** Counts a pre-vote response, and campaigns if a quorum hears no leader (rule E3). */
    private void onProbeOk(Member from, ReplicationMessage.ProbeOk answer) {
        probedMillis = NEVER;
        highestTerm = Math.max(highestTerm, answer.promised());
        abstention.onReportedEnd(from, answer.end());
        VoterConfiguration configuration = log.configuration();
        if (!(role instanceof ReplicaRole.Probing probing)
                || answer.term() != state.promised()
                || answer.leaderAlive()
                || !configuration.voters().contains(from)) {
            return;
        }
        probing.ends.put(from, answer.end());
        if (probing.ends.size() + 1 < configuration.majority()) {
            return;
        }
        abstention.onLeaderMissed();
        if (abstention.isActive()) {
            return;
        }
        TermIndex best =
                probing.ends.values().stream().max(Comparator.naturalOrder()).orElseThrow();
        boolean isLagging =
                best.compareTo(log.end()) > 0 && best.index() - log.end().index() > FETCH_LIMIT;
        boolean isFull =
                !transfer.hasRoom(self)
                        && probing.ends.keySet().stream().anyMatch(transfer::hasRoom);
        if ((isLagging || isFull) && yields < MAX_YIELDS) {
            yields++;
            follow(null, clock.times().roundTrip());
        } else {
            campaign();
        }
    }

    /** Takes a new term and, once that term is durable, requests promises (rule E4). */
    private void campaign() {
        takeTermAbove(highestTerm);
        campaignTerm = state.promised();
        campaignMillis = clock.now();
        ReplicaRole.Candidate candidate = new ReplicaRole.Candidate();
        role = candidate;
        leader = null;
        deadline = clock.now() + clock.times().roundTrip() + random.nextInt(RETRY_JITTER_MILLIS);
        long term = state.promised();
        state.whenDurable(() -> {
            if (role == candidate) {
                sendToOtherVoters(new ReplicationMessage.Prepare(term));
            }
        });
        countOwnLog(candidate);
    }

    /** Promises a new term of this node, above its promised term and the given term (T2, T3). */
    private void takeTermAbove(long term) {
        state.promise(ElectionTerms.next(Math.max(state.promised(), term), self.node(), random));
    }

    private void countOwnLog(ReplicaRole.Candidate candidate) {
        candidate.isOwnLogDurable = false;
        candidate.ownWrite = state.writes();
        state.whenDurable(() -> {
            if (role == candidate && state.isDurable(candidate.ownWrite)) {
                candidate.isOwnLogDurable = true;
                countPromises(candidate);
            }
        });
    }

    /** Handles a vote request by promising to reject all earlier terms (rule E5). */
    private void onPrepare(Member from, ReplicationMessage.Prepare prepare) {
        if (divergence.hasDiverged(from) || abstention.isActive()) {
            return; // a rejection would end a candidacy that other voters may support
        }
        if (prepare.term() < state.promised()) {
            actions.send(
                    from,
                    new ReplicationMessage.Promise(
                            prepare.term(), state.promised(), minLogEndForVote()));
            return;
        }
        if (prepare.term() > state.promised()) {
            follow(null, 2 * clock.times().roundTrip());
            state.promise(prepare.term());
        }
        ReplicationMessage answer =
                new ReplicationMessage.Promise(
                        prepare.term(), state.promised(), minLogEndForVote());
        state.whenDurable(() -> actions.send(from, answer));
    }

    private void onPromise(Member from, ReplicationMessage.Promise promise) {
        actions.onRoundTrip(
                promise.term() == campaignTerm ? clock.now() - campaignMillis : Long.MAX_VALUE);
        highestTerm = Math.max(highestTerm, promise.promised());
        if (!(role instanceof ReplicaRole.Candidate candidate)
                || promise.term() != state.promised()
                || divergence.hasDiverged(from)) {
            return;
        }
        if (promise.promised() != promise.term()) { // the vote was rejected (T4)
            follow(null, clock.times().roundTrip() + random.nextInt(RETRY_JITTER_MILLIS));
            return;
        }
        candidate.ends.putIfAbsent(from, promise.end());
        countPromises(candidate);
    }

    /** Becomes leader if a quorum's logs are no more complete; otherwise fetches entries (E6). */
    private void countPromises(ReplicaRole.Candidate candidate) {
        VoterConfiguration configuration =
                log.configuration(); // fetched entries may have changed it
        if (!configuration.voters().contains(self)) {
            follow(null, clock.times().election());
            return;
        }
        if (!candidate.isOwnLogDurable) {
            return;
        }
        TermIndex own = log.end();
        int answered = 1;
        int notAhead = 1;
        for (Member voter : configuration.voters()) {
            TermIndex end = candidate.ends.get(voter);
            if (end != null) {
                answered++;
                notAhead += end.compareTo(own) <= 0 ? 1 : 0;
            }
        }
        if (notAhead >= configuration.majority()) {
            lead();
        } else if (answered >= configuration.majority()) {
            fetchFromTheMostComplete(candidate);
        }
    }

    private void fetchFromTheMostComplete(ReplicaRole.Candidate candidate) {
        Map.Entry<Member, TermIndex> mostComplete =
                candidate.ends.entrySet().stream()
                        .max(
                                Map.Entry.<Member, TermIndex>comparingByValue()
                                        .thenComparingInt(entry -> entry.getKey().node()))
                        .orElseThrow();
        Member best = mostComplete.getKey();
        if (mostComplete.getValue().index() < state.commitIndex()) {
            rejectDonor(best);
        } else if (!best.equals(candidate.donor)) {
            candidate.donor = best;
            state.onDonorChanged();
            actions.send(best, new ReplicationMessage.Fetch(state.promised(), state.commitIndex()));
        }
    }

    /** Sends entries to a candidate. The log cannot change while the promise holds (rule E7). */
    private void onFetch(Member from, ReplicationMessage.Fetch fetch) {
        if (fetch.term() != state.promised()
                || isBelowFloor()
                || !(role instanceof ReplicaRole.Follower)) {
            return;
        }
        if (!state.isReadableAfter(fetch.from())) {
            waitingFetch = new WaitingFetch(from, fetch); // retried at the next flush (A10)
            return;
        }
        List<ReplicaLog.Entry> entries = log.entriesFrom(fetch.from() + 1);
        // A leader passes the entries on without comparing them, so they must be committed (L2).
        entries =
                from.equals(leader)
                        ? DurableReplicaState.upTo(state.commitIndex(), fetch.from(), entries)
                        : log.prepareForSending(entries);
        TermIndex previous = new TermIndex(log.termAt(fetch.from()), fetch.from());
        boolean isLast =
                DurableReplicaState.lastIndexOf(fetch.from(), entries) >= log.end().index();
        actions.send(from, new ReplicationMessage.Fetched(fetch.term(), previous, entries, isLast));
    }

    /** Stores the entries that this candidate fetched, with their original terms (rule E7). */
    private void onFetched(Member from, ReplicationMessage.Fetched fetched) {
        if (role instanceof LeaderState leading && fetched.term() == state.promised()) {
            replicator.onFetched(leading, from, fetched);
        }
        if (!(role instanceof ReplicaRole.Candidate candidate)
                || fetched.term() != state.promised()
                || !from.equals(candidate.donor)) {
            return;
        }
        boolean meetsLoss = fetched.entries().isEmpty() || fetched.entries().getFirst().isLost();
        if (meetsLoss && yields < MAX_YIELDS) {
            yields++; // another voter can lead without a fetch, and find an intact copy (L2)
            follow(null, 2 * electionTimeout());
            return;
        }
        if (!state.contains(fetched.previous())) {
            return;
        }
        if (divergence.differenceIn(fetched.previous(), fetched.entries()) > 0) {
            rejectDonor(from);
            return;
        }
        long stored = store(fetched.previous().index(), fetched.entries());
        if (stored
                < DurableReplicaState.lastIndexOf(fetched.previous().index(), fetched.entries())) {
            follow(null, clock.times().election()); // too little disk space to lead
            return;
        }
        if (!fetched.last() && !fetched.entries().isEmpty()) {
            actions.send(from, new ReplicationMessage.Fetch(state.promised(), stored));
        }
        countOwnLog(candidate);
    }

    /** Abandons the candidacy because the fetched log lacks locally committed entries (A9). */
    private void rejectDonor(Member donor) {
        divergence.onDiverged(donor);
        follow(null, clock.times().election());
    }

    // ---- Following

    /** Handles a leader's entries or heartbeat (rules A1 to A6). */
    private void onAppend(Member from, ReplicationMessage.Append append) {
        if (append.term() < state.promised()) {
            reject(from, append, /* hint= */ 0);
            return;
        }
        if (append.term() > state.promised()) {
            state.promise(append.term()); // rule A2
        }
        if (from.equals(leader) && lastHeardMillis != NEVER) {
            // A fraction of the gap, so that nodes do not sustain each other's longer intervals.
            actions.onDelay((clock.now() - lastHeardMillis - idleAllowance) / 4);
        }
        boolean isBusy = !append.entries().isEmpty() || append.watermark() < log.end().index();
        if (isBusy) {
            dormancy.wake();
            idleAllowance = 0;
        } else {
            dormancy.onIdleRound();
            idleAllowance =
                    dormancy.isExpectedByFollower()
                            ? IdlePartitionDetector.HEARTBEAT_MILLIS
                            : clock.times().idleHeartbeat();
        }
        follow(from, idleAllowance + electionTimeout());
        lastHeardMillis = clock.now();
        probedMillis = NEVER;
        yields = 0;
        abstention.onLeaderHeard();
        if (append.watermark() == ReplicationMessage.Append.FORGOTTEN) {
            actions.onDataLossReported();
            return;
        }
        if (divergence.isDivergent(append)) {
            seekDivergence(from, append);
            return;
        }
        if (append.term() != lastAnsweredTerm) {
            leaderCommitIndex = 0; // a recovered log may be shorter (M6)
        }
        leaderCommitIndex = Math.max(leaderCommitIndex, append.watermark());
        TermIndex previous = append.previous();
        if (!state.contains(previous)) { // log mismatch (A3)
            long last = log.end().index();
            reject(from, append, previous.index() > last ? last : state.commitIndex());
            return;
        }
        long sharedCommitIndex = Math.min(state.commitIndex(), append.watermark());
        if (shouldSkipTo(sharedCommitIndex, append)) {
            reject(from, append, sharedCommitIndex);
            return;
        }
        divergence.onLeaderMatched();
        long settled = state.settledIndex();
        List<ReplicaLog.Entry> entries = CatchUpBackpressure.admitted(append, self, log);
        long match = store(previous.index(), entries); // may be before the log's end (A5)
        if (match == DurableReplicaState.BROKEN_CHAIN) {
            return;
        }
        // A message that lies within a local lost run proves nothing about earlier entries (L1).
        boolean isUnproven =
                previous.index() > state.commitIndex()
                        && match <= settled
                        && log.isLost(previous.index())
                        && log.isLost(match);
        long committed = isUnproven ? 0 : Math.min(append.watermark(), match);
        long term = state.promised();
        boolean isAnswered = append.entries().isEmpty() && isLastAnswered(term, append.round());
        lastAnswered = append.round();
        lastAnsweredTerm = term;
        state.whenDurable(() -> {
            state.commit(committed); // only once durable (A6)
            if (state.promised() == term && !isAnswered) { // a newer promise cancels the ACK (D2)
                actions.send(
                        from,
                        new ReplicationMessage.Ack(
                                term, append.round(), term, true, match, log.end().index()));
            }
        });
    }

    /**
     * Returns true if the leader would otherwise resend committed entries that a cloned log already
     * has (rule N6).
     */
    private boolean shouldSkipTo(long index, ReplicationMessage.Append append) {
        long sent = DurableReplicaState.lastIndexOf(append.previous().index(), append.entries());
        // A heartbeat at index 0 does not reveal the leader's position (A10).
        return sent > 0
                && sent < index
                && (index - sent >= LeaderState.NEARLY_COMPLETE
                        || !log.configuration().voters().contains(self));
    }

    /** Returns true if this heartbeat round was already acknowledged and needs no new ACK. */
    private boolean isLastAnswered(long term, ReplicationMessage.Round round) {
        return lastAnsweredTerm == term && round.equals(lastAnswered);
    }

    private void reject(Member from, ReplicationMessage.Append append, long hint) {
        ReplicationMessage answer =
                new ReplicationMessage.Ack(
                        append.term(),
                        append.round(),
                        state.promised(),
                        false,
                        hint,
                        log.end().index());
        state.whenDurable(() -> actions.send(from, answer));
    }

    /** Responds to a diverged leader only until the first differing entry is found (rule A9). */
    private void seekDivergence(Member from, ReplicationMessage.Append append) {
        divergence.onDiverged(from);
        long next = divergence.narrowSearch(append);
        if (next != DivergenceDetector.FOUND) {
            reject(from, append, next);
        }
    }

    /** See {@link DurableReplicaState#store}. */
    private long store(long previousIndex, List<ReplicaLog.Entry> entries) {
        assert !(role instanceof LeaderState) : "A4: a leader must not overwrite its log";
        long stored = state.store(previousIndex, entries);
        if (stored == DurableReplicaState.BROKEN_CHAIN) {
            divergence.onBrokenChain(entries);
        }
        return stored;
    }

    /** Starts a pre-vote when the leader asks this replica to take over (rule H3). */
    private void onCampaign(ReplicationMessage.Campaign campaign) {
        boolean isFree =
                role instanceof ReplicaRole.Follower || role instanceof ReplicaRole.Probing;
        if (campaign.term() == state.promised() && isFree && !isAskedToLead()) {
            startPreVote(/* handOver= */ true);
        }
    }

    private boolean isAskedToLead() {
        return role instanceof ReplicaRole.Probing probing && clock.now() < probing.askedUntil;
    }

    // ---- Leading

    /** Becomes leader and appends the START entry of the new term (rule E8). */
    private void lead() {
        assert role instanceof ReplicaRole.Candidate candidate && candidate.isOwnLogDurable
                : "E6: " + role;
        assert log.configuration().voters().contains(self) : "E6: only a voter may become leader";
        assert log.end().term() < state.promised()
                : "T2: the log already has entries of the new term " + state.promised();
        if (!log.writeTermStart(state.promised())) {
            follow(null, clock.times().election()); // the disk is full (S3)
            return;
        }
        LeaderState leading = new LeaderState(log, clock);
        role = leading;
        leader = self;
        isLeaderSilent = false;
        leaderCommitIndex = 0; // a recovered log may be shorter (M6)
        divergence.onElected();
        transfer.onElected(leading);
        reconfigurer.setMembers(leading);
        countOwnCopy(leading);
        leading.isRoundWanted = true;
    }

    /** Counts the leader's own log towards the quorum once it is durable (rule D3). */
    private void countOwnCopy(LeaderState leading) {
        state.onWritten();
        long index = log.end().index();
        state.whenDurable(() -> {
            if (role == leading) {
                leading.ownMatch = index;
                commitByQuorum(leading);
            }
        });
    }

    /** Sends pending entries, commit indexes and heartbeats to the members. */
    public void flush(long nowMillis) {
        clock.set(nowMillis);
        if (waitingFetch instanceof WaitingFetch(Member from, ReplicationMessage.Fetch fetch)) {
            waitingFetch = null;
            onFetch(from, fetch);
        }
        if (!(role instanceof LeaderState leading)) {
            return;
        }
        if (log.configuration().isGrowingToServe() || clock.extraRoundTripMillis() > 0) {
            changeMembers(leading, log.configuration()); // the next tick may be far away
        }
        replicator.flush(leading);
    }

    /** Steps down if an ACK reveals a later term; otherwise commits what a quorum now has. */
    private void onAck(Member from, ReplicationMessage.Ack ack) {
        actions.onRoundTrip(clock.now() - ack.round().sentAtMillis());
        highestTerm = Math.max(highestTerm, ack.promised());
        if (!(role instanceof LeaderState leading) || ack.term() != state.promised()) {
            return;
        }
        if (ack.promised() > state.promised()) { // a higher term exists, so step down (S1)
            follow(null, clock.times().roundTrip() + random.nextInt(RETRY_JITTER_MILLIS));
            return;
        }
        if (replicator.onAck(leading, from, ack)) {
            commitByQuorum(leading);
            transfer.askSuccessor(leading);
        }
    }

    /**
     * Advances the commit index (rule K1). Entries of earlier terms commit only through an entry of
     * this term. The index never passes the leader's own durable end, which bounds its readers.
     */
    private void commitByQuorum(LeaderState leading) {
        assert role == leading : "K1: only the leader may commit by quorum";
        long index = leading.majorityIndex(log.configuration(), self);
        assert index <= log.end().index() : "K1: the quorum index is past the end of the log";
        if (index >= leading.startIndex) {
            state.commit(Math.min(index, leading.ownMatch));
        }
    }

    /** Runs a leader's periodic checks of its quorum, leadership transfer and membership. */
    private void checkFollowers(LeaderState leading) {
        replicator.onTick(leading);
        VoterConfiguration configuration = log.configuration();
        // A new partition has no clients yet, and a sole follower could not take over.
        boolean isIrreplaceable =
                configuration.isGrowingToServe() && configuration.voters().size() == 2;
        if (!isIrreplaceable
                && !leading.isMajorityReachable(
                        clock.now() - clock.times().election(), configuration, self)) {
            follow(null, clock.times().election());
            return;
        }
        transfer.handOverIfDue(leading, configuration);
        changeMembers(leading, configuration);
    }

    private void changeMembers(LeaderState leading, VoterConfiguration configuration) {
        if (reconfigurer.changeMembers(leading, configuration)) {
            countOwnCopy(leading);
        }
    }

    // ---- Shared by all roles

    /** Becomes a follower, stepping down if necessary, and resets the election deadline. */
    private void follow(@Nullable Member newLeader, long timeoutMillis) {
        boolean hasLed = role instanceof LeaderState;
        if (!(role instanceof ReplicaRole.Follower) && !(newLeader != null && isAskedToLead())) {
            role = new ReplicaRole.Follower();
        }
        leader = newLeader;
        isLeaderSilent = false;
        deadline = clock.now() + timeoutMillis;
        if (hasLed) {
            reconfigurer.onStoppedLeading();
            actions.onStoppedLeading();
        }
    }

    private long electionTimeout() {
        return clock.times().election()
                + position() * ELECTION_STEP_MILLIS
                + random.nextInt(ELECTION_JITTER_MILLIS);
    }

    /** Returns this replica's position in the voter list; a non-voter comes last. */
    private int position() {
        int index = log.configuration().voters().indexOf(self);
        return index < 0 ? log.configuration().voters().size() : index;
    }

    private void sendToOtherVoters(ReplicationMessage message) {
        for (Member voter : log.configuration().voters()) {
            if (!voter.equals(self)) {
                actions.send(voter, message);
            }
        }
    }
}
