package io.sierra.cluster.sim;

import io.sierra.cluster.partition.ReplicaLog;
import io.sierra.cluster.partition.TermIndex;
import io.sierra.cluster.partition.VoterConfiguration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.LongConsumer;

/** An in-memory log that tracks which entries would survive a power loss. */
final class SimulatedLog implements ReplicaLog {
    /** Value of {@link #room} for a disk that never fills. */
    static final int UNLIMITED = Integer.MAX_VALUE;

    private static final int ENTRIES_IN_A_MESSAGE = 50;
    private static final VoterConfiguration NO_VOTERS = new VoterConfiguration(List.of(), 0);

    private final InvariantChecker history;
    private final LongConsumer confirmed;
    private final List<SimulatedEntry> entries;

    /** By index: the hash of the log up to that entry. */
    private final List<Long> hashes;

    private final Deque<Long> configurationIndexes = new ArrayDeque<>();
    private final Map<Integer, Long> indexByEvent = new HashMap<>();

    /** Changes since the last sync, in order. */
    private final List<Write> unsynced = new ArrayList<>();

    private List<SimulatedEntry> durable;
    private final PendingErasureTracker erasures = new PendingErasureTracker();

    /** Expired entries that await compaction; until then they are treated as erased. */
    private final PendingErasureTracker expiries = new PendingErasureTracker();

    private long lastGoneIndex;
    private int events;

    /** Number of further entries that fit on the disk. */
    int room = UNLIMITED;

    /** Index below which reading an entry or its term simulates a slow disk search. */
    long searchedEnd;

    /** A write that replaces all entries from {@code index} on. */
    private record Write(long index, List<SimulatedEntry> entries) {}

    SimulatedLog(InvariantChecker history, List<SimulatedEntry> durable, LongConsumer confirmed) {
        this.history = history;
        this.confirmed = confirmed;
        this.durable = new ArrayList<>(durable);
        this.entries = new ArrayList<>();
        this.hashes = new ArrayList<>();
        durable.forEach(this::add);
    }

    private void add(SimulatedEntry entry) {
        long before = hashes.isEmpty() ? 0 : hashes.getLast();
        entries.add(entry);
        hashes.add(history.written(entries.size(), entry, before));
        if (entry.configuration() != null) {
            configurationIndexes.addLast((long) entries.size());
        }
        Long earlier = entry.eventId() > 0 ? indexByEvent.put(entry.eventId(), size()) : null;
        if (earlier != null && !history.isForgotten(new TermIndex(termAt(earlier), earlier))) {
            throw InvariantChecker.violation(
                    "event %d is twice in a log".formatted(entry.eventId()));
        }
        events += entry.hasSequence() ? 1 : 0;
        if (entry.isGone()) {
            lastGoneIndex = size();
        }
        if (entry.expiry() != null) {
            addPending(entry.expiry());
        }
        if (entry.erases() > 0 && !entryAt(entry.erases()).isErased()) {
            erasures.add(entry.erases(), entries.size());
        }
    }

    private void addPending(SimulatedTrim expiry) {
        for (long index : expiry.indexes()) {
            if (entryAt(index).mayExpire()) {
                expiries.add(index, size());
                if (!entryAt(index).isErased()) {
                    erasures.add(index, size());
                }
            }
        }
    }

    private void removeLast() {
        if (entries.getLast().isGone()) {
            throw InvariantChecker.violation(
                    "entry %d was gone, and is replaced".formatted(size()));
        }
        if (!configurationIndexes.isEmpty() && configurationIndexes.getLast() == entries.size()) {
            configurationIndexes.removeLast();
        }
        SimulatedEntry last = entries.removeLast();
        indexByEvent.remove(last.eventId());
        hashes.removeLast();
        events -= last.hasSequence() ? 1 : 0;
        erasures.cut(entries.size(), last.erases());
        if (last.expiry() != null) {
            for (long index : last.expiry().indexes()) {
                erasures.cut(entries.size(), index);
                expiries.cut(entries.size(), index);
            }
        }
    }

    @Override
    public TermIndex end() {
        return entries.isEmpty()
                ? new TermIndex(0, 0)
                : new TermIndex(entries.getLast().term(), entries.size());
    }

    @Override
    public long lastExpiredOrLostIndex() {
        return lastGoneIndex;
    }

    @Override
    public long termAt(long index) {
        return index == 0 ? 0 : entries.get((int) index - 1).term();
    }

    @Override
    public long cachedTermAt(long index) {
        return termAt(index);
    }

    @Override
    public boolean isEntryReadyToRead(long index) {
        return index >= searchedEnd;
    }

    @Override
    public boolean isTermReadyToRead(long index) {
        return index == 0 || isEntryReadyToRead(index);
    }

    @Override
    public List<Entry> entriesFrom(long index) {
        if (!isEntryReadyToRead(index)) {
            throw InvariantChecker.violation(
                    "entry %d is read before it is found".formatted(index));
        }
        List<Entry> found = new ArrayList<>();
        long next = index;
        while (next <= size() && found.size() < ENTRIES_IN_A_MESSAGE) {
            found.add(toSend(next));
            next += found.getLast().indexCount();
        }
        return found;
    }

    /** Returns the start of the expired range that contains the index, or else the index. */
    long runStartOf(long index) {
        long first = index;
        while (entryAt(first).form() == SimulatedEntry.Form.IN_RUN) {
            first--;
        }
        return first;
    }

    /** Returns the entry to replicate at this index: complete, erased, or an expired range. */
    Entry toSend(long index) {
        SimulatedEntry entry = entryAt(index);
        if (!entry.isGone()) {
            return erasures.isCommitted(index) ? entry.erased() : entry; // rule X2
        }
        int end = (int) index;
        while (end < entries.size() && entries.get(end).form() == SimulatedEntry.Form.IN_RUN) {
            end++;
        }
        return new SimulatedExpiredRange(entries.subList((int) index - 1, end), /* isCut= */ false);
    }

    @Override
    public int write(long index, List<Entry> offered) {
        List<Entry> written = offered.subList(0, Math.min(room, offered.size()));
        List<SimulatedEntry> added = new ArrayList<>();
        for (Entry entry : written) {
            if (entry instanceof SimulatedExpiredRange run) {
                history.taken(run);
                added.add(run.parts().getFirst().gone(/* startsRun= */ true));
                added.addAll(run.parts().subList(1, run.parts().size()));
            } else {
                added.add((SimulatedEntry) entry);
            }
        }
        if (!added.isEmpty()) {
            put(index, added);
        }
        return written.size();
    }

    /** Writes entries at an index, replacing all entries from that index on. */
    private void put(long index, List<SimulatedEntry> added) {
        if (index <= size() && termAt(index) == added.getFirst().term()) { // rules A4, X4
            throw InvariantChecker.violation(
                    "entry %d is there, and is written again".formatted(index));
        }
        if (room != UNLIMITED) {
            room -=
                    (int)
                            added.stream()
                                    .filter(entry -> entry.form() != SimulatedEntry.Form.IN_RUN)
                                    .count();
        }
        while (entries.size() >= index) {
            removeLast();
        }
        added.forEach(this::add);
        unsynced.add(new Write(index, added));
    }

    long append(long term, int eventId) {
        return append(term, eventId, /* erases= */ 0);
    }

    /** Appends a tombstone for the entry at index {@code erases}, or a plain event if that is 0. */
    long append(long term, int eventId, long erases) {
        return append(new SimulatedEntry(term, eventId, null, erases, /* expiry= */ null));
    }

    /** Appends a trim, and returns its index. */
    long append(long term, int eventId, SimulatedTrim expiry) {
        return append(new SimulatedEntry(term, eventId, null, /* erases= */ 0, expiry));
    }

    private long append(SimulatedEntry entry) {
        put(entries.size() + 1L, List.of(entry));
        return entries.size();
    }

    /** Initializes the log for a process that recovered the given commit index. */
    void start(long watermark) {
        erasures.start(watermark, entries.size());
        expiries.start(watermark, entries.size());
    }

    /** Compacts the log up to an index, removing erased contents. */
    void rewrite(long last) {
        for (long index : erasures.committedIn(1, last + 1)) {
            replace(index, entryAt(index).erased());
        }
    }

    /** Compacts part of the log, merging expired entries into expired ranges (rule X5). */
    void makeRuns(long first, long last) {
        for (long index : expiries.committedIn(first, last + 1)) {
            indexByEvent.remove(entryAt(index).eventId(), index);
            boolean startsRun = index == first || !entryAt(index - 1).isGone();
            replace(index, entryAt(index).gone(startsRun));
            if (index < last && entryAt(index + 1).isGone()) {
                replace(index + 1, entryAt(index + 1).gone(/* startsRun= */ false));
            }
            lastGoneIndex = Math.max(lastGoneIndex, index);
            expiries.done(index);
        }
    }

    private void replace(long index, SimulatedEntry rest) {
        history.written(index, rest, hashAt(index - 1));
        entries.set((int) index - 1, rest);
        durable.set((int) index - 1, rest);
        erasures.done(index);
    }

    /** Returns true if readers see the contents of the event at this index. */
    boolean shows(long index) {
        return !entryAt(index).isErased() && !erasures.isHidden(index);
    }

    @Override
    public boolean hasDiskSpaceToLead() {
        return room > 0;
    }

    @Override
    public boolean writeTermStart(long term) {
        return write(entries.size() + 1L, List.of(new SimulatedEntry(term, 0, null))) > 0;
    }

    @Override
    public boolean writeConfiguration(long term, VoterConfiguration configuration) {
        if (room == 0) {
            return false;
        }
        history.configured(configuration(), configuration);
        put(entries.size() + 1L, List.of(new SimulatedEntry(term, 0, configuration)));
        return true;
    }

    @Override
    public VoterConfiguration configuration() {
        long index = configurationIndex();
        VoterConfiguration found = index == 0 ? null : entries.get((int) index - 1).configuration();
        return found == null ? NO_VOTERS : found;
    }

    @Override
    public long configurationIndex() {
        return configurationIndexes.isEmpty() ? 0 : configurationIndexes.getLast();
    }

    @Override
    public void commitUpTo(long index) {
        confirmed.accept(index);
        erasures.commit(index);
        expiries.commit(index);
    }

    int unsyncedWrites() {
        return unsynced.size();
    }

    /** Makes the given number of oldest unsynced writes durable. */
    void synced(int writes) {
        for (int i = 0; i < writes; i++) {
            apply(unsynced.get(i), durable);
        }
        unsynced.subList(0, writes).clear();
    }

    private static void apply(Write write, List<SimulatedEntry> log) {
        while (log.size() >= write.index()) {
            log.removeLast();
        }
        log.addAll(write.entries());
    }

    /** Returns the log after a power loss that spares the given number of unsynced writes. */
    List<SimulatedEntry> afterCrash(int survivingWrites) {
        List<SimulatedEntry> left = new ArrayList<>(durable);
        unsynced.subList(0, survivingWrites).forEach(write -> apply(write, left));
        return left;
    }

    /** Returns true if all current entries up to this index are durable. */
    boolean isDurable(long index) {
        return unsynced.isEmpty()
                ? index <= entries.size()
                : index <= durable.size()
                        && unsynced.stream().allMatch(write -> write.index() > index);
    }

    long hashAt(long index) {
        return index == 0 ? 0 : hashes.get((int) index - 1);
    }

    long size() {
        return entries.size();
    }

    SimulatedEntry entryAt(long index) {
        return entries.get((int) index - 1);
    }

    /** Returns the index of an event; 0 if its id is unknown or has expired. */
    long indexOf(int eventId) {
        return indexByEvent.getOrDefault(eventId, 0L);
    }

    /** Returns the number of events, including expired events. */
    int events() {
        return events;
    }
}
