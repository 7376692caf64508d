package io.sierra.cluster.sim;

import io.sierra.cluster.partition.Configuration;
import io.sierra.cluster.partition.LogPoint;
import io.sierra.cluster.partition.Member;
import io.sierra.cluster.partition.Message;
import io.sierra.cluster.partition.ReplicaLog;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;

/**
 * History of all replicas together, checked against the invariants of {@code
 * docs/internals/replication.md}. A violation ends the run.
 */
final class History {
    /** Leaders by term: member and start of the process. */
    private final Map<Long, String> leaderships = new HashMap<>();

    /** Hash of the log up to an entry. */
    private final Map<LogPoint, Long> written = new HashMap<>();

    /** Hash of the confirmed log up to each index. */
    private final List<Long> confirmed = new ArrayList<>();

    private final List<SimulatedEntry> confirmedEntries = new ArrayList<>();

    /** Term of the leadership that confirmed each entry first. */
    private final List<Long> confirmedIn = new ArrayList<>();

    /** Index at which each event was confirmed last. */
    private final Map<Integer, Long> confirmedEvents = new HashMap<>();

    /** Index of the first confirmed order that erases an entry or lets it expire, by its index. */
    private final Map<Long, Long> erasures = new HashMap<>();

    /** Index of the first confirmed order by which an entry expires, whatever disks forget. */
    private final Map<LogPoint, Long> expiries = new HashMap<>();

    /** Entries that some replica has made part of a run. */
    private final Set<LogPoint> gone = new HashSet<>();

    private int runsSent;
    private int runsCut;
    private int eventsStoredAgain;

    /** Index by event, as clients were told. */
    private final Map<Integer, Long> acknowledged = new HashMap<>();

    /** Whether disks have forgotten what was confirmed: only logs are compared from then on. */
    private boolean hasForgotten;

    /** Accepts that disks are set back. */
    void forget() {
        hasForgotten = true;
    }

    /** Fails the run. */
    static AssertionError violation(String what) {
        return new AssertionError(what);
    }

    /** Notes an entry written after one with this hash; returns its own. */
    long written(long index, SimulatedEntry entry, long hashBefore) {
        LogPoint point = new LogPoint(entry.term(), index);
        if (entry.isGone()) {
            if (!expiries.containsKey(point)) {
                throw violation("entry %d is gone without a confirmed order".formatted(index));
            }
            gone.add(point);
        }
        if (entry.isHusk() && !hasForgotten && !erasures.containsKey(index)) {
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

    /** Whether some replica has forgotten the event id of this entry, which is free then. */
    boolean isForgotten(LogPoint point) {
        return gone.contains(point);
    }

    private boolean isForgotten(long confirmedIndex) {
        long term = confirmedEntries.get((int) confirmedIndex - 1).term();
        return isForgotten(new LogPoint(term, confirmedIndex));
    }

    /** Notes a leader. */
    void leads(Member member, int start, long term, SimulatedLog log) {
        String who = member + " in start " + start;
        String other = leaderships.putIfAbsent(term, who);
        if (other == null && !hasForgotten) {
            requireAllConfirmedBefore(term, log);
        } else if (other != null && !other.equals(who)) {
            throw violation("two leaderships in term %d: %s and %s".formatted(term, other, who));
        }
    }

    private void requireAllConfirmedBefore(long term, SimulatedLog log) {
        for (int i = confirmed.size(); i > 0; i--) {
            if (confirmedIn.get(i - 1) < term) {
                if (log.size() < i || log.hashAt(i) != confirmed.get(i - 1)) {
                    throw violation(
                            "the leader of term %d lacks confirmed entry %d".formatted(term, i));
                }
                return;
            }
        }
    }

    /** Notes entries up to {@code to} as confirmed by a replica. */
    void confirmed(Member member, SimulatedLog log, long from, long to, long term) {
        for (long index = from + 1; index <= to; index++) {
            Expiry expiry = log.entryAt(index).expiry();
            if (expiry != null) {
                expired(expiry, index, log);
            }
        }
        if (hasForgotten) {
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
            confirmedEntries.add(entry);
            confirmedIn.add(term);
            Long earlier = entry.eventId() > 0 ? confirmedEvents.put(entry.eventId(), index) : null;
            if (earlier != null && !isForgotten(earlier)) {
                throw violation("event %d is stored twice".formatted(entry.eventId()));
            }
            eventsStoredAgain += earlier == null ? 0 : 1;
            if (entry.erases() > 0) {
                erasures.merge(entry.erases(), index, Math::min);
            }
        }
    }

    /** Notes a confirmed order. It takes no list of voters, no start of a term and no order. */
    private void expired(Expiry expiry, long order, SimulatedLog log) {
        for (long index : expiry.indexes()) {
            SimulatedEntry entry = log.entryAt(index);
            if (entry.eventId() > 0 && entry.erases() == 0 && entry.expiry() == null) {
                expiries.putIfAbsent(new LogPoint(entry.term(), index), order);
                if (!hasForgotten) {
                    erasures.merge(index, order, Math::min);
                }
            }
        }
    }

    /** Notes a run that a replica has got from another one. */
    void taken(SimulatedRun run) {
        runsCut += run.isCut() ? 1 : 0;
    }

    /** Notes a message of a node with this watermark: it has no content known to be erased. */
    void sent(Message message, long watermark) {
        if (message instanceof Message.Append append) {
            sent(append.previous().index(), append.entries(), watermark);
        } else if (message instanceof Message.Fetched fetched) {
            sent(fetched.previous().index(), fetched.entries(), watermark);
        }
    }

    private void sent(long previous, List<ReplicaLog.Entry> entries, long watermark) {
        long index = previous;
        for (ReplicaLog.Entry entry : entries) {
            index += entry.span();
            if (entry instanceof SimulatedRun) {
                runsSent++;
            } else if (!((SimulatedEntry) entry).isHusk()
                    && erasures.getOrDefault(index, Long.MAX_VALUE) <= watermark
                    && !hasForgotten) {
                throw violation("entry %d is sent with erased content".formatted(index));
            }
        }
    }

    /** Requires that readers of a log get nothing that was erased up to this watermark. */
    void requireHidden(SimulatedLog log, long watermark) {
        erasures.forEach((index, order) -> {
            if (!hasForgotten && order <= watermark && log.shows(index)) {
                throw violation("the erased content of entry %d is shown".formatted(index));
            }
        });
    }

    /** Requires a rewritten log to have all content but the erased, up to its watermark. */
    void requireContent(SimulatedLog log, long watermark) {
        List<SimulatedEntry> disk = log.afterCrash(/* survivingWrites= */ 0);
        erasures.forEach((index, order) -> {
            if (order <= watermark && !disk.get(index.intValue() - 1).isHusk()) {
                throw violation("the erased content of entry %d is on a disk".formatted(index));
            }
        });
        expiries.forEach((point, order) -> {
            if (order <= watermark && !disk.get((int) point.index() - 1).isGone()) {
                throw violation("expired entry %d is on a disk".formatted(point.index()));
            }
        });
        requireUnchanged(log, watermark);
        for (long index = 1; index <= watermark; index++) {
            boolean isGone = !log.shows(index) || disk.get((int) index - 1).isHusk();
            if (isGone && !erasures.containsKey(index)) {
                throw violation("the content of entry %d is gone".formatted(index));
            }
        }
    }

    /**
     * Requires each entry up to a watermark to be as it was confirmed, unless an order names it.
     */
    void requireUnchanged(SimulatedLog log, long watermark) {
        for (long index = 1; index <= watermark && !hasForgotten; index++) {
            SimulatedEntry entry = log.entryAt(index);
            SimulatedEntry original = confirmedEntries.get((int) index - 1);
            if (!Objects.equals(entry.configuration(), original.configuration())) {
                throw violation("the list of voters in entry %d is lost".formatted(index));
            }
            if (!erasures.containsKey(index) && !entry.equals(original)) {
                throw violation("entry %d has changed without an order".formatted(index));
            }
        }
    }

    /** Notes a list of members from a leader. */
    void configured(Configuration before, Configuration after) {
        Set<Member> changed = new HashSet<>(before.voters());
        changed.removeAll(after.voters());
        Set<Member> added = new HashSet<>(after.voters());
        added.removeAll(before.voters());
        if (changed.size() + added.size() > 1) {
            throw violation("members change from %s to %s at once".formatted(before, after));
        }
    }

    /** Notes that an event was acknowledged. */
    void acknowledged(int eventId, long index) {
        if (hasForgotten) {
            return;
        }
        Long other = acknowledged.put(eventId, index);
        if (other != null && other != index && !isForgotten(Math.min(other, index))) {
            throw violation(
                    "event %d was told to be at %d and at %d".formatted(eventId, other, index));
        }
        if (confirmedEntries.size() < index
                || confirmedEntries.get((int) index - 1).eventId() != eventId) {
            throw violation("event %d was told to be at %d, but is not".formatted(eventId, index));
        }
    }

    /** Requires the confirmed log on a majority. */
    void requireDurable(List<SimulatedLog> logs, int majority) {
        int last = confirmed.size();
        if (last == 0 || hasForgotten) {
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

    int confirmedEvents() {
        return confirmedEvents.size();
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

    /** Events that were stored once more after their id had been forgotten. */
    int eventsStoredAgain() {
        return eventsStoredAgain;
    }

    int leaderships() {
        return leaderships.size();
    }

    long confirmedIndex() {
        return confirmed.size();
    }
}
