package io.sierra.cluster.partition;

import io.sierra.cluster.partition.internal.ForcedVoters;
import io.sierra.protocol.internal.Internal;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.Deque;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/**
 * The replication state machine of one partition replica. Labels such as "E1" refer to the rules in
 * {@code docs/internals/replication.md}. Inputs are messages, time and completed syncs; outputs go
 * to a {@link ReplicaLog} and to {@link ReplicaActions}. The class has no thread, clock, disk or
 * randomness of its own, so the simulator runs the same code as the server.
 *
 * <p>The owner calls {@link #flush} after a batch of inputs, and a leader then sends its messages.
 */
public final class PartitionReplica {
    /** A replica that lags by more entries than this delays its candidacy. */
    private static final long FETCH_LIMIT = 10_000;

    private static final int MAX_YIELDS = 3;

    /** Maximum consecutive batches to one member, because reading the log delays other members. */
    private static final int MESSAGES_AT_ONCE = 3;

    /** A member that lags by fewer entries than this may become a voter or the leader. */
    private static final long NEARLY_COMPLETE = 1_000;

    private static final long READY_TO_LEAD = 20;

    /** Interval between leadership transfer attempts when leaving or out of disk space. */
    private static final long LEAVE_WAIT_MILLIS = 1_000;

    private static final long MAX_HAND_OVER_WAITS = 64;

    /** How often a leader repeats its request during one leadership transfer. */
    private static final long HAND_OVER_CHECKS = 15;

    /** Election delay per position in the voter list, which staggers the candidates. */
    private static final long PROBE_STEP_MILLIS = 50;

    private static final long ELECTION_STEP_MILLIS = 100;
    private static final int ELECTION_JITTER_MILLIS = 150;
    private static final int RETRY_JITTER_MILLIS = 300;

    /** Heartbeat interval of a dormant partition, which only guards against a missed wake-up. */
    private static final long DORMANT_HEARTBEAT_MILLIS = 60_000;

    /** Idle heartbeats after which a follower expects dormancy. A leader waits twice as long. */
    private static final int ROUNDS_BEFORE_DORMANCY = 2;

    private static final long NEVER = Long.MIN_VALUE / 2;

    private final Member self;
    private final ReplicaLog log;
    private final ReplicaActions actions;

    private final Times baseTimes;
    private final RandomGenerator random;
    private final CopyLimits copyLimits;
    private final LogCopyPermit copyPermit;
    private final Deque<AfterSyncAction> waiting = new ArrayDeque<>();

    /** Target voters, in order of preference; empty if unknown. */
    private List<Member> target = List.of();

    /** Indexes of the nodes whose disks are known to be full. */
    private Set<Integer> fullNodes = Set.of();

    private Times times;
    private ReplicaRole role = new ReplicaRole.Follower();
    private @Nullable Member leader;
    private long now;
    private long lastHeardMillis = NEVER;
    private long deadline;
    private long promised;

    private long highestTerm;

    private long commitIndex;

    /** Highest commit index received from a leader; may exceed the end of the local log. */
    private long leaderCommitIndex;

    private long handOverWait;

    /** Earliest time at which a throttled joining member may be sent more entries. */
    private long copiesAt = Long.MAX_VALUE;

    /** Earliest time at which a departing leader retries the leadership transfer. */
    private long nextLeave = NEVER;

    /** A candidate's fetch request that waits while the log locates the entries. */
    private @Nullable WaitingFetch waitingFetch;

    private record WaitingFetch(Member from, Message.Fetch fetch) {}

    private int yields;
    private long campaignTerm;
    private long campaignMillis;

    /** Time of the first pre-vote that is still unanswered. */
    private long probedMillis = NEVER;

    private boolean isDiskFailed;
    private boolean isFenced;

    /** Whether all members support the longer heartbeat interval of idle leaders. */
    private boolean mayQuiesce;

    /** Whether all nodes are healthy, so that an idle partition may be dormant (rule A11). */
    private boolean mayBeDormant;

    /** Consecutive idle heartbeats that this replica has sent or received. */
    private long idleRounds;

    /** Extra election timeout that applies while the leader is idle. */
    private long idleAllowance;

    /** Log index of a committed configuration that removed this replica; may be absent locally. */
    private long leftOutAt;

    /** Stands in for a deleted log in elections, until the new log has reached it (rule M7). */
    private LogPoint floor = LogPoint.START;

    /** The last heartbeat round that this replica acknowledged. */
    private Message.@Nullable Round lastAnswered;

    private long lastAnsweredTerm;

    /** Search for where the leader's log diverges from the committed local log; usually null. */
    private @Nullable LogDivergenceSearch divergence;

    /** Members known to lack entries that are committed on this replica (rule A9). */
    private final Set<Member> divergedMembers = new HashSet<>();

    /** Number of writes requested so far. */
    private long writes;

    private long durableWrites;

    /** An action that runs once all writes up to number {@code write} are durable. */
    private record AfterSyncAction(long write, Runnable action) {}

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
            Times times,
            RandomGenerator random,
            CopyLimits copyLimits,
            long promised,
            long commitIndex,
            long nowMillis) {
        this.self = self;
        this.log = log;
        this.actions = actions;
        this.times = times;
        this.baseTimes = times;
        this.random = random;
        this.copyLimits = copyLimits;
        this.copyPermit = new LogCopyPermit(copyLimits);
        this.promised = Math.max(promised, log.end().term()); // rule T2a
        assert commitIndex <= log.end().index()
                : "the commit index is past the end of the log: " + commitIndex;
        this.commitIndex = commitIndex;
        this.now = nowMillis;
        this.handOverWait = times.handOverWait();
        this.deadline = nowMillis + electionTimeout();
    }

    // ---- Queries

    /** Returns the last known leader, or null. */
    public @Nullable Member leader() {
        return leader;
    }

    /** Returns the leader; null if unknown or while this replica runs a pre-vote. */
    public @Nullable Member heardLeader() {
        return role instanceof ReplicaRole.Probing ? null : leader;
    }

    public boolean isLeading() {
        return role instanceof LeaderState;
    }

    /** Returns the index up to which no other member needs entries from this replica. */
    public long sharedIndex() {
        return role instanceof LeaderState leading ? leading.sharedIndex() : Long.MAX_VALUE;
    }

    /** Returns the highest promised term, which is this replica's own term if it leads. */
    public long term() {
        return promised;
    }

    /** Returns the commit index: the last log index known to be committed. */
    public long watermark() {
        return commitIndex;
    }

    /** Returns the number of committed entries that the local log is known to lack. */
    public long lag() {
        return Math.max(0, leaderCommitIndex - log.end().index());
    }

    /** Returns true if this replica is an established leader that accepts appends (rule C1). */
    public boolean isServing() {
        return role instanceof LeaderState leading
                && commitIndex >= leading.startIndex
                && leading.successor == null
                && !isGrowingToServe()
                && (log.configuration().serveFrom() == 0
                        || commitIndex >= log.configurationIndex());
    }

    /** Returns true if this leader briefly holds appends as its term starts or ends (rule H2). */
    public boolean isChangingHands() {
        return role instanceof LeaderState leading
                && (commitIndex < leading.startIndex || leading.successor != null);
    }

    /**
     * Returns the first index at which the leader lacks entries that are committed locally (rule
     * A9); 0 if there is none. The result may increase while the logs are compared.
     */
    public long divergedFrom() {
        return divergence == null ? 0 : divergence.start();
    }

    /** Returns the number of the last requested write, to be passed to {@link #onSynced}. */
    public long writes() {
        return writes;
    }

    /**
     * Requests a heartbeat round and returns its number. Once that round {@link #isEchoed}, this
     * replica is proven to have been the leader during this call (rule C5).
     */
    public long nextRound() {
        if (!(role instanceof LeaderState leading)) {
            throw new IllegalStateException("only a leader can start a heartbeat round");
        }
        leading.isRoundWanted = true;
        return leading.round.number() + 1;
    }

    /** Returns true if this replica leads and a quorum has acknowledged the heartbeat round. */
    public boolean isEchoed(long round) {
        return role instanceof LeaderState leading
                && leading.isEchoed(round, log.configuration(), self);
    }

    // ---- Inputs

    /** Returns when {@link #onTick} is next due, unless another input arrives first. */
    public long dueAt() {
        if (!(role instanceof LeaderState leading)) {
            return deadline;
        }
        return leading.successor != null
                ? Math.min(
                        leading.heldUntil,
                        leading.checkedAtMillis + times.roundTrip() / HAND_OVER_CHECKS)
                : Math.min(copiesAt, nextHeartbeat(leading.checkedAtMillis, leading));
    }

    /** Returns the next heartbeat time, aligned across partitions so that messages are batched. */
    private long nextHeartbeat(long lastMillis, LeaderState leading) {
        boolean isIdle = mayQuiesce && !hasPendingWork(leading) && !awaitsQuorum(leading);
        long interval = isIdle ? times.idleHeartbeat() : times.heartbeat();
        if (isIdle && idleRounds >= 2 * ROUNDS_BEFORE_DORMANCY && isSettled(leading)) {
            interval = DORMANT_HEARTBEAT_MILLIS;
        }
        return (Math.floorDiv(lastMillis, interval) + 1) * interval;
    }

    /** Returns true if dormancy is allowed, and the leader has nothing to await or to change. */
    private boolean isSettled(LeaderState leading) {
        return mayBeDormant
                && !hasPendingWork(leading)
                && leading.isAnsweredByAll()
                && log.configuration().voters().equals(target)
                && target.getFirst().equals(self);
    }

    /** Returns true while no quorum has responded, so that heartbeats stay frequent (rule S2). */
    private boolean awaitsQuorum(LeaderState leading) {
        return !leading.hearsMajority(Long.MAX_VALUE, log.configuration(), self);
    }

    /** Returns true if an entry is uncommitted, or a member lacks an entry or the commit index. */
    private boolean hasPendingWork(LeaderState leading) {
        long last = log.end().index();
        if (commitIndex < last) {
            return true;
        }
        for (LeaderState.MemberProgress progress : leading.members()) {
            if (!progress.isUpToDate(last, commitIndex)) {
                return true;
            }
        }
        return false;
    }

    /** Returns true if this replica awaits responses or has messages to {@link #flush}. */
    public boolean hasNews() {
        return switch (role) {
            case ReplicaRole.Follower _ -> false;
            case ReplicaRole.Probing _, ReplicaRole.Candidate _ -> true;
            case LeaderState leading -> leading.isRoundWanted || hasPendingWork(leading);
        };
    }

    /** Advances the clock and handles expired timeouts. */
    public void onTick(long nowMillis) {
        now = nowMillis;
        if (role instanceof LeaderState leading) {
            checkFollowers(leading);
        } else if (now >= deadline) {
            startPreVote(/* handOver= */ false);
        }
    }

    /** Records that all writes up to number {@code write} are durable. */
    public void onSynced(long nowMillis, long write) {
        now = nowMillis;
        assert write <= writes : "D1: sync reported for a write that was never issued: " + write;
        durableWrites = Math.max(durableWrites, write);
        while (!waiting.isEmpty() && waiting.getFirst().write() <= durableWrites) {
            waiting.removeFirst().action().run();
        }
    }

    /** Handles a failed write or sync: stops voting, acknowledging and leading (rules D5, S3). */
    public void onDiskFailed(long nowMillis) {
        now = nowMillis;
        isDiskFailed = true;
        waiting.clear();
        if (role instanceof LeaderState) {
            follow(null, times.election());
        }
    }

    /** Handles the transport's hint that a node is down, which speeds up an election. */
    public void onNodeGone(long nowMillis, int node) {
        now = nowMillis;
        if (leader != null && leader.node() == node && !(role instanceof LeaderState)) {
            lastHeardMillis = NEVER;
            deadline = now + position() * PROBE_STEP_MILLIS;
        }
    }

    /** Records entries that were appended as leader, even if this replica no longer leads. */
    public void onAppended(long nowMillis) {
        now = nowMillis;
        if (role instanceof LeaderState leading) {
            countOwnCopy(leading);
        } else {
            writes++; // later messages must wait for this write (D1)
        }
    }

    /**
     * Handles a leader's report that the committed configuration at this index excludes this
     * replica. A removed replica never receives that entry, and would otherwise campaign forever
     * (rule M4).
     */
    public void onLeftOut(long configurationIndex) {
        leftOutAt = Math.max(leftOutAt, configurationIndex);
    }

    /** Sets an upper bound for the end of a log that this replica may have deleted (rule M7). */
    @Internal
    public void setFloor(LogPoint end) {
        floor = end;
    }

    /** Returns the log end that a candidate needs in order to count this replica's vote. */
    @Internal
    public LogPoint electionEnd() {
        return isBelowFloor() ? floor : log.end();
    }

    private boolean isBelowFloor() {
        return log.end().compareTo(floor) < 0;
    }

    /** Stops leading and campaigning while the node is fenced (rules F2, F3). */
    @Internal
    public void setFenced(long nowMillis, boolean fenced) {
        now = nowMillis;
        isFenced = fenced;
        if (fenced) {
            follow(null, times.election());
        }
    }

    /**
     * Appends a configuration without a quorum (rule M6). The entry has a new term, so this log is
     * more complete than every other surviving log.
     *
     * @return false if the log has changed since it was inspected, or cannot be written
     */
    public boolean force(long nowMillis, ForcedVoters forced, Runnable onDurable) {
        now = nowMillis;
        if (isDiskFailed
                || !self.equals(forced.voters().getFirst())
                || !log.end().equals(forced.end())) {
            return false;
        }
        follow(null, /* timeoutMillis= */ 0);
        promise(Terms.next(Math.max(promised, forced.highestTerm()), self.node(), random));
        if (!log.writeConfiguration(promised, new Configuration(forced.voters(), 0))) {
            return false;
        }
        writes++;
        leftOutAt = 0;
        whenDurable(onDurable);
        return true;
    }

    /** Enables the longer idle heartbeat interval (A2), which older releases do not support. */
    public void setResting(boolean allowed) {
        mayQuiesce = allowed;
    }

    /** Allows an idle partition to become dormant, or wakes the partition (rule A11). */
    @Internal
    public void allowDormancy(long nowMillis, boolean allowed) {
        now = nowMillis;
        mayBeDormant = allowed;
        if (role instanceof LeaderState) {
            idleRounds = 0;
        } else if (!allowed) {
            deadline = Math.min(deadline, now + times.idleHeartbeat() + electionTimeout());
            if (idleAllowance > times.idleHeartbeat() && lastHeardMillis != NEVER) {
                idleAllowance = times.idleHeartbeat();
                lastHeardMillis = now;
            }
        }
    }

    /** Replaces the timeouts, including a running election timeout. */
    @Internal
    public void setTimes(long nowMillis, Times changed) {
        now = nowMillis;
        if (role instanceof ReplicaRole.Follower && leader != null && lastHeardMillis != NEVER) {
            deadline = Math.max(deadline, lastHeardMillis + changed.election());
        }
        if (idleAllowance == times.idleHeartbeat()) {
            idleAllowance = changed.idleHeartbeat();
        }
        times = changed;
        deadline = Math.min(deadline, now + idleAllowance + electionTimeout());
    }

    /** Sets the target voters, in order of preference. */
    public void setTarget(List<Member> members) {
        target = List.copyOf(members);
        if (role instanceof LeaderState leading) {
            setMembers(leading);
        }
    }

    /** Starts a leadership transfer because this node is about to stop (rule S3). */
    public void handOver(long nowMillis) {
        now = nowMillis;
        if (role instanceof LeaderState leading && leading.successor == null) {
            handOverTo(leading, bestSuccessor(leading));
        }
    }

    /** Sets the nodes whose disks are full, as a hint that other nodes should lead (rule S3). */
    public void setFullNodes(long nowMillis, Set<Integer> nodes) {
        now = nowMillis;
        fullNodes = Set.copyOf(nodes);
        if (role instanceof LeaderState leading) {
            handOverIfFull(leading);
        }
    }

    /** Returns true if this replica leads and another responsive voter has free disk space. */
    public boolean hearsVoterWithRoom() {
        Member candidateLeader =
                role instanceof LeaderState leading ? bestSuccessor(leading) : null;
        return candidateLeader != null && hasRoom(candidateLeader);
    }

    /** Returns true if too few voters have disk space to commit new entries (rule S4). */
    public boolean isMajorityFull() {
        Configuration configuration = log.configuration();
        return !fullNodes.isEmpty()
                && configuration.voters().stream().filter(this::hasRoom).count()
                        < configuration.majority();
    }

    public void onMessage(long nowMillis, Member from, Message message) {
        now = nowMillis;
        switch (message) {
            case Message.Probe probe -> onProbe(from, probe);
            case Message.ProbeOk answer -> onProbeOk(from, answer);
            case Message.Prepare prepare -> onPrepare(from, prepare);
            case Message.Promise promise -> onPromise(from, promise);
            case Message.Fetch fetch -> onFetch(from, fetch);
            case Message.Fetched fetched -> onFetched(from, fetched);
            case Message.Append append -> onAppend(from, append);
            case Message.Ack ack -> onAck(from, ack);
            case Message.Campaign campaign -> onCampaign(campaign);
        }
    }

    // ---- Elections

    /** Starts a pre-vote, so that a partitioned node cannot raise the term (rule E1). */
    private void startPreVote(boolean handOver) {
        Configuration configuration = log.configuration();
        if (isDiskFailed
                || isFenced
                || !mayHaveMajority(configuration)
                || !configuration.voters().contains(self)
                || log.configurationIndex() < leftOutAt
                || isBelowFloor()
                || !log.hasRoomToLead()) {
            boolean isVoter =
                    configuration.voters().contains(self) && log.configurationIndex() >= leftOutAt;
            deadline =
                    now + (mayBeDormant && !isVoter ? DORMANT_HEARTBEAT_MILLIS : times.election());
            return;
        }
        if (configuration.voters().size() == 1) {
            campaign();
            return;
        }
        if (probedMillis == NEVER) {
            probedMillis = now;
        }
        role = new ReplicaRole.Probing(handOver ? now + times.roundTrip() : NEVER);
        deadline =
                now
                        + times.roundTrip()
                        + Math.min(now - probedMillis, times.election())
                        + position() * PROBE_STEP_MILLIS
                        + random.nextInt(RETRY_JITTER_MILLIS);
        sendToOtherVoters(new Message.Probe(promised, handOver));
    }

    /** Returns true if a quorum of voters has not diverged, so an election can succeed (A9). */
    private boolean mayHaveMajority(Configuration configuration) {
        return divergedMembers.isEmpty()
                || configuration.voters().stream()
                                .filter(voter -> !divergedMembers.contains(voter))
                                .count()
                        >= configuration.majority();
    }

    /** Answers a pre-vote with whether a leader is alive, without changing any state (rule E2). */
    private void onProbe(Member from, Message.Probe probe) {
        if (role instanceof LeaderState) {
            idleRounds = 0; // the sender misses the heartbeats
        } else if (from.equals(leader) && probe.term() >= promised) {
            lastHeardMillis = NEVER; // the leader has stepped down
        }
        boolean isAskedFor = probe.handOver() && probe.term() == promised;
        boolean hearsLeader =
                role instanceof LeaderState
                        || (leader != null
                                && now - lastHeardMillis < idleAllowance + times.election() / 2);
        actions.send(
                from,
                new Message.ProbeOk(
                        probe.term(),
                        promised,
                        log.end(),
                        divergedMembers.contains(from) || (hearsLeader && !isAskedFor)));
    }

    /** Counts a pre-vote response, and campaigns if a quorum hears no leader (rule E3). */
    private void onProbeOk(Member from, Message.ProbeOk answer) {
        probedMillis = NEVER;
        highestTerm = Math.max(highestTerm, answer.promised());
        Configuration configuration = log.configuration();
        if (!(role instanceof ReplicaRole.Probing probing)
                || answer.term() != promised
                || answer.leaderAlive()
                || !configuration.voters().contains(from)) {
            return;
        }
        probing.ends.put(from, answer.end());
        if (probing.ends.size() + 1 < configuration.majority()) {
            return;
        }
        LogPoint best = probing.ends.values().stream().max(Comparator.naturalOrder()).orElseThrow();
        boolean isLagging =
                best.compareTo(log.end()) > 0 && best.index() - log.end().index() > FETCH_LIMIT;
        boolean isFull = !hasRoom(self) && probing.ends.keySet().stream().anyMatch(this::hasRoom);
        if ((isLagging || isFull) && yields < MAX_YIELDS) {
            yields++;
            follow(null, times.roundTrip());
        } else {
            campaign();
        }
    }

    /** Takes a new term and, once that term is durable, requests promises (rule E4). */
    private void campaign() {
        promise(Terms.next(Math.max(promised, highestTerm), self.node(), random)); // rules T2, T3
        campaignTerm = promised;
        campaignMillis = now;
        ReplicaRole.Candidate candidate = new ReplicaRole.Candidate();
        role = candidate;
        leader = null;
        deadline = now + times.roundTrip() + random.nextInt(RETRY_JITTER_MILLIS);
        long term = promised;
        whenDurable(() -> {
            if (role == candidate) {
                sendToOtherVoters(new Message.Prepare(term));
            }
        });
        countOwnLog(candidate);
    }

    private void countOwnLog(ReplicaRole.Candidate candidate) {
        candidate.isOwnLogDurable = false;
        candidate.ownWrite = writes;
        whenDurable(() -> {
            if (role == candidate && durableWrites >= candidate.ownWrite) {
                candidate.isOwnLogDurable = true;
                countPromises(candidate);
            }
        });
    }

    /** Handles a vote request by promising to reject all earlier terms (rule E5). */
    private void onPrepare(Member from, Message.Prepare prepare) {
        if (divergedMembers.contains(from)) {
            return; // a rejection would end a candidacy that other voters may support
        }
        if (prepare.term() < promised) {
            actions.send(from, new Message.Promise(prepare.term(), promised, electionEnd()));
            return;
        }
        if (prepare.term() > promised) {
            follow(null, 2 * times.roundTrip());
            promise(prepare.term());
        }
        Message answer = new Message.Promise(prepare.term(), promised, electionEnd());
        whenDurable(() -> actions.send(from, answer));
    }

    private void onPromise(Member from, Message.Promise promise) {
        actions.onRoundTrip(promise.term() == campaignTerm ? now - campaignMillis : Long.MAX_VALUE);
        highestTerm = Math.max(highestTerm, promise.promised());
        if (!(role instanceof ReplicaRole.Candidate candidate)
                || promise.term() != promised
                || divergedMembers.contains(from)) {
            return;
        }
        if (promise.promised() != promise.term()) { // the vote was rejected (T4)
            follow(null, times.roundTrip() + random.nextInt(RETRY_JITTER_MILLIS));
            return;
        }
        candidate.ends.putIfAbsent(from, promise.end());
        countPromises(candidate);
    }

    /** Becomes leader if a quorum's logs are no more complete; otherwise fetches entries (E6). */
    private void countPromises(ReplicaRole.Candidate candidate) {
        Configuration configuration =
                log.configuration(); // reread, as fetched entries may change it
        if (!configuration.voters().contains(self)) {
            follow(null, times.election());
            return;
        }
        if (!candidate.isOwnLogDurable) {
            return;
        }
        LogPoint own = log.end();
        int answered = 1;
        int notAhead = 1;
        for (Member voter : configuration.voters()) {
            LogPoint end = candidate.ends.get(voter);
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
        Map.Entry<Member, LogPoint> mostComplete =
                candidate.ends.entrySet().stream()
                        .max(
                                Map.Entry.<Member, LogPoint>comparingByValue()
                                        .thenComparing(entry -> entry.getKey().node()))
                        .orElseThrow();
        Member best = mostComplete.getKey();
        if (mostComplete.getValue().index() < commitIndex) {
            rejectDonor(best);
        } else if (!best.equals(candidate.donor)) {
            candidate.donor = best;
            actions.send(best, new Message.Fetch(promised, commitIndex));
        }
    }

    /** Sends entries to a candidate. The log cannot change while the promise holds (rule E7). */
    private void onFetch(Member from, Message.Fetch fetch) {
        if (fetch.term() != promised || isBelowFloor() || !(role instanceof ReplicaRole.Follower)) {
            return;
        }
        if (!isReadableAfter(fetch.from())) {
            waitingFetch = new WaitingFetch(from, fetch); // retried at the next flush (A10)
            return;
        }
        List<ReplicaLog.Entry> entries = log.entriesFrom(fetch.from() + 1);
        LogPoint previous = new LogPoint(log.termAt(fetch.from()), fetch.from());
        boolean isLast = lastIndexOf(fetch.from(), entries) >= log.end().index();
        actions.send(from, new Message.Fetched(fetch.term(), previous, entries, isLast));
    }

    /** Stores the entries that this candidate fetched, with their original terms (rule E7). */
    private void onFetched(Member from, Message.Fetched fetched) {
        if (!(role instanceof ReplicaRole.Candidate candidate)
                || fetched.term() != promised
                || !from.equals(candidate.donor)
                || !contains(fetched.previous())) {
            return;
        }
        if (differenceIn(fetched.previous(), fetched.entries()) > 0) {
            rejectDonor(from);
            return;
        }
        long stored = store(fetched.previous().index(), fetched.entries());
        if (stored < lastIndexOf(fetched.previous().index(), fetched.entries())) {
            follow(null, times.election()); // too little disk space to lead
            return;
        }
        if (!fetched.last() && !fetched.entries().isEmpty()) {
            actions.send(from, new Message.Fetch(promised, stored));
        }
        countOwnLog(candidate);
    }

    // ---- Following

    /** Handles a leader's entries or heartbeat (rules A1 to A6). */
    private void onAppend(Member from, Message.Append append) {
        if (append.term() < promised) {
            reject(from, append, /* hint= */ 0);
            return;
        }
        if (append.term() > promised) {
            promise(append.term()); // rule A2
        }
        if (from.equals(leader) && lastHeardMillis != NEVER) {
            // A fraction of the gap, so that nodes do not sustain each other's longer intervals.
            actions.onDelay((now - lastHeardMillis - idleAllowance) / 4);
        }
        boolean isBusy = !append.entries().isEmpty() || append.watermark() < log.end().index();
        idleRounds = isBusy ? 0 : idleRounds + 1;
        boolean isDormant = mayBeDormant && idleRounds >= ROUNDS_BEFORE_DORMANCY;
        idleAllowance = isDormant ? DORMANT_HEARTBEAT_MILLIS : isBusy ? 0 : times.idleHeartbeat();
        follow(from, idleAllowance + electionTimeout());
        lastHeardMillis = now;
        probedMillis = NEVER;
        yields = 0;
        if (append.watermark() == Message.Append.FORGOTTEN) {
            actions.onForgotten();
            return;
        }
        if (isDivergent(append)) {
            seekDivergence(from, append);
            return;
        }
        if (append.term() != lastAnsweredTerm) {
            leaderCommitIndex = 0; // a recovered log may be shorter (M6)
        }
        leaderCommitIndex = Math.max(leaderCommitIndex, append.watermark());
        LogPoint previous = append.previous();
        if (!contains(previous)) { // log mismatch (A3)
            long last = log.end().index();
            reject(from, append, previous.index() > last ? last : commitIndex);
            return;
        }
        divergedMembers.clear(); // followers of the same leader have matching logs
        long match = store(previous.index(), append.entries()); // may be before the log's end (A5)
        long committed = Math.min(append.watermark(), match);
        if (divergence != null) {
            return;
        }
        long term = promised;
        boolean isAnswered = append.entries().isEmpty() && isLastAnswered(term, append.round());
        lastAnswered = append.round();
        lastAnsweredTerm = term;
        whenDurable(() -> {
            commit(committed); // only once durable (A6)
            if (promised == term && !isAnswered) { // a newer promise cancels the ACK (D2)
                actions.send(
                        from,
                        new Message.Ack(
                                term, append.round(), term, true, match, log.end().index()));
            }
        });
    }

    /** Returns true if this heartbeat round was already acknowledged and needs no new ACK. */
    private boolean isLastAnswered(long term, Message.Round round) {
        return lastAnsweredTerm == term && round.equals(lastAnswered);
    }

    private void reject(Member from, Message.Append append, long hint) {
        Message answer =
                new Message.Ack(
                        append.term(), append.round(), promised, false, hint, log.end().index());
        whenDurable(() -> actions.send(from, answer));
    }

    /**
     * Returns true if the log contains the entry. Up to the commit index, every acceptable leader
     * has the same entries (rule A3).
     */
    private boolean contains(LogPoint point) {
        return point.index() <= commitIndex
                || (point.index() <= log.end().index()
                        && log.termAt(point.index()) == point.term());
    }

    /**
     * Returns true if the leader's log contradicts a locally committed entry (rule A9). That
     * happens only if a quorum lost the entry because its disks were restored from old copies.
     */
    private boolean isDivergent(Message.Append append) {
        if (divergence != null && divergence.isOf(append.term())) {
            return true;
        }
        divergence = null; // a new leader may have a different log
        long different = differenceIn(append.previous(), append.entries());
        if (different > 0) {
            divergence = new LogDivergenceSearch(append.term(), different);
        }
        return different > 0;
    }

    /** Returns an index at which the entries contradict the committed local log; 0 if none does. */
    private long differenceIn(LogPoint previous, List<ReplicaLog.Entry> entries) {
        long settled = settledIndex();
        long index = previous.index();
        if (differs(index, previous.term(), settled)) {
            return index;
        }
        for (int i = 0; i < entries.size() && index < settled; i++) {
            ReplicaLog.Entry entry = entries.get(i);
            // Logs may diverge inside an expired range, where the hash chain cannot reveal it (X5).
            index = Math.min(index + entry.span(), settled);
            if (differs(index, entry.term(), settled)) {
                return index;
            }
        }
        return 0;
    }

    /**
     * Returns the last index that can never be replaced. A run of expired entries was necessarily
     * committed, even if the commit index is still lower (rule X5).
     */
    private long settledIndex() {
        return Math.max(commitIndex, log.lastGoneIndex());
    }

    /**
     * Returns true if the committed entry at {@code index} certainly has a different term. Needs no
     * disk read, because a new leader's first entry has a higher term than all earlier entries.
     */
    private boolean differs(long index, long term, long settled) {
        if (index > settled || term < 0) {
            return false;
        }
        long known = log.knownTermAt(index);
        return known < 0 ? term > log.termAt(settled) : term != known;
    }

    /** Abandons the candidacy because the fetched log lacks locally committed entries (A9). */
    private void rejectDonor(Member donor) {
        divergedMembers.add(donor);
        follow(null, times.election());
    }

    /** Responds to a diverged leader only until the first differing entry is found. */
    private void seekDivergence(Member from, Message.Append append) {
        divergedMembers.add(from);
        if (divergence != null && !divergence.isFound()) {
            divergence.compare(append, log);
            if (!divergence.isFound()) {
                reject(from, append, divergence.next());
            }
        }
    }

    /** Stores entries from the first conflict on (A4); returns the last index that fitted. */
    private long store(long previousIndex, List<ReplicaLog.Entry> entries) {
        long last = log.end().index();
        long matched = previousIndex;
        for (int i = 0; i < entries.size(); i++) {
            ReplicaLog.Entry entry = entries.get(i);
            long before = matched;
            long lastOfEntry = before + entry.span();
            matched = Math.clamp(commitIndex, before, lastOfEntry);
            while (matched < Math.min(lastOfEntry, last)
                    && log.termAt(matched + 1) == entry.term()) {
                matched++;
            }
            if (matched < lastOfEntry) {
                return writeAfter(
                        matched, dropPrefix(entries.subList(i, entries.size()), matched - before));
            }
        }
        return matched;
    }

    /** Drops the leading indexes of an expired range, which the local log already has (rule X5). */
    private static List<ReplicaLog.Entry> dropPrefix(List<ReplicaLog.Entry> entries, long indexes) {
        if (indexes == 0) {
            return entries;
        }
        List<ReplicaLog.Entry> rest = new ArrayList<>(entries);
        rest.set(0, entries.getFirst().withoutFirst(indexes));
        return rest;
    }

    /** Writes entries after {@code previousIndex}; returns the last index that fitted on disk. */
    private long writeAfter(long previousIndex, List<ReplicaLog.Entry> entries) {
        assert !(role instanceof LeaderState) : "A4: a leader must not overwrite its log";
        assert entries.getFirst().term() <= promised : "A2: entry term exceeds the promised term";
        assert previousIndex >= log.lastGoneIndex() : "X5: expired entries must not be replaced";
        int written = log.write(previousIndex + 1, entries);
        if (written < 0) {
            divergence = new LogDivergenceSearch(promised, /* index= */ 1);
            return previousIndex;
        }
        writes++;
        return lastIndexOf(previousIndex, entries.subList(0, written));
    }

    /** Returns the last index that the entries cover; an expired range covers several (rule X5). */
    private static long lastIndexOf(long previousIndex, List<ReplicaLog.Entry> entries) {
        long index = previousIndex;
        for (ReplicaLog.Entry entry : entries) {
            index += entry.span();
        }
        return index;
    }

    /** Starts a pre-vote when the leader asks this replica to take over (rule H3). */
    private void onCampaign(Message.Campaign campaign) {
        boolean isFree =
                role instanceof ReplicaRole.Follower || role instanceof ReplicaRole.Probing;
        if (campaign.term() == promised && isFree && !isAskedToLead()) {
            startPreVote(/* handOver= */ true);
        }
    }

    private boolean isAskedToLead() {
        return role instanceof ReplicaRole.Probing probing && now < probing.askedUntil;
    }

    // ---- Leading

    /** Becomes leader and appends the START entry of the new term (rule E8). */
    private void lead() {
        assert role instanceof ReplicaRole.Candidate candidate && candidate.isOwnLogDurable
                : "E6: " + role;
        assert log.configuration().voters().contains(self) : "E6: only a voter may become leader";
        assert log.end().term() < promised
                : "T2: the log already has entries of the new term " + promised;
        if (!log.writeStart(promised)) {
            follow(null, times.election()); // the disk is full (S3)
            return;
        }
        LeaderState leading = new LeaderState(log.end().index(), now);
        role = leading;
        leader = self;
        leaderCommitIndex = 0; // a recovered log may be shorter (M6)
        leading.nextHandOver = now + handOverWait;
        setMembers(leading);
        countOwnCopy(leading);
        leading.isRoundWanted = true;
    }

    private void setMembers(LeaderState leading) {
        List<Member> members = new ArrayList<>(log.configuration().voters());
        List<Member> joining = target.stream().filter(member -> !members.contains(member)).toList();
        if (joining.isEmpty()) {
            copyPermit.end();
        } else if (copyPermit.take(now, isShort(), copiedBy(joining, leading))) {
            members.addAll(joining);
        }
        members.remove(self);
        // The members of a new partition are known to have empty logs.
        leading.setMembers(
                members, log.configuration().serveFrom() > 0 && isShort() ? 1 : leading.startIndex);
    }

    /** Returns true if a new partition still has too few voters to serve clients. */
    private boolean isGrowingToServe() {
        return log.configuration().serveFrom() > log.configuration().voters().size();
    }

    private boolean isShort() {
        return log.end().index() < NEARLY_COMPLETE && log.oldSegmentOf(1) < 0;
    }

    private static long copiedBy(List<Member> joining, LeaderState leading) {
        long copied = 0;
        for (Member member : joining) {
            LeaderState.MemberProgress progress = leading.of(member);
            copied += progress == null ? 0 : progress.match;
        }
        return copied;
    }

    /** Counts the leader's own log towards the quorum once it is durable (rule D3). */
    private void countOwnCopy(LeaderState leading) {
        writes++;
        long index = log.end().index();
        whenDurable(() -> {
            if (role == leading) {
                leading.ownMatch = index;
                commitByQuorum(leading);
            }
        });
    }

    /** Sends pending entries, commit indexes and heartbeats to the members. */
    public void flush(long nowMillis) {
        now = nowMillis;
        if (waitingFetch instanceof WaitingFetch(Member from, Message.Fetch fetch)) {
            waitingFetch = null;
            onFetch(from, fetch);
        }
        if (!(role instanceof LeaderState leading)) {
            return;
        }
        if (isGrowingToServe() || times.roundTrip() > baseTimes.roundTrip()) {
            changeMembers(leading, log.configuration()); // the next tick may be far away
        }
        boolean isWanted = leading.isRoundWanted;
        boolean isHeartbeat =
                isWanted || now >= nextHeartbeat(leading.round.sentAtMillis(), leading);
        List<LeaderState.MemberProgress> members = leading.members();
        if (isHeartbeat || members.stream().anyMatch(this::mayTakeEntries)) {
            if (!isSettled(leading)) {
                idleRounds = 0;
            } else if (!isWanted) {
                idleRounds++;
            }
            leading.beginRound(now); // a round requires ACKs; a commit update alone does not
        }
        for (LeaderState.MemberProgress progress : members) {
            if (isWanted
                    || (isHeartbeat && !progress.hasMessageInFlightSince(now - retransmitDelay()))
                    || progress.sentCommitIndex < commitIndex
                    || mayTakeEntries(progress)) {
                send(leading, progress);
            }
        }
    }

    /** Returns how long a heartbeat waits for an earlier response: 0 unless responses are slow. */
    private long retransmitDelay() {
        return times.roundTrip() - baseTimes.roundTrip();
    }

    /** Returns true if the member can be sent entries now, and not only heartbeats. */
    private boolean mayTakeEntries(LeaderState.MemberProgress progress) {
        return !awaitsOtherCopies(progress)
                && progress.next <= log.end().index()
                && !progress.isWindowFull()
                && now >= progress.throttledUntil
                && isHeard(progress)
                && isReadableAfter(progress.next - 1);
    }

    /** Returns true if a joining member is ahead of the other log copies of its bucket (M4). */
    private boolean awaitsOtherCopies(LeaderState.MemberProgress progress) {
        boolean isAhead =
                role instanceof LeaderState leading
                        && isJoining(leading, progress.member)
                        && copyLimits.mustWait(progress, log.oldSegmentOf(progress.next), now);
        copiesAt = isAhead ? Math.min(copiesAt, now) : copiesAt;
        return isAhead;
    }

    /** Returns true if the entries after {@code previous} can be read without a long search. */
    private boolean isReadableAfter(long previous) {
        return log.isTermAtHand(previous) && log.isAtHand(previous + 1);
    }

    private boolean isHeard(LeaderState.MemberProgress progress) {
        return !progress.isSilentSince(now - 2 * times.roundTrip() / 3);
    }

    private void send(LeaderState leading, LeaderState.MemberProgress progress) {
        sendOnce(leading, progress);
        long next = 0;
        for (int more = 1; more < MESSAGES_AT_ONCE && next < progress.next; more++) {
            if (!mayTakeEntries(progress)) {
                return;
            }
            next = progress.next;
            sendOnce(leading, progress);
        }
    }

    private void sendOnce(LeaderState leading, LeaderState.MemberProgress progress) {
        List<ReplicaLog.Entry> entries =
                mayTakeEntries(progress)
                        ? log.entriesFrom(progress.next, progress.isProbing)
                        : List.of();
        // An APPEND after index 0 matches every log, and commits or acknowledges nothing (A10).
        long previous =
                !entries.isEmpty() || log.isTermAtHand(progress.next - 1) ? progress.next - 1 : 0;
        progress.onRoundSent(leading.round.number(), now);
        progress.sent(entries);
        if (!entries.isEmpty() && isJoining(leading, progress.member)) {
            long bytes = entries.stream().mapToLong(ReplicaLog.Entry::lengthBytes).sum();
            progress.throttledUntil = copyLimits.sent(now, bytes);
            copiesAt =
                    progress.throttledUntil > now
                            ? Math.min(copiesAt, progress.throttledUntil)
                            : copiesAt;
        }
        progress.sentCommitIndex = commitIndex;
        actions.send(
                progress.member,
                new Message.Append(
                        promised,
                        leading.round,
                        new LogPoint(log.termAt(previous), previous),
                        entries,
                        isReplaced(progress) ? Message.Append.FORGOTTEN : commitIndex));
    }

    /** Returns true if the member is not yet a voter. The size check is a fast path. */
    private boolean isJoining(LeaderState leading, Member member) {
        List<Member> voters = log.configuration().voters();
        return leading.members().size() >= voters.size() && !voters.contains(member);
    }

    /** Updates a member's progress from its ACK, and detects data loss (rules A7, A8). */
    private void onAck(Member from, Message.Ack ack) {
        actions.onRoundTrip(now - ack.round().sentAtMillis());
        highestTerm = Math.max(highestTerm, ack.promised());
        if (!(role instanceof LeaderState leading) || ack.term() != promised) {
            return;
        }
        if (ack.promised() > promised) { // a higher term exists, so step down (S1)
            follow(null, times.roundTrip() + random.nextInt(RETRY_JITTER_MILLIS));
            return;
        }
        LeaderState.MemberProgress progress = leading.of(from);
        if (progress == null || progress.hasLostData) {
            return;
        }
        // Ignore ACKs of earlier heartbeat rounds, because they may predate the entries.
        if (ack.round().number() > progress.matchRound && ack.last() < progress.match) {
            leading.onLostData(progress);
            return;
        }
        progress.onEchoed(ack.round(), now);
        if (ack.ok()) {
            assert ack.match() <= log.end().index()
                    : "A5: a follower acknowledged past the end of the log";
            if (ack.match() > progress.match) {
                progress.match = ack.match();
                progress.isProbing &= progress.match < progress.rewindIndex;
                progress.matchRound = leading.round.number();
            }
            progress.received(now - ack.round().sentAtMillis() < times.heartbeat() / 2);
            commitByQuorum(leading);
            askSuccessor(leading);
        } else if (ack.round().number() >= progress.rewindRound) {
            long next = Math.max(ack.match(), progress.match) + 1;
            if (progress.rewindIndex == next) {
                progress.throttledUntil = now + times.heartbeat(); // its disk may be full
            }
            progress.rewindIndex = next;
            progress.isProbing = log.oldSegmentOf(next) >= 0;
            progress.rewindTo(next);
            leading.beginRound(now);
            progress.rewindRound = leading.round.number();
            send(leading, progress); // resend immediately, not at the next heartbeat (Y5)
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
            commit(Math.min(index, leading.ownMatch));
        }
    }

    private void commit(long index) {
        if (index > commitIndex) {
            commitIndex = index;
            log.confirm(index);
        }
    }

    /** Runs a leader's periodic checks of its quorum, leadership transfer and membership. */
    private void checkFollowers(LeaderState leading) {
        leading.checkedAtMillis = now;
        copiesAt = Long.MAX_VALUE;
        Configuration configuration = log.configuration();
        // A new partition has no clients yet, and a sole follower could not take over.
        boolean isIrreplaceable = isGrowingToServe() && configuration.voters().size() == 2;
        if (!isIrreplaceable
                && !leading.hearsMajority(now - times.election(), configuration, self)) {
            follow(null, times.election());
            return;
        }
        handOverIfDue(leading, configuration);
        if (role == leading) {
            changeMembers(leading, configuration);
        }
    }

    // ---- Leadership transfer

    private void handOverIfDue(LeaderState leading, Configuration configuration) {
        handOverIfFull(leading);
        Member preferred = configuration.voters().getFirst();
        if (leading.successor == null
                && !preferred.equals(self)
                && hasRoom(preferred)
                && !isMajorityFull()
                && now >= leading.nextHandOver
                && isReady(leading, preferred, READY_TO_LEAD)) {
            postponeHandOver(leading);
            holdBackFor(leading, preferred);
        }
        if (leading.successor != null && now >= leading.heldUntil) {
            leading.successor = null; // the transfer timed out, so resume appends
            return;
        }
        askSuccessor(leading);
    }

    /** Transfers leadership if the local disk is full, and keeps leading between attempts (S3). */
    private void handOverIfFull(LeaderState leading) {
        if (hasRoom(self)
                || isMajorityFull() // a full quorum may be unable to store promises
                || leading.successor != null
                || now < nextLeave) {
            return;
        }
        Member candidateLeader = bestSuccessor(leading);
        if (candidateLeader != null
                && hasRoom(candidateLeader)
                && isReady(leading, candidateLeader, NEARLY_COMPLETE)) {
            nextLeave = now + LEAVE_WAIT_MILLIS;
            handOverTo(leading, candidateLeader);
        }
    }

    private boolean hasRoom(Member member) {
        return !fullNodes.contains(member.node());
    }

    /** Returns the best responsive voter, or null: prefers free space, then the longest log. */
    private @Nullable Member bestSuccessor(LeaderState leading) {
        List<Member> voters = log.configuration().voters();
        return leading.members().stream()
                .filter(progress -> isHeard(progress) && voters.contains(progress.member))
                .max(
                        Comparator.<LeaderState.MemberProgress, Boolean>comparing(
                                        progress -> hasRoom(progress.member))
                                .thenComparingLong(progress -> progress.match))
                .map(progress -> progress.member)
                .orElse(null);
    }

    private void handOverTo(LeaderState leading, @Nullable Member successor) {
        if (successor != null) {
            holdBackFor(leading, successor);
        }
        askSuccessor(leading);
    }

    /** Doubles the delay before the next transfer, so that leadership does not oscillate. */
    private void postponeHandOver(LeaderState leading) {
        handOverWait = Math.min(2 * handOverWait, MAX_HAND_OVER_WAITS * times.handOverWait());
        leading.nextHandOver = now + handOverWait;
    }

    /** Asks the successor to campaign once it has the whole log (rule H3). */
    private void askSuccessor(LeaderState leading) {
        LeaderState.MemberProgress progress =
                leading.successor == null ? null : leading.of(leading.successor);
        if (progress != null && progress.match == log.end().index()) {
            actions.send(progress.member, new Message.Campaign(promised));
        }
    }

    /** Holds back new appends so that the successor can catch up (rule H2). */
    private void holdBackFor(LeaderState leading, Member successor) {
        assert !successor.equals(self) : "H2: a leader must not hand over to itself";
        leading.successor = successor;
        leading.heldUntil = now + times.roundTrip();
    }

    /** Returns true if the member is responsive and lags by fewer than {@code maxLag} entries. */
    private boolean isReady(LeaderState leading, Member member, long maxLag) {
        LeaderState.MemberProgress progress = leading.of(member);
        return progress != null
                && !progress.hasLostData
                && isHeard(progress)
                && progress.match + maxLag > log.end().index();
    }

    // ---- Membership changes

    /** Makes one configuration change towards the target voters (rules M2, M4, M5). */
    private void changeMembers(LeaderState leading, Configuration configuration) {
        boolean isReached =
                configuration.voters().equals(target)
                        && configuration.serveFrom() <= target.size()
                        && !leading.hasAnyLostData();
        if (isReached
                || target.isEmpty()
                || commitIndex < leading.startIndex
                || commitIndex < log.configurationIndex()) {
            return;
        }
        setMembers(leading); // a copy permit may be available by now
        List<Member> voters = nextVoters(leading, configuration.voters());
        Configuration next = configuration.next(voters, target.size());
        if (next.equals(configuration)) {
            return;
        }
        if (!voters.contains(self)) {
            leave(leading);
            return;
        }
        assert differences(voters, configuration.voters()) <= 1
                : "M2c: " + configuration + " -> " + next;
        if (!log.writeConfiguration(promised, next)) {
            return;
        }
        setMembers(leading);
        countOwnCopy(leading);
    }

    private static long differences(List<Member> some, List<Member> others) {
        return some.size() + others.size() - 2 * some.stream().filter(others::contains).count();
    }

    /** Transfers leadership before the leader's removal (M2d); rate-limited, as appends stall. */
    private void leave(LeaderState leading) {
        if (leading.successor != null || now < nextLeave) {
            return;
        }
        nextLeave = now + LEAVE_WAIT_MILLIS;
        Member candidateLeader = target.getFirst();
        if (hasRoom(candidateLeader) && isReady(leading, candidateLeader, READY_TO_LEAD)) {
            handOverTo(leading, candidateLeader);
        } else {
            handOver(now);
        }
    }

    /** Returns the next voter list, which differs by one member or only in order (rule M2c). */
    private List<Member> nextVoters(LeaderState leading, List<Member> voters) {
        List<Member> next = new ArrayList<>(voters);
        for (Member voter : voters) {
            if (isObsolete(leading, voter)) {
                next.remove(voter);
                return next;
            }
        }
        boolean isComplete = true;
        for (Member wanted : target) {
            if (!voters.contains(wanted)) {
                if (isReady(leading, wanted, NEARLY_COMPLETE)
                        && log.oldSegmentOf(Objects.requireNonNull(leading.of(wanted)).match + 1)
                                < 0) {
                    next.add(wanted);
                    return next; // add one member at a time
                }
                isComplete = false;
            }
        }
        if (!isComplete) {
            return next;
        }
        for (Member voter : voters) {
            if (!target.contains(voter) && !voter.equals(self)) {
                next.remove(voter);
                return next;
            }
        }
        return target; // may exclude this replica, which leaves last
    }

    /** Returns true if the voter has lost data or its node has a new incarnation (rule M5). */
    private boolean isObsolete(LeaderState leading, Member voter) {
        LeaderState.MemberProgress progress = leading.of(voter);
        return (progress != null && isToBeReplaced(leading, progress))
                || target.stream()
                        .anyMatch(wanted ->
                                wanted.node() == voter.node()
                                        && wanted.incarnation() != voter.incarnation());
    }

    /**
     * Returns true if a member has lost data and the other voters can form a quorum without it
     * (rule A8). Otherwise its vote is still needed, and the next leader accepts the member as it
     * is.
     */
    private boolean isToBeReplaced(LeaderState leading, LeaderState.MemberProgress progress) {
        if (!progress.hasLostData) {
            return false;
        }
        List<Member> others = new ArrayList<>(log.configuration().voters());
        others.remove(progress.member);
        long ready =
                others.stream()
                        .filter(voter ->
                                voter.equals(self) || isReady(leading, voter, NEARLY_COMPLETE))
                        .count();
        return ready > others.size() / 2;
    }

    /** Returns true if the removal of a member that lost data has been committed. */
    private boolean isReplaced(LeaderState.MemberProgress progress) {
        return progress.hasLostData
                && !log.configuration().voters().contains(progress.member)
                && commitIndex >= log.configurationIndex();
    }

    // ---- Shared by all roles

    /** Becomes a follower, stepping down if necessary, and resets the election deadline. */
    private void follow(@Nullable Member newLeader, long timeoutMillis) {
        boolean hasLed = role instanceof LeaderState;
        if (!(role instanceof ReplicaRole.Follower) && !(newLeader != null && isAskedToLead())) {
            role = new ReplicaRole.Follower();
        }
        leader = newLeader;
        deadline = now + timeoutMillis;
        if (hasLed) {
            copyPermit.end();
            actions.onStoppedLeading();
        }
    }

    private void promise(long term) {
        assert term > promised
                : "T3: the promised term must increase, not go from " + promised + " to " + term;
        promised = term;
        actions.writePromise(term);
        writes++;
    }

    /** Runs an action as soon as all writes so far are durable (rule D1). */
    private void whenDurable(Runnable action) {
        if (isDiskFailed) {
            return;
        }
        if (durableWrites >= writes && waiting.isEmpty()) {
            action.run();
        } else {
            waiting.addLast(new AfterSyncAction(writes, action));
        }
    }

    private long electionTimeout() {
        return times.election()
                + position() * ELECTION_STEP_MILLIS
                + random.nextInt(ELECTION_JITTER_MILLIS);
    }

    /** Returns this replica's position in the voter list; a non-voter comes last. */
    private int position() {
        int index = log.configuration().voters().indexOf(self);
        return index < 0 ? log.configuration().voters().size() : index;
    }

    private void sendToOtherVoters(Message message) {
        for (Member voter : log.configuration().voters()) {
            if (!voter.equals(self)) {
                actions.send(voter, message);
            }
        }
    }

    /**
     * @deprecated Use {@link #setFullNodes}.
     */
    @Deprecated
    public void onDiskFull(long nowMillis) {
        if (role instanceof LeaderState leading && nowMillis >= leading.nextHandOver) {
            now = nowMillis;
            postponeHandOver(leading);
            handOver(nowMillis);
        }
    }
}
