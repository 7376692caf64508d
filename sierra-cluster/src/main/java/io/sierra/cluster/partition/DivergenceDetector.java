package io.sierra.cluster.partition;

import java.util.HashSet;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Detects that another replica's log contradicts entries that this replica has committed. That
 * happens only if a majority has lost data, for example because its disks were restored from old
 * copies (rule A9).
 */
final class DivergenceDetector {
    /** Result of {@link #narrowSearch} once the first differing entry is known. */
    static final long FOUND = -1;

    private final ReplicaLog log;
    private final DurableReplicaState state;
    private final Set<Member> divergedMembers = new HashSet<>();

    /** Search for where the leader's log diverges from the committed local log; usually null. */
    private @Nullable LogDivergenceSearch search;

    DivergenceDetector(ReplicaLog log, DurableReplicaState state) {
        this.log = log;
        this.state = state;
    }

    /** See {@link PartitionReplica#firstDivergentIndex}. */
    long divergedFrom() {
        return search == null ? 0 : search.start();
    }

    boolean hasDiverged(Member member) {
        return divergedMembers.contains(member);
    }

    void onDiverged(Member member) {
        divergedMembers.add(member);
    }

    /** Forgets the diverged members, because followers of the same leader have matching logs. */
    void onLeaderMatched() {
        divergedMembers.clear();
    }

    /** Ends a conflict, because a quorum has preferred the local log. */
    void onElected() {
        search = null;
    }

    /** Handles entries that do not chain to the local log, although the terms match. */
    void onBrokenChain(List<ReplicaLog.Entry> entries) {
        boolean isOwnLoss = isOwnLoss(log.end().index(), entries);
        search =
                LogDivergenceSearch.foundAt(
                        state.promised(), isOwnLoss ? log.firstEstimatedLostIndex() : 1);
    }

    /**
     * Compares a diverged leader's entries; returns the index after which the leader should send
     * next, or {@link #FOUND}.
     */
    long narrowSearch(ReplicationMessage.Append append) {
        if (search == null || search.isFound()) {
            return FOUND;
        }
        search.compare(append, log);
        return search.isFound() ? FOUND : search.next();
    }

    /** Returns true if a quorum of voters has not diverged, so an election can succeed. */
    boolean mayHaveMajority(VoterConfiguration configuration) {
        return divergedMembers.isEmpty()
                || configuration.voters().stream()
                                .filter(voter -> !divergedMembers.contains(voter))
                                .count()
                        >= configuration.majority();
    }

    /**
     * Returns true if the leader's log contradicts a locally committed entry. That happens only if
     * a quorum lost the entry because its disks were restored from old copies.
     */
    boolean isDivergent(ReplicationMessage.Append append) {
        if (search != null && search.isOf(append.term())) {
            return true;
        }
        search = null; // a new leader may have a different log
        long different = differenceIn(append.previous(), append.entries());
        if (different == 0 && skipsEntriesOf(append)) {
            different = state.settledIndex();
        }
        if (different > 0) {
            // A search cannot end once the leader has an acknowledgment from within the run.
            search =
                    isOwnLoss(different, append.entries())
                            ? LogDivergenceSearch.foundAt(
                                    append.term(), log.firstEstimatedLostIndex())
                            : new LogDivergenceSearch(append.term(), different);
        }
        return different > 0;
    }

    /** Returns true if intact entries differ from the guessed end of the local log (rule L7). */
    private boolean isOwnLoss(long index, List<ReplicaLog.Entry> entries) {
        return log.firstEstimatedLostIndex() > 0
                && index >= log.firstEstimatedLostIndex()
                && entries.stream().noneMatch(ReplicaLog.Entry::isLost);
    }

    /** Returns an index at which the entries contradict the committed local log; 0 if none does. */
    long differenceIn(TermIndex previous, List<ReplicaLog.Entry> entries) {
        long settled = state.settledIndex();
        long index = previous.index();
        if (differs(index, previous.term(), settled)) {
            return index;
        }
        for (int i = 0; i < entries.size() && index < settled; i++) {
            ReplicaLog.Entry entry = entries.get(i);
            // Logs may diverge inside an expired range, where the hash chain cannot reveal it (X5).
            index = Math.min(index + entry.indexCount(), settled);
            if (!entry.isLost() && differs(index, entry.term(), settled)) {
                return index;
            }
        }
        return 0;
    }

    /**
     * Returns true if a local lost run covers indexes that the leader has yet to commit in its own
     * term. An acknowledgment would count a copy that does not exist (rule L4).
     */
    private boolean skipsEntriesOf(ReplicationMessage.Append append) {
        long settled = state.settledIndex();
        TermIndex previous = append.previous();
        if (append.watermark() >= settled || previous.index() > settled) {
            return false;
        }
        List<ReplicaLog.Entry> covered =
                DurableReplicaState.upTo(settled, previous.index(), append.entries());
        long term = covered.isEmpty() ? previous.term() : covered.getLast().term();
        return term == append.term() && log.isLost(settled);
    }

    /**
     * Returns true if the committed entry at {@code index} certainly has a different term. A match
     * needs no disk read, because a new leader's first entry has a higher term than all earlier
     * entries.
     */
    private boolean differs(long index, long term, long settled) {
        if (index > settled || term < 0) {
            return false;
        }
        long known = log.cachedTermAt(index);
        if (known >= 0 && (term == known || !log.isLost(index))) {
            return term != known;
        }
        return term > log.termAt(settled)
                && (!log.isLost(settled) || term > state.highestPossibleTerm());
    }
}
