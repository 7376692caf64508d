package io.sierra.cluster.sim;

import io.sierra.cluster.partition.Member;
import io.sierra.cluster.partition.ReplicaLog;
import io.sierra.cluster.partition.ReplicationMessage;
import io.sierra.cluster.partition.TermIndex;
import io.sierra.cluster.partition.VoterConfiguration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;

/** Records what all replicas do, and checks the invariants of docs/internals/replication.md. */
final class InvariantChecker {
    /** By term: the leading member and its start count. */
    private final Map<Long, String> leaderships = new HashMap<>();

    /** By entry: the hash of the log up to that entry. */
    private final Map<TermIndex, Long> written = new HashMap<>();

    /** By index: the hash of the committed log up to that index. */
    private final List<Long> confirmed = new ArrayList<>();

    private final List<SimulatedEntry> committedEntries = new ArrayList<>();

    /** By index: the term in which the entry was first committed. */
    private final List<Long> committedIn = new ArrayList<>();

    /** By event id: the index at which the event was last committed. */
    private final Map<Integer, Long> committedEvents = new HashMap<>();

    /** By entry index: the index of the first committed tombstone that erases or expires it. */
    private final Map<Long, Long> erasures = new HashMap<>();

    /** By entry: the index of the first committed trim that expires it; survives rollbacks. */
    private final Map<TermIndex, Long> expiries = new HashMap<>();

    /** Entries that some replica has compacted into an expired range. */
    private final Set<TermIndex> gone = new HashSet<>();

    private int runsSent;
    private int runsCut;
    private int eventsStoredAgain;

    /** By event id: the index that was acknowledged to the client. */
    private final Map<Integer, Long> acknowledged = new HashMap<>();

    /** Whether disks were rolled back, after which only log matching is checked. */
    private boolean isRolledBack;

    /** Relaxes the checks, because disks are about to be rolled back. */
    void forget() {
        isRolledBack = true;
    }

    static AssertionError violation(String what) {
        return new AssertionError(what);
    }

    /** Checks and records a written entry; returns the hash of the log including that entry. */
    long written(long index, SimulatedEntry entry, long hashBefore) {
        TermIndex point = new TermIndex(entry.term(), index);
        if (entry.isGone()) {
            if (!expiries.containsKey(point)) {
                throw violation("entry %d is gone without a confirmed order".formatted(index));
            }
            gone.add(point);
        }
        if (entry.isErased() && !isRolledBack && !erasures.containsKey(index)) {
            throw violation("entry %d is a husk without a confirmed order".formatted(index));
        }
        long hash = entry.digest() * 31L + hashBefore * 1_000_003;
        Long other = written.putIfAbsent(point, hash);
        if (other != null && other != hash) {
            throw violation(
                    "logs differ before entry %d of term %d".formatted(index, entry.term()));
        }
        return hash;
    }

    /** Returns true if some replica has compacted this entry, which frees its event id. */
    boolean isForgotten(TermIndex point) {
        return gone.contains(point);
    }

    private boolean isForgotten(long committedIndex) {
        long term = committedEntries.get((int) committedIndex - 1).term();
        return isForgotten(new TermIndex(term, committedIndex));
    }

    /** Checks that a term has only one leader, and that it has all committed entries. */
    void leads(Member member, int start, long term, SimulatedLog log) {
        String who = member + " in start " + start;
        String other = leaderships.putIfAbsent(term, who);
        if (other == null && !isRolledBack) {
            requireAllCommittedBefore(term, log);
        } else if (other != null && !other.equals(who)) {
            throw violation("two leaderships in term %d: %s and %s".formatted(term, other, who));
        }
    }

    private void requireAllCommittedBefore(long term, SimulatedLog log) {
        for (int i = confirmed.size(); i > 0; i--) {
            if (committedIn.get(i - 1) < term) {
                if (log.size() < i || log.hashAt(i) != confirmed.get(i - 1)) {
                    throw violation(
                            "the leader of term %d lacks confirmed entry %d".formatted(term, i));
                }
                return;
            }
        }
    }

    /** Checks and records that a replica has committed the entries up to {@code to}. */
    void onCommitted(Member member, SimulatedLog log, long from, long to, long term) {
        for (long index = from + 1; index <= to; index++) {
            SimulatedTrim expiry = log.entryAt(index).expiry();
            if (expiry != null) {
                expired(expiry, index, log);
            }
        }
        if (isRolledBack) {
            return;
        }
        if (!log.isDurable(to)) {
            throw violation("%s shows entry %d, which is not on its disk".formatted(member, to));
        }
        for (long index = from + 1; index <= to; index++) {
            if (index <= confirmed.size()) {
                if (confirmed.get((int) index - 1) != log.hashAt(index)) {
                    throw violation("%s has confirmed another entry %d".formatted(member, index));
                }
                continue;
            }
            SimulatedEntry entry = log.entryAt(index);
            confirmed.add(log.hashAt(index));
            committedEntries.add(entry);
            committedIn.add(term);
            Long earlier = entry.eventId() > 0 ? committedEvents.put(entry.eventId(), index) : null;
            if (earlier != null && !isForgotten(earlier)) {
                throw violation("event %d is stored twice".formatted(entry.eventId()));
            }
            eventsStoredAgain += earlier == null ? 0 : 1;
            if (entry.erases() > 0) {
                erasures.merge(entry.erases(), index, Math::min);
            }
        }
    }

    /** Records a committed trim, which spares CONFIG entries, START entries and tombstones. */
    private void expired(SimulatedTrim expiry, long tombstone, SimulatedLog log) {
        for (long index : expiry.indexes()) {
            SimulatedEntry entry = log.entryAt(index);
            if (entry.eventId() > 0 && entry.erases() == 0 && entry.expiry() == null) {
                expiries.putIfAbsent(new TermIndex(entry.term(), index), tombstone);
                if (!isRolledBack) {
                    erasures.merge(index, tombstone, Math::min);
                }
            }
        }
    }

    /** Records an expired range that a replica has received. */
    void taken(SimulatedExpiredRange run) {
        runsCut += run.isCut() ? 1 : 0;
    }

    /** Checks that a message carries no contents that its sender knows to be erased. */
    void sent(ReplicationMessage message, long watermark) {
        if (message instanceof ReplicationMessage.Append append) {
            sent(append.previous().index(), append.entries(), watermark);
        } else if (message instanceof ReplicationMessage.Fetched fetched) {
            sent(fetched.previous().index(), fetched.entries(), watermark);
        }
    }

    private void sent(long previous, List<ReplicaLog.Entry> entries, long watermark) {
        long index = previous;
        for (ReplicaLog.Entry entry : entries) {
            index += entry.indexCount();
            if (entry instanceof SimulatedExpiredRange) {
                runsSent++;
            } else if (!((SimulatedEntry) entry).isErased()
                    && erasures.getOrDefault(index, Long.MAX_VALUE) <= watermark
                    && !isRolledBack) {
                throw violation("entry %d is sent with erased content".formatted(index));
            }
        }
    }

    /** Requires a log to hide all contents that were erased up to this commit index. */
    void requireHidden(SimulatedLog log, long watermark) {
        erasures.forEach((index, tombstone) -> {
            if (!isRolledBack && tombstone <= watermark && log.shows(index)) {
                throw violation("the erased content of entry %d is shown".formatted(index));
            }
        });
    }

    /** Requires a compacted log to lack exactly the erased contents, up to its commit index. */
    void requireContent(SimulatedLog log, long watermark) {
        List<SimulatedEntry> disk = log.afterCrash(/* survivingWrites= */ 0);
        erasures.forEach((index, tombstone) -> {
            if (tombstone <= watermark && !disk.get(index.intValue() - 1).isErased()) {
                throw violation("the erased content of entry %d is on a disk".formatted(index));
            }
        });
        expiries.forEach((point, tombstone) -> {
            if (tombstone <= watermark && !disk.get((int) point.index() - 1).isGone()) {
                throw violation("expired entry %d is on a disk".formatted(point.index()));
            }
        });
        requireUnchanged(log, watermark);
        for (long index = 1; index <= watermark; index++) {
            boolean isGone = !log.shows(index) || disk.get((int) index - 1).isErased();
            if (isGone && !erasures.containsKey(index)) {
                throw violation("the content of entry %d is gone".formatted(index));
            }
        }
    }

    /** Requires committed entries to be unchanged, unless a tombstone covers them. */
    void requireUnchanged(SimulatedLog log, long watermark) {
        for (long index = 1; index <= watermark && !isRolledBack; index++) {
            SimulatedEntry entry = log.entryAt(index);
            SimulatedEntry original = committedEntries.get((int) index - 1);
            if (!Objects.equals(entry.configuration(), original.configuration())) {
                throw violation("the list of voters in entry %d is lost".formatted(index));
            }
            if (!erasures.containsKey(index) && !entry.equals(original)) {
                throw violation("entry %d has changed without an order".formatted(index));
            }
        }
    }

    /** Checks that a configuration change adds or removes at most one voter. */
    void configured(VoterConfiguration before, VoterConfiguration after) {
        Set<Member> changed = new HashSet<>(before.voters());
        changed.removeAll(after.voters());
        Set<Member> added = new HashSet<>(after.voters());
        added.removeAll(before.voters());
        if (changed.size() + added.size() > 1) {
            throw violation("members change from %s to %s at once".formatted(before, after));
        }
    }

    /** Checks that an acknowledged event is committed at the acknowledged index. */
    void acknowledged(int eventId, long index) {
        if (isRolledBack) {
            return;
        }
        Long other = acknowledged.put(eventId, index);
        if (other != null && other != index && !isForgotten(Math.min(other, index))) {
            throw violation(
                    "event %d was told to be at %d and at %d".formatted(eventId, other, index));
        }
        if (committedEntries.size() < index
                || committedEntries.get((int) index - 1).eventId() != eventId) {
            throw violation("event %d was told to be at %d, but is not".formatted(eventId, index));
        }
    }

    /** Requires the committed log to be durable on a quorum. */
    void requireDurable(List<SimulatedLog> logs, int majority) {
        int last = confirmed.size();
        if (last == 0 || isRolledBack) {
            return;
        }
        long having =
                logs.stream()
                        .filter(log ->
                                log.size() >= last
                                        && log.hashAt(last) == confirmed.get(last - 1)
                                        && log.isDurable(last))
                        .count();
        if (having < majority) {
            throw violation("confirmed entry %d is on %d disks only".formatted(last, having));
        }
    }

    int committedEvents() {
        return committedEvents.size();
    }

    int acknowledgedEvents() {
        return acknowledged.size();
    }

    int runsSent() {
        return runsSent;
    }

    int runsCut() {
        return runsCut;
    }

    /** Returns the number of events that were stored again after their id had expired. */
    int eventsStoredAgain() {
        return eventsStoredAgain;
    }

    int leaderships() {
        return leaderships.size();
    }

    long committedIndex() {
        return confirmed.size();
    }

    Optional<VoterConfiguration> committedConfiguration() {
        for (SimulatedEntry entry : committedEntries.reversed()) {
            VoterConfiguration configuration = entry.configuration();
            if (configuration != null) {
                return Optional.of(configuration);
            }
        }
        return Optional.empty();
    }
}
