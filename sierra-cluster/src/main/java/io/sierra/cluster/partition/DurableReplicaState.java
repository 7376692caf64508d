package io.sierra.cluster.partition;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;

/**
 * The state that a partition replica keeps on disk: the highest election term that it has promised
 * to honor, its log and its commit index. Counts the writes, and defers actions until the preceding
 * writes are durable (rule D1).
 */
final class DurableReplicaState {
    /**
     * Result of {@link #store} for entries that do not chain to the preceding local entry. The
     * value is below every index, so a comparison treats it as no progress.
     */
    static final long BROKEN_CHAIN = -1;

    private final ReplicaLog log;
    private final ReplicaActions actions;
    private final Deque<AfterSyncAction> waiting = new ArrayDeque<>();
    private long promised;
    private long commitIndex;

    /** Last index known to match the log of this term's leader or donor (rule L3). */
    private long verifiedIndex;

    /** The promised term at startup or at the last replicated write; no lost entry is newer. */
    private long promisedAtWrite;

    /** Number of writes requested so far. */
    private long writes;

    private long durableWrites;
    private boolean isDiskFailed;

    /** An action that runs once all writes up to number {@code write} are durable. */
    private record AfterSyncAction(long write, Runnable action) {}

    DurableReplicaState(ReplicaLog log, ReplicaActions actions, long promised, long commitIndex) {
        this.log = log;
        this.actions = actions;
        this.promised = Math.max(promised, log.end().term()); // rule T2a
        this.promisedAtWrite = this.promised;
        assert commitIndex <= log.end().index()
                : "the commit index is past the end of the log: " + commitIndex;
        this.commitIndex = commitIndex;
    }

    // ---- Promised term and commit index

    long promised() {
        return promised;
    }

    void promise(long term) {
        assert term > promised
                : "T3: the promised term must increase, not go from " + promised + " to " + term;
        promised = term;
        verifiedIndex = 0;
        actions.persistTerm(term);
        writes++;
    }

    long commitIndex() {
        return commitIndex;
    }

    void commit(long index) {
        if (index > commitIndex) {
            commitIndex = index;
            log.commitUpTo(index);
        }
    }

    /**
     * Returns the last index that can never be replaced. A run of expired or lost entries counts as
     * committed, even if the commit index is still lower (rules X5, L1).
     */
    long settledIndex() {
        return Math.max(commitIndex, log.lastExpiredOrLostIndex());
    }

    /** Returns true if the log's last CONFIG entry is committed. */
    boolean isConfigurationCommitted() {
        return commitIndex >= log.configurationIndex();
    }

    // ---- Log entries

    /** Returns an upper bound for the terms of all entries, including lost entries (rule L1). */
    long highestPossibleTerm() {
        return log.isLost(log.end().index()) ? promisedAtWrite : log.end().term();
    }

    void onDonorChanged() {
        verifiedIndex = 0;
    }

    /** Returns true if the entries after {@code previous} can be read without a long search. */
    boolean isReadableAfter(long previous) {
        return log.isTermReadyToRead(previous) && log.isEntryReadyToRead(previous + 1);
    }

    /**
     * Returns true if the log contains the entry. Up to the settled index, every acceptable leader
     * has the same entries (rule A3).
     */
    boolean contains(TermIndex point) {
        return point.index() <= settledIndex()
                || (point.term() < 0 && point.index() <= verifiedIndex)
                || (point.index() <= log.end().index()
                        && log.termAt(point.index()) == point.term());
    }

    /**
     * Stores entries from the first conflict on (A4); returns the last index that fitted on disk,
     * or {@link #BROKEN_CHAIN}.
     */
    long store(long previousIndex, List<ReplicaLog.Entry> entries) {
        long last = log.end().index();
        long matched = previousIndex;
        for (int i = 0; i < entries.size(); i++) {
            ReplicaLog.Entry entry = entries.get(i);
            long before = matched;
            long lastOfEntry = before + entry.indexCount();
            matched = Math.clamp(settledIndex(), before, lastOfEntry);
            if (entry.isLost()) {
                matched = Math.clamp(verifiedIndex, matched, lastOfEntry);
                matched = lastKept(matched, lastOfEntry, entries.subList(i, entries.size()));
            }
            while (!entry.isLost()
                    && matched < Math.min(lastOfEntry, last)
                    && log.termAt(matched + 1) == entry.term()) {
                matched++;
            }
            if (matched < lastOfEntry) {
                return writeAfter(
                        matched, dropPrefix(entries.subList(i, entries.size()), matched - before));
            }
        }
        verifiedIndex = Math.max(verifiedIndex, matched);
        return matched;
    }

    /** Returns the last local entry that provably belongs to the first entry, a lost run (L3). */
    private long lastKept(long settled, long lastOfRun, List<ReplicaLog.Entry> entries) {
        if (log.hasEntryMatchingEndOf(entries.getFirst())) {
            return lastOfRun;
        }
        if (entries.size() > 1) {
            for (long index = Math.min(lastOfRun, log.end().index()); index > settled; index--) {
                if (log.termAt(index) == entries.get(1).term()) {
                    return index; // the same leader wrote the entry after the run
                }
            }
        }
        return settled;
    }

    /** Returns those of the entries after {@code previousIndex} that start up to an index. */
    static List<ReplicaLog.Entry> upTo(
            long index, long previousIndex, List<ReplicaLog.Entry> entries) {
        int count = 0;
        for (long end = previousIndex; end < index && count < entries.size(); count++) {
            end += entries.get(count).indexCount();
        }
        return entries.subList(0, count);
    }

    /** Drops the leading indexes of a run, which the local log already has (rule X5). */
    private static List<ReplicaLog.Entry> dropPrefix(List<ReplicaLog.Entry> entries, long indexes) {
        if (indexes == 0) {
            return entries;
        }
        List<ReplicaLog.Entry> rest = new ArrayList<>(entries);
        rest.set(0, entries.getFirst().withoutFirst(indexes));
        return rest;
    }

    /** Writes entries after {@code previousIndex}; the result is that of {@link #store}. */
    private long writeAfter(long previousIndex, List<ReplicaLog.Entry> entries) {
        assert entries.getFirst().term() <= promised : "A2: entry term exceeds the promised term";
        assert previousIndex >= log.lastExpiredOrLostIndex()
                : "X5: expired entries must not be replaced";
        int written = log.write(previousIndex + 1, entries);
        promisedAtWrite = promised;
        if (written < 0) {
            return BROKEN_CHAIN;
        }
        writes++;
        verifiedIndex = lastIndexOf(previousIndex, entries.subList(0, written));
        return verifiedIndex;
    }

    /** Returns the last index that the entries cover; an expired range covers several (rule X5). */
    static long lastIndexOf(long previousIndex, List<ReplicaLog.Entry> entries) {
        long index = previousIndex;
        for (ReplicaLog.Entry entry : entries) {
            index += entry.indexCount();
        }
        return index;
    }

    // ---- Syncs

    /** Returns the number of the last requested write. */
    long writes() {
        return writes;
    }

    /** Counts a write to the log, for which all later actions must wait. */
    void onWritten() {
        writes++;
    }

    boolean isDurable(long write) {
        return durableWrites >= write;
    }

    /** Runs an action as soon as all writes so far are durable (rule D1). */
    void whenDurable(Runnable action) {
        if (isDiskFailed) {
            return;
        }
        if (durableWrites >= writes && waiting.isEmpty()) {
            action.run();
        } else {
            waiting.addLast(new AfterSyncAction(writes, action));
        }
    }

    /** Runs the actions that waited for the writes up to number {@code write}. */
    void onSynced(long write) {
        assert write <= writes : "D1: sync reported for a write that was never issued: " + write;
        durableWrites = Math.max(durableWrites, write);
        while (!waiting.isEmpty() && waiting.getFirst().write() <= durableWrites) {
            waiting.removeFirst().action().run();
        }
    }

    boolean isDiskFailed() {
        return isDiskFailed;
    }

    /** Drops all waiting and future actions (rule D5). */
    void onDiskFailed() {
        isDiskFailed = true;
        waiting.clear();
    }
}
