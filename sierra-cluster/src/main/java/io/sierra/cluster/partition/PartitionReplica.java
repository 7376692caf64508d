package io.sierra.cluster.partition;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.Deque;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/**
 * One replica of a partition: the protocol of {@code docs/internals/replication.md}, whose rules
 * the comments name, as a state machine. Inputs are messages, time and completed syncs; outputs go
 * to its {@link ReplicaLog} and its {@link ReplicaActions}. It has no thread, clock, disk or source
 * of random numbers of its own, so that a simulator runs the same class as a server.
 *
 * <p>The owner calls {@link #flush} after some inputs. A leader sends its messages then, once for
 * all of them.
 */
public final class PartitionReplica {
    /** A replica that lags by more entries than this delays its candidacy. */
    private static final long FETCH_LIMIT = 10_000;

    private static final int MAX_YIELDS = 3;

    /** Messages with entries to one member in a row: others wait while the disk is read. */
    private static final int MESSAGES_AT_ONCE = 3;

    /** A member that lacks fewer entries may become a voter, or the leader. */
    private static final long NEARLY_COMPLETE = 1_000;

    private static final long READY_TO_LEAD = 20;

    /** Pause between two attempts to hand over of a leader that is to leave or has no room. */
    private static final long LEAVE_WAIT_MILLIS = 1_000;

    private static final long MAX_HAND_OVER_WAITS = 64;

    /** Delay of the search for a leader, for each voter that is earlier in the list. */
    private static final long PROBE_STEP_MILLIS = 50;

    private static final long ELECTION_STEP_MILLIS = 100;
    private static final int ELECTION_JITTER_MILLIS = 150;
    private static final int RETRY_JITTER_MILLIS = 300;
    private static final long NEVER = Long.MIN_VALUE / 2;

    private final Member self;
    private final ReplicaLog log;
    private final ReplicaActions actions;
    private final Times times;
    private final RandomGenerator random;
    private final CopyLimits copyLimits;
    private final CopyTurn copyTurn;
    private final Deque<Waiting> waiting = new ArrayDeque<>();

    /** Desired voters, in the order of preference; empty if not known. */
    private List<Member> target = List.of();

    /** Nodes that have no room for appends, as far as is known. */
    private Set<Integer> fullNodes = Set.of();

    private Role role = new Role.Follower();
    private @Nullable Member leader;
    private long now;
    private long heard = NEVER;
    private long deadline;
    private long promised;

    /** Highest term that any message has named. */
    private long highest;

    private long watermark;

    /** Highest watermark that a leader has sent; this log may lack entries up to it. */
    private long leadersWatermark;

    private long handOverWait;

    /** Earliest time at which a joining member may be sent more of the log. */
    private long copiesAt = Long.MAX_VALUE;

    /** Earliest time at which a leader that is to leave tries to hand over again. */
    private long nextLeave = NEVER;

    /** Request of a candidate for entries that the log still searches. */
    private @Nullable WaitingFetch waitingFetch;

    private record WaitingFetch(Member from, Message.Fetch fetch) {}

    private int yields;
    private boolean isDiskFailed;

    /** Whether all members know that a leader may be silent for longer while nothing happens. */
    private boolean mayRest;

    /** Time for which an idle leader may be silent, in addition to the usual patience. */
    private long leadersRest;

    /** Index of a confirmed list of voters without this replica, which its log may lack. */
    private long leftOutAt;

    /** The last round of APPENDs that got a good answer, and the leader's term. */
    private Message.@Nullable Round lastAnswered;

    private long lastAnsweredTerm;

    /** Difference between the leader's log and what is confirmed here; null if there is none. */
    private @Nullable Divergence divergence;

    /** Members that are known to lack entries which are confirmed here (A9). */
    private final Set<Member> strangers = new HashSet<>();

    /** Number of requested writes, and how many of them are durable. */
    private long writes;

    private long durableWrites;

    /** An action that runs once everything up to this write is durable. */
    private record Waiting(long write, Runnable action) {}

    /**
     * Creates a replica after a start of its node.
     *
     * @param promised last promised term on disk; 0 if there is none
     * @param watermark of the log, as known from the disk: may be too low, never too high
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
            long watermark,
            long nowMillis) {
        this.self = self;
        this.log = log;
        this.actions = actions;
        this.times = times;
        this.random = random;
        this.copyLimits = copyLimits;
        this.copyTurn = new CopyTurn(copyLimits);
        this.promised = Math.max(promised, log.end().term()); // T2a
        assert watermark <= log.end().index() : "confirmed beyond the log: " + watermark;
        this.watermark = watermark;
        this.now = nowMillis;
        this.handOverWait = times.handOverWait();
        this.deadline = nowMillis + patience();
    }

    // ---- Queries of the owner

    /** Current leader, as far as known. */
    public @Nullable Member leader() {
        return leader;
    }

    /** The leader while it is heard; null while this replica looks for another one. */
    public @Nullable Member heardLeader() {
        return role instanceof Role.Probing ? null : leader;
    }

    public boolean isLeading() {
        return role instanceof Leadership;
    }

    /** Index up to which no other member waits for entries of this one. */
    public long sharedIndex() {
        return role instanceof Leadership leading ? leading.sharedIndex() : Long.MAX_VALUE;
    }

    /** Term that it has promised; its own if it leads. */
    public long term() {
        return promised;
    }

    /** Index up to which the log is known to be confirmed. */
    public long watermark() {
        return watermark;
    }

    /** Confirmed entries that this log lacks, as far as leaders have said. */
    public long lag() {
        return Math.max(0, leadersWatermark - log.end().index());
    }

    /** Whether it judges appends: its leadership is confirmed, and no successor is due (C1). */
    public boolean isServing() {
        return role instanceof Leadership leading
                && watermark >= leading.startIndex
                && leading.successor == null
                && log.configuration().serveFrom() <= log.configuration().voters().size()
                && (log.configuration().serveFrom() == 0 || watermark >= log.configurationIndex());
    }

    /**
     * Whether it leads and pauses appends for a moment only: its leadership is about to be
     * confirmed, or to end (H2).
     */
    public boolean isChangingHands() {
        return role instanceof Leadership leading
                && (watermark < leading.startIndex || leading.successor != null);
    }

    /**
     * Index from which on this log has confirmed entries that the leader lacks (A9); 0 if there are
     * none. May grow a little while the logs are compared.
     */
    public long divergedFrom() {
        return divergence == null ? 0 : divergence.start();
    }

    /** Number of the last requested write, to be passed to {@link #onSynced}. */
    public long writes() {
        return writes;
    }

    /**
     * Number of a round that is sent after this call. Once it {@link #isEchoed}, this replica is
     * known to have led during the call: its state was the latest then (C5).
     */
    public long nextRound() {
        if (!(role instanceof Leadership leading)) {
            throw new IllegalStateException("only a leader has rounds");
        }
        leading.isRoundWanted = true;
        return leading.round.number() + 1;
    }

    /** Whether a majority has answered this round. */
    public boolean isEchoed(long round) {
        return role instanceof Leadership leading
                && leading.isEchoed(round, log.configuration(), self);
    }

    // ---- Inputs

    /** Time at which {@link #onTick} is due next, if no other input comes before. */
    public long dueAt() {
        if (!(role instanceof Leadership leading)) {
            return deadline;
        }
        return leading.successor != null
                ? now
                : Math.min(copiesAt, nextBeat(leading.watchedAtMillis, leading));
    }

    /**
     * First time after this one for heartbeats and a check of the followers. All partitions of a
     * node share these moments, so that their messages go together.
     */
    private long nextBeat(long lastMillis, Leadership leading) {
        boolean rests = mayRest && !lacksSomething(leading) && !isOwedAnswers(leading);
        long interval = rests ? times.idleHeartbeat() : times.heartbeat();
        return (Math.floorDiv(lastMillis, interval) + 1) * interval;
    }

    /** Whether fewer than a majority have answered: one lost message must not depose it (S2). */
    private boolean isOwedAnswers(Leadership leading) {
        return !leading.hearsMajority(Long.MAX_VALUE, log.configuration(), self);
    }

    /** Whether an entry is unconfirmed, or a member lacks an entry or the latest watermark. */
    private boolean lacksSomething(Leadership leading) {
        long last = log.end().index();
        if (watermark < last) {
            return true;
        }
        for (Leadership.Progress progress : leading.members()) {
            if (!progress.knows(last, watermark)) {
                return true;
            }
        }
        return false;
    }

    /** Whether it waits for answers, or has something to send at the next {@link #flush}. */
    public boolean hasNews() {
        return switch (role) {
            case Role.Follower _ -> false;
            case Role.Probing _, Role.Candidate _ -> true;
            case Leadership leading -> leading.isRoundWanted || lacksSomething(leading);
        };
    }

    /** Acts on the passing of time. */
    public void onTick(long nowMillis) {
        now = nowMillis;
        if (role instanceof Leadership leading) {
            watchFollowers(leading);
        } else if (now >= deadline) {
            lookForLeader(/* handOver= */ false);
        }
    }

    /** Takes note that everything up to this write is durable. */
    public void onSynced(long nowMillis, long write) {
        now = nowMillis;
        assert write <= writes : "D1: synced what was not written: " + write;
        durableWrites = Math.max(durableWrites, write);
        while (!waiting.isEmpty() && waiting.getFirst().write() <= durableWrites) {
            waiting.removeFirst().action().run();
        }
    }

    /** Handles a failed write or sync: nothing can be said of this disk any more (D5, S3). */
    public void onDiskFailed(long nowMillis) {
        now = nowMillis;
        isDiskFailed = true;
        waiting.clear();
        if (role instanceof Leadership) {
            follow(null, times.election());
        }
    }

    /** Takes a hint of the transport that a node has gone, which speeds up an election. */
    public void onNodeGone(long nowMillis, int node) {
        now = nowMillis;
        if (leader != null && leader.node() == node && !(role instanceof Leadership)) {
            heard = NEVER;
            deadline = now + position() * PROBE_STEP_MILLIS;
        }
    }

    /** Counts entries of its term that the owner has appended; it may have lost the lead since. */
    public void onAppended(long nowMillis) {
        now = nowMillis;
        if (role instanceof Leadership leading) {
            countOwnCopy(leading);
        } else {
            writes++; // D1
        }
    }

    /**
     * Takes a leader's word that the confirmed list of voters at this index is without this
     * replica. A removed replica is not sent that entry, and would look for a leader for ever (M4).
     */
    public void onLeftOut(long configurationIndex) {
        leftOutAt = Math.max(leftOutAt, configurationIndex);
    }

    /**
     * Allows an idle leader to be silent for longer, or forbids it (A2). Members of earlier
     * versions would look for another one.
     */
    public void setResting(boolean allowed) {
        mayRest = allowed;
    }

    /** Sets the desired voters, in the order of preference. */
    public void setTarget(List<Member> members) {
        target = List.copyOf(members);
        if (role instanceof Leadership leading) {
            setMembers(leading);
        }
    }

    /** Hands the leadership over, as this node is about to stop (S3). */
    public void handOver(long nowMillis) {
        now = nowMillis;
        if (role instanceof Leadership leading && leading.successor == null) {
            handOverTo(leading, heirOf(leading));
        }
    }

    /**
     * Sets the nodes that have no room for appends. A hint, like {@link #onNodeGone}: others should
     * lead (S3).
     */
    public void setFullNodes(long nowMillis, Set<Integer> nodes) {
        now = nowMillis;
        fullNodes = Set.copyOf(nodes);
        if (role instanceof Leadership leading) {
            handOverIfFull(leading);
        }
    }

    /** Whether this replica leads and hears another voter that has room for appends. */
    public boolean hearsVoterWithRoom() {
        Member heir = role instanceof Leadership leading ? heirOf(leading) : null;
        return heir != null && hasRoom(heir);
    }

    /** Whether too few voters have room for anything new to be confirmed (S4). */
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

    // ---- Looking for a leader

    /** E1: asks first, so that a node which hears less than others raises no terms. */
    private void lookForLeader(boolean handOver) {
        Configuration configuration = log.configuration();
        if (isDiskFailed
                || !mayHaveMajority(configuration)
                || !configuration.voters().contains(self)
                || log.configurationIndex() < leftOutAt
                || !log.hasRoomToLead()) {
            deadline = now + times.election();
            return;
        }
        if (configuration.voters().size() == 1) {
            campaign();
            return;
        }
        role = new Role.Probing(handOver ? now + times.roundTrip() : NEVER);
        deadline =
                now
                        + times.roundTrip()
                        + position() * PROBE_STEP_MILLIS
                        + random.nextInt(RETRY_JITTER_MILLIS);
        sendToOtherVoters(new Message.Probe(promised, handOver));
    }

    /** A9: whether enough voters may elect it. A hopeless candidacy would only use up terms. */
    private boolean mayHaveMajority(Configuration configuration) {
        return strangers.isEmpty()
                || configuration.voters().stream()
                                .filter(voter -> !strangers.contains(voter))
                                .count()
                        >= configuration.majority();
    }

    /** E2: says whether a leader is there. Changes nothing. */
    private void onProbe(Member from, Message.Probe probe) {
        boolean isAskedFor = probe.handOver() && probe.term() == promised;
        boolean hearsLeader =
                role instanceof Leadership
                        || (leader != null && now - heard < leadersRest + times.election() / 2);
        actions.send(
                from,
                new Message.ProbeOk(
                        probe.term(),
                        promised,
                        log.end(),
                        strangers.contains(from) || (hearsLeader && !isAskedFor)));
    }

    /** E3: begins a candidacy if a majority hears no leader. */
    private void onProbeOk(Member from, Message.ProbeOk answer) {
        highest = Math.max(highest, answer.promised());
        Configuration configuration = log.configuration();
        if (!(role instanceof Role.Probing probing)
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
        boolean isFarBehind =
                best.compareTo(log.end()) > 0 && best.index() - log.end().index() > FETCH_LIMIT;
        boolean isFull = !hasRoom(self) && probing.ends.keySet().stream().anyMatch(this::hasRoom);
        if ((isFarBehind || isFull) && yields < MAX_YIELDS) {
            yields++;
            follow(null, times.roundTrip());
        } else {
            campaign();
        }
    }

    /** E4: takes a new term and asks for promises, when its own is durable. */
    private void campaign() {
        promise(Terms.next(Math.max(promised, highest), self.node(), random)); // T2, T3
        Role.Candidate candidate = new Role.Candidate();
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

    private void countOwnLog(Role.Candidate candidate) {
        candidate.isOwnLogDurable = false;
        candidate.ownWrite = writes;
        whenDurable(() -> {
            if (role == candidate && durableWrites >= candidate.ownWrite) {
                candidate.isOwnLogDurable = true;
                countPromises(candidate);
            }
        });
    }

    /** E5: promises to take part in no earlier term. */
    private void onPrepare(Member from, Message.Prepare prepare) {
        if (strangers.contains(from)) {
            return; // a refusal would end a candidacy that others may want
        }
        if (prepare.term() < promised) {
            actions.send(from, new Message.Promise(prepare.term(), promised, log.end()));
            return;
        }
        if (prepare.term() > promised) {
            follow(null, 2 * times.roundTrip());
            promise(prepare.term());
        }
        Message answer = new Message.Promise(prepare.term(), promised, log.end());
        whenDurable(() -> actions.send(from, answer));
    }

    /** E6. */
    private void onPromise(Member from, Message.Promise promise) {
        highest = Math.max(highest, promise.promised());
        if (!(role instanceof Role.Candidate candidate)
                || promise.term() != promised
                || strangers.contains(from)) {
            return;
        }
        if (promise.promised() != promise.term()) { // refused: T4
            follow(null, times.roundTrip() + random.nextInt(RETRY_JITTER_MILLIS));
            return;
        }
        candidate.ends.putIfAbsent(from, promise.end());
        countPromises(candidate);
    }

    /** E6: leads if no log of a majority is more complete, or fetches what it lacks. */
    private void countPromises(Role.Candidate candidate) {
        Configuration configuration = log.configuration(); // as it is now: fetching may change it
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

    private void fetchFromTheMostComplete(Role.Candidate candidate) {
        Map.Entry<Member, LogPoint> mostComplete =
                candidate.ends.entrySet().stream()
                        .max(
                                Map.Entry.<Member, LogPoint>comparingByValue()
                                        .thenComparing(entry -> entry.getKey().node()))
                        .orElseThrow();
        Member best = mostComplete.getKey();
        if (mostComplete.getValue().index() < watermark) {
            refuseToFollow(best);
        } else if (!best.equals(candidate.donor)) {
            candidate.donor = best;
            actions.send(best, new Message.Fetch(promised, watermark));
        }
    }

    /** E7: its log cannot change as long as the promise stands. */
    private void onFetch(Member from, Message.Fetch fetch) {
        if (fetch.term() != promised || !(role instanceof Role.Follower)) {
            return;
        }
        if (!isAtHandBehind(fetch.from())) {
            waitingFetch = new WaitingFetch(from, fetch); // A10: as if it came later
            return;
        }
        List<ReplicaLog.Entry> entries = log.entriesFrom(fetch.from() + 1);
        LogPoint previous = new LogPoint(log.termAt(fetch.from()), fetch.from());
        boolean isLast = lastIndexOf(fetch.from(), entries) >= log.end().index();
        actions.send(from, new Message.Fetched(fetch.term(), previous, entries, isLast));
    }

    /** E7: entries keep their terms. */
    private void onFetched(Member from, Message.Fetched fetched) {
        if (!(role instanceof Role.Candidate candidate)
                || fetched.term() != promised
                || !from.equals(candidate.donor)
                || !contains(fetched.previous())) {
            return;
        }
        if (differenceIn(fetched.previous(), fetched.entries()) > 0) {
            refuseToFollow(from);
            return;
        }
        long stored = store(fetched.previous().index(), fetched.entries());
        if (stored < lastIndexOf(fetched.previous().index(), fetched.entries())) {
            follow(null, times.election()); // there is no room to lead
            return;
        }
        if (!fetched.last() && !fetched.entries().isEmpty()) {
            actions.send(from, new Message.Fetch(promised, stored));
        }
        countOwnLog(candidate);
    }

    // ---- Following

    /** A1 to A6. */
    private void onAppend(Member from, Message.Append append) {
        if (append.term() < promised) {
            refuse(from, append, /* hint= */ 0);
            return;
        }
        if (append.term() > promised) {
            promise(append.term()); // A2
        }
        boolean isNews = !append.entries().isEmpty() || append.watermark() < log.end().index();
        leadersRest = isNews ? 0 : times.idleHeartbeat();
        follow(from, leadersRest + patience());
        heard = now;
        yields = 0;
        if (append.watermark() == Message.Append.FORGOTTEN) {
            actions.onForgotten();
            return;
        }
        if (isDivergent(append)) {
            seekDivergence(from, append);
            return;
        }
        leadersWatermark = Math.max(leadersWatermark, append.watermark());
        LogPoint previous = append.previous();
        if (!contains(previous)) { // A3
            long last = log.end().index();
            refuse(from, append, previous.index() > last ? last : watermark);
            return;
        }
        strangers.clear(); // followers of one leader have the same log
        long match = store(previous.index(), append.entries()); // A5: not the log's own end
        long confirmed = Math.min(append.watermark(), match);
        if (divergence != null) {
            return;
        }
        long term = promised;
        boolean isAnswered = append.entries().isEmpty() && isLastAnswered(term, append.round());
        lastAnswered = append.round();
        lastAnsweredTerm = term;
        whenDurable(() -> {
            confirm(confirmed); // A6
            if (promised == term && !isAnswered) { // D2
                actions.send(
                        from,
                        new Message.Ack(
                                term, append.round(), term, true, match, log.end().index()));
            }
        });
    }

    /** Whether this round was answered: a new watermark alone needs no second answer. */
    private boolean isLastAnswered(long term, Message.Round round) {
        return lastAnsweredTerm == term && round.equals(lastAnswered);
    }

    private void refuse(Member from, Message.Append append, long hint) {
        Message answer =
                new Message.Ack(
                        append.term(), append.round(), promised, false, hint, log.end().index());
        whenDurable(() -> actions.send(from, answer));
    }

    /**
     * Whether this entry is in the log. Up to the watermark every leader that can still be accepted
     * has the same entries (A3).
     */
    private boolean contains(LogPoint point) {
        return point.index() <= watermark
                || (point.index() <= log.end().index()
                        && log.termAt(point.index()) == point.term());
    }

    /**
     * A9: whether a leader has another entry where this log has a confirmed one. A majority has
     * forgotten it then: its disks were set back to old copies.
     */
    private boolean isDivergent(Message.Append append) {
        if (divergence != null && divergence.isOf(append.term())) {
            return true;
        }
        divergence = null; // the log of this leader may be another one
        long different = differenceIn(append.previous(), append.entries());
        if (different > 0) {
            divergence = new Divergence(append.term(), different);
        }
        return different > 0;
    }

    /** Index at which a message differs from the settled part of this log; 0 if there is none. */
    private long differenceIn(LogPoint previous, List<ReplicaLog.Entry> entries) {
        long settled = settledIndex();
        long index = previous.index();
        if (differs(index, previous.term(), settled)) {
            return index;
        }
        for (int i = 0; i < entries.size() && index < settled; i++) {
            ReplicaLog.Entry entry = entries.get(i);
            // X5: logs may part within a run, and no chain shows that once it is cut.
            index = Math.min(index + entry.span(), settled);
            if (differs(index, entry.term(), settled)) {
                return index;
            }
        }
        return 0;
    }

    /**
     * Index up to which entries are never replaced. X5: a run proves that it was confirmed, also
     * before the watermark says so.
     */
    private long settledIndex() {
        return Math.max(watermark, log.lastGoneIndex());
    }

    /**
     * Whether it is certain that a confirmed entry has another term than this one. The disk is not
     * read for that: a new leader's first entry has a higher term than any before it.
     */
    private boolean differs(long index, long term, long settled) {
        if (index > settled || term < 0) {
            return false;
        }
        long known = log.knownTermAt(index);
        return known < 0 ? term > log.termAt(settled) : term != known;
    }

    /**
     * A9: rejects a donor whose log ends later, but lacks entries that are confirmed here. Others
     * may still elect it.
     */
    private void refuseToFollow(Member donor) {
        strangers.add(donor);
        follow(null, times.election());
    }

    /** Answers the leader only until the first entry that differs is found. */
    private void seekDivergence(Member from, Message.Append append) {
        strangers.add(from);
        if (divergence != null && !divergence.isFound()) {
            divergence.compare(append, log);
            if (!divergence.isFound()) {
                refuse(from, append, divergence.next());
            }
        }
    }

    /**
     * A4: replaces entries only from the first one on that differs.
     *
     * @return index up to which they are in the log: of the last one unless there is no room
     */
    private long store(long previousIndex, List<ReplicaLog.Entry> entries) {
        long last = log.end().index();
        long there = previousIndex;
        for (int i = 0; i < entries.size(); i++) {
            ReplicaLog.Entry entry = entries.get(i);
            long before = there;
            long lastOfEntry = before + entry.span();
            there = Math.clamp(watermark, before, lastOfEntry);
            while (there < Math.min(lastOfEntry, last) && log.termAt(there + 1) == entry.term()) {
                there++;
            }
            if (there < lastOfEntry) {
                return writeBehind(there, cut(entries.subList(i, entries.size()), there - before));
            }
        }
        return there;
    }

    /** X5: leaves out the first indexes of a run, which this log has. */
    private static List<ReplicaLog.Entry> cut(List<ReplicaLog.Entry> entries, long indexes) {
        if (indexes == 0) {
            return entries;
        }
        List<ReplicaLog.Entry> rest = new ArrayList<>(entries);
        rest.set(0, entries.getFirst().withoutFirst(indexes));
        return rest;
    }

    /** Writes entries behind an index, and returns the last index that there was room for. */
    private long writeBehind(long previousIndex, List<ReplicaLog.Entry> entries) {
        assert !(role instanceof Leadership) : "A4: a leader only appends to its log";
        assert entries.getFirst().term() <= promised
                : "A2: an entry of a term that is not promised";
        assert previousIndex >= log.lastGoneIndex() : "X5: a run would be replaced";
        int written = log.write(previousIndex + 1, entries);
        if (written < 0) {
            divergence = new Divergence(promised, /* index= */ 1);
            return previousIndex;
        }
        writes++;
        return lastIndexOf(previousIndex, entries.subList(0, written));
    }

    /** X5: index at which entries end; a run takes several. */
    private static long lastIndexOf(long previousIndex, List<ReplicaLog.Entry> entries) {
        long index = previousIndex;
        for (ReplicaLog.Entry entry : entries) {
            index += entry.span();
        }
        return index;
    }

    /** H3: takes over at the leader's request, but only if a majority hears it. */
    private void onCampaign(Message.Campaign campaign) {
        boolean isFree = role instanceof Role.Follower || role instanceof Role.Probing;
        if (campaign.term() == promised && isFree && !isAskedToLead()) {
            lookForLeader(/* handOver= */ true);
        }
    }

    private boolean isAskedToLead() {
        return role instanceof Role.Probing probing && now < probing.askedUntil;
    }

    // ---- Leading

    /** E8. */
    private void lead() {
        assert role instanceof Role.Candidate candidate && candidate.isOwnLogDurable
                : "E6: " + role;
        assert log.configuration().voters().contains(self) : "E6: only a voter leads";
        assert log.end().term() < promised : "T2: the log has entries of term " + promised;
        if (!log.writeStart(promised)) {
            follow(null, times.election()); // S3: the disk is full
            return;
        }
        Leadership leading = new Leadership(log.end().index(), now);
        role = leading;
        leader = self;
        leading.nextHandOver = now + handOverWait;
        setMembers(leading);
        countOwnCopy(leading);
        leading.isRoundWanted = true;
    }

    private void setMembers(Leadership leading) {
        List<Member> members = new ArrayList<>(log.configuration().voters());
        List<Member> joining = target.stream().filter(member -> !members.contains(member)).toList();
        if (joining.isEmpty()) {
            copyTurn.end();
        } else if (copyTurn.take(now, isShort(), copiedBy(joining, leading))) {
            members.addAll(joining);
        }
        members.remove(self);
        leading.setMembers(members, leading.startIndex);
    }

    private boolean isShort() {
        return log.end().index() < NEARLY_COMPLETE;
    }

    private static long copiedBy(List<Member> joining, Leadership leading) {
        long copied = 0;
        for (Member member : joining) {
            Leadership.Progress progress = leading.of(member);
            copied += progress == null ? 0 : progress.match;
        }
        return copied;
    }

    /** D3: its own copy counts like any other, once it is durable. */
    private void countOwnCopy(Leadership leading) {
        writes++;
        long index = log.end().index();
        whenDurable(() -> {
            if (role == leading) {
                leading.ownMatch = index;
                confirmByMajority(leading);
            }
        });
    }

    /** Sends new entries, watermarks and heartbeats to the members. */
    public void flush(long nowMillis) {
        now = nowMillis;
        if (waitingFetch instanceof WaitingFetch(Member from, Message.Fetch fetch)) {
            waitingFetch = null;
            onFetch(from, fetch);
        }
        if (!(role instanceof Leadership leading)) {
            return;
        }
        boolean isBeat =
                leading.isRoundWanted || now >= nextBeat(leading.round.sentAtMillis(), leading);
        List<Leadership.Progress> members = leading.members();
        if (isBeat || members.stream().anyMatch(this::mayTakeEntries)) {
            leading.beginRound(now); // which wants answers; the watermark alone needs none
        }
        for (Leadership.Progress progress : members) {
            if (isBeat || progress.toldWatermark < watermark || mayTakeEntries(progress)) {
                send(leading, progress);
            }
        }
    }

    /** Whether entries may be sent: a silent member gets heartbeats, others what they can store. */
    private boolean mayTakeEntries(Leadership.Progress progress) {
        return progress.next <= log.end().index()
                && !progress.isWindowFull()
                && now >= progress.restsUntil
                && isHeard(progress)
                && isAtHandBehind(progress.next - 1);
    }

    /** Whether a message with the entries after this one can be made without a long search. */
    private boolean isAtHandBehind(long previous) {
        return log.isTermAtHand(previous) && log.isAtHand(previous + 1);
    }

    private boolean isHeard(Leadership.Progress progress) {
        return !progress.isSilentSince(now - 2 * times.heartbeat());
    }

    private void send(Leadership leading, Leadership.Progress progress) {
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

    private void sendOnce(Leadership leading, Leadership.Progress progress) {
        List<ReplicaLog.Entry> entries =
                mayTakeEntries(progress) ? log.entriesFrom(progress.next) : List.of();
        // A10: the beginning fits every log, and neither confirms nor acknowledges anything.
        long previous =
                !entries.isEmpty() || log.isTermAtHand(progress.next - 1) ? progress.next - 1 : 0;
        progress.ask(leading.round.number(), now);
        progress.sent(entries);
        if (!entries.isEmpty() && isJoining(leading, progress.member)) {
            long bytes = entries.stream().mapToLong(ReplicaLog.Entry::lengthBytes).sum();
            progress.restsUntil = copyLimits.sent(now, bytes);
            copiesAt =
                    progress.restsUntil > now ? Math.min(copiesAt, progress.restsUntil) : copiesAt;
        }
        progress.toldWatermark = watermark;
        actions.send(
                progress.member,
                new Message.Append(
                        promised,
                        leading.round,
                        new LogPoint(log.termAt(previous), previous),
                        entries,
                        isReplaced(progress) ? Message.Append.FORGOTTEN : watermark));
    }

    /** Whether a member is no voter. The number of members tells first whether any joins. */
    private boolean isJoining(Leadership leading, Member member) {
        List<Member> voters = log.configuration().voters();
        return leading.members().size() >= voters.size() && !voters.contains(member);
    }

    /** A7, A8. */
    private void onAck(Member from, Message.Ack ack) {
        highest = Math.max(highest, ack.promised());
        if (!(role instanceof Leadership leading) || ack.term() != promised) {
            return;
        }
        if (ack.promised() > promised) { // S1
            follow(null, times.roundTrip() + random.nextInt(RETRY_JITTER_MILLIS));
            return;
        }
        Leadership.Progress progress = leading.of(from);
        if (progress == null || progress.hasLostData) {
            return;
        }
        // An earlier message may have overtaken the entries: its answer does not count them.
        if (ack.round().number() > progress.matchRound && ack.last() < progress.match) {
            leading.onLostData(progress);
            return;
        }
        if (ack.round().number() > progress.echoed.number()) {
            progress.echoed = ack.round();
        }
        if (ack.ok()) {
            assert ack.match() <= log.end().index() : "A5: acknowledged beyond the log";
            if (ack.match() > progress.match) {
                progress.match = ack.match();
                progress.matchRound = leading.round.number();
            }
            progress.received(now - ack.round().sentAtMillis() < times.heartbeat() / 2);
            confirmByMajority(leading);
            askSuccessor(leading);
        } else if (ack.round().number() >= progress.steppedBackAt) {
            long next = Math.max(ack.match(), progress.match) + 1;
            if (progress.steppedBackTo == next) {
                progress.restsUntil = now + times.heartbeat(); // maybe it has no room
            }
            progress.steppedBackTo = next;
            progress.stepBackTo(next);
            leading.beginRound(now);
            progress.steppedBackAt = leading.round.number();
            send(leading, progress); // at once: Y5
        }
    }

    /**
     * K1: an entry of an earlier term is confirmed only by a later one of this term. Entries wait
     * until this disk has them, too: no reader sees more than that.
     */
    private void confirmByMajority(Leadership leading) {
        assert role == leading : "K1: only the leader counts copies";
        long index = leading.majorityIndex(log.configuration(), self);
        assert index <= log.end().index() : "K1: copies of what is not in the log";
        if (index >= leading.startIndex) {
            confirm(Math.min(index, leading.ownMatch));
        }
    }

    private void confirm(long index) {
        if (index > watermark) {
            watermark = index;
            log.confirm(index);
        }
    }

    /** S2, A7, H1, H2, M4: the regular checks of a leader. */
    private void watchFollowers(Leadership leading) {
        leading.watchedAtMillis = now;
        copiesAt = Long.MAX_VALUE;
        Configuration configuration = log.configuration();
        if (!leading.hearsMajority(now - times.election(), configuration, self)) {
            follow(null, times.election());
            return;
        }
        handOverIfDue(leading, configuration);
        if (role == leading) {
            changeMembers(leading, configuration);
        }
    }

    // ---- Handing over

    private void handOverIfDue(Leadership leading, Configuration configuration) {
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
            leading.successor = null; // as if nothing had happened
            return;
        }
        askSuccessor(leading);
    }

    /** S3: hands over if this disk is full. The leadership goes on between the attempts. */
    private void handOverIfFull(Leadership leading) {
        if (hasRoom(self)
                || isMajorityFull() // a full majority may lack room for a promise, too
                || leading.successor != null
                || now < nextLeave) {
            return;
        }
        Member heir = heirOf(leading);
        if (heir != null && hasRoom(heir) && isReady(leading, heir, NEARLY_COMPLETE)) {
            nextLeave = now + LEAVE_WAIT_MILLIS;
            handOverTo(leading, heir);
        }
    }

    private boolean hasRoom(Member member) {
        return !fullNodes.contains(member.node());
    }

    /**
     * Best successor among the voters that are heard: one with room, and then the one with most of
     * the log. Null if none is heard.
     */
    private @Nullable Member heirOf(Leadership leading) {
        List<Member> voters = log.configuration().voters();
        return leading.members().stream()
                .filter(progress -> isHeard(progress) && voters.contains(progress.member))
                .max(
                        Comparator.<Leadership.Progress, Boolean>comparing(
                                        progress -> hasRoom(progress.member))
                                .thenComparingLong(progress -> progress.match))
                .map(progress -> progress.member)
                .orElse(null);
    }

    private void handOverTo(Leadership leading, @Nullable Member successor) {
        if (successor != null) {
            holdBackFor(leading, successor);
        }
        askSuccessor(leading);
    }

    /** Doubles the wait for the next one, so that nodes do not hand over to and fro for ever. */
    private void postponeHandOver(Leadership leading) {
        handOverWait = Math.min(2 * handOverWait, MAX_HAND_OVER_WAITS * times.handOverWait());
        leading.nextHandOver = now + handOverWait;
    }

    /** H3: asks the successor to lead as soon as it has everything. */
    private void askSuccessor(Leadership leading) {
        Leadership.Progress progress =
                leading.successor == null ? null : leading.of(leading.successor);
        if (progress != null && progress.match == log.end().index()) {
            actions.send(progress.member, new Message.Campaign(promised));
        }
    }

    /** H2: holds new appends back, so that the successor can have everything. */
    private void holdBackFor(Leadership leading, Member successor) {
        assert !successor.equals(self) : "H2: it would hand over to itself";
        leading.successor = successor;
        leading.heldUntil = now + times.roundTrip();
    }

    /** Whether a member is heard and lacks fewer entries than this. */
    private boolean isReady(Leadership leading, Member member, long mayLack) {
        Leadership.Progress progress = leading.of(member);
        return progress != null
                && !progress.hasLostData
                && isHeard(progress)
                && progress.match + mayLack > log.end().index();
    }

    // ---- Members

    /** M2, M4, M5: takes one step towards the desired members. */
    private void changeMembers(Leadership leading, Configuration configuration) {
        boolean isReached =
                configuration.voters().equals(target)
                        && configuration.serveFrom() <= target.size()
                        && !leading.hasAnyLostData();
        if (isReached
                || target.isEmpty()
                || watermark < leading.startIndex
                || watermark < log.configurationIndex()) {
            return;
        }
        setMembers(leading); // it may be its turn to copy now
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

    /** M2d: lets a successor go on. Attempts are spaced out, because each holds appends back. */
    private void leave(Leadership leading) {
        if (leading.successor != null || now < nextLeave) {
            return;
        }
        nextLeave = now + LEAVE_WAIT_MILLIS;
        Member heir = target.getFirst();
        if (hasRoom(heir) && isReady(leading, heir, READY_TO_LEAD)) {
            handOverTo(leading, heir);
        } else {
            handOver(now);
        }
    }

    /** Next list of voters: differs by one member at most, or in the order alone (M2c). */
    private List<Member> nextVoters(Leadership leading, List<Member> voters) {
        List<Member> next = new ArrayList<>(voters);
        for (Member voter : voters) {
            if (isGone(leading, voter)) {
                next.remove(voter);
                return next;
            }
        }
        boolean isComplete = true;
        for (Member wanted : target) {
            if (!voters.contains(wanted)) {
                if (isReady(leading, wanted, NEARLY_COMPLETE)) {
                    next.add(wanted);
                    return next; // one after the other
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
        return target; // or without this replica, which leaves last
    }

    /** M5: whether its node has a new incarnation by now, or it has lost data. */
    private boolean isGone(Leadership leading, Member voter) {
        Leadership.Progress progress = leading.of(voter);
        return (progress != null && isToBeReplaced(leading, progress))
                || target.stream()
                        .anyMatch(wanted ->
                                wanted.node() == voter.node()
                                        && wanted.incarnation() != voter.incarnation());
    }

    /**
     * A8: whether a member has lost data, and the others can decide without it. Otherwise its votes
     * are still needed, and the next leadership takes it as it is.
     */
    private boolean isToBeReplaced(Leadership leading, Leadership.Progress progress) {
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

    /** Whether it is certain that a member which has lost data votes no more. */
    private boolean isReplaced(Leadership.Progress progress) {
        return progress.hasLostData
                && !log.configuration().voters().contains(progress.member)
                && watermark >= log.configurationIndex();
    }

    // ---- Helpers of all roles

    /** Stops leading, if it did, and waits for a leader. */
    private void follow(@Nullable Member newLeader, long patienceMillis) {
        boolean hasLed = role instanceof Leadership;
        if (!(role instanceof Role.Follower) && !(newLeader != null && isAskedToLead())) {
            role = new Role.Follower();
        }
        leader = newLeader;
        deadline = now + patienceMillis;
        if (hasLed) {
            copyTurn.end();
            actions.onStoppedLeading();
        }
    }

    private void promise(long term) {
        assert term > promised : "T3: a promise would fall from " + promised + " to " + term;
        promised = term;
        actions.writePromise(term);
        writes++;
    }

    /** D1: runs an action as soon as all writes so far are durable. */
    private void whenDurable(Runnable action) {
        if (isDiskFailed) {
            return;
        }
        if (durableWrites >= writes && waiting.isEmpty()) {
            action.run();
        } else {
            waiting.addLast(new Waiting(writes, action));
        }
    }

    private long patience() {
        return times.election()
                + position() * ELECTION_STEP_MILLIS
                + random.nextInt(ELECTION_JITTER_MILLIS);
    }

    /** Position among the voters; a replica that is none comes last. */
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
        if (role instanceof Leadership leading && nowMillis >= leading.nextHandOver) {
            now = nowMillis;
            postponeHandOver(leading);
            handOver(nowMillis);
        }
    }
}
