package io.sierra.server.streams;

import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.NavigableMap;
import java.util.NavigableSet;
import java.util.Objects;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Pending entries of a group: by version, by consumer and by time. New entries get the last two
 * orders only when somebody asks for one of them, since most are acknowledged before.
 */
public final class PendingList {
    /** Most due entries that are sorted; among more, a walk by version soon finds enough. */
    private static final int MAX_SORTED = 1000;

    private static final Comparator<Pending> LONGEST_IDLE_FIRST =
            Comparator.comparing((Pending pending) -> pending.consumer() != null)
                    .thenComparingLong(Pending::sinceMillis)
                    .thenComparingLong(Pending::version);

    private final NavigableMap<Long, Pending> byVersion = new TreeMap<>();
    private final NavigableMap<String, NavigableMap<Long, Pending>> byConsumer = new TreeMap<>();

    /** All but those in {@link #setAside}, so that claims do not step over these. */
    private final NavigableSet<Pending> inTurn = new TreeSet<>(LONGEST_IDLE_FIRST);

    private final NavigableSet<Pending> setAside = new TreeSet<>(LONGEST_IDLE_FIRST);

    /** Version up to which entries are in the orders by consumer and by time, inclusive. */
    private long lastLinked = -1;

    /** Number of entries, those that are set aside included. */
    public int size() {
        return byVersion.size();
    }

    /** Number of entries that are set aside. */
    public int setAsideCount() {
        linkNew();
        return setAside.size();
    }

    /** So many of the entries that are set aside, those that have waited longest. */
    List<Entry> firstSetAside(int count) {
        linkNew();
        return setAside.stream().limit(count).map(Pending::entry).toList();
    }

    /** The entries by version; not to be changed. */
    public NavigableMap<Long, Pending> all() {
        return byVersion;
    }

    /** The entries of a consumer by version; not to be changed. */
    public NavigableMap<Long, Pending> of(String consumer) {
        linkNew();
        return byConsumer.getOrDefault(consumer, Collections.emptyNavigableMap());
    }

    /** The entry with this id, both halves of it; null if it is not pending. */
    public @Nullable Pending find(Entry entry) {
        Pending pending = byVersion.get(entry.version());
        return pending != null && pending.entry().millis() == entry.millis() ? pending : null;
    }

    /**
     * The entries that may be claimed, the longest idle first.
     *
     * @param withSetAside whether those that are set aside count
     */
    Iterable<Pending> due(long nowMillis, long minIdleMillis, boolean withSetAside) {
        return () ->
                Stream.iterate(
                                after(null, withSetAside),
                                pending ->
                                        pending != null && pending.isDue(nowMillis, minIdleMillis),
                                pending -> after(pending, withSetAside))
                        .iterator();
    }

    /** The entry that follows one by idle time, or the first one; null if there is none. */
    private @Nullable Pending after(@Nullable Pending last, boolean withSetAside) {
        linkNew();
        Pending next = after(last, inTurn);
        Pending aside = withSetAside ? after(last, setAside) : null;
        return aside != null && (next == null || LONGEST_IDLE_FIRST.compare(aside, next) < 0)
                ? aside
                : next;
    }

    private static @Nullable Pending after(@Nullable Pending last, NavigableSet<Pending> entries) {
        return last != null ? entries.higher(last) : entries.isEmpty() ? null : entries.first();
    }

    /** The same in the order of versions, from one on. */
    public Iterable<Pending> dueFrom(
            long first, long nowMillis, long minIdleMillis, boolean withSetAside) {
        NavigableMap<Long, Pending> few = new TreeMap<>();
        for (Pending pending : due(nowMillis, minIdleMillis, withSetAside)) {
            few.put(pending.version(), pending);
            if (few.size() > MAX_SORTED) {
                return () ->
                        byVersion.tailMap(first, true).values().stream()
                                .filter(any ->
                                        any.isDue(nowMillis, minIdleMillis)
                                                && (withSetAside || !any.isSetAside()))
                                .iterator();
            }
        }
        return few.tailMap(first, true).values();
    }

    /** Time at which the first entry may be claimed; {@link Long#MAX_VALUE} if none ever may. */
    long firstDueMillis(long minIdleMillis, boolean withSetAside) {
        Pending first = after(null, withSetAside);
        if (first == null) {
            return Long.MAX_VALUE;
        }
        if (first.consumer() == null || minIdleMillis == 0) {
            return 0;
        }
        return first.sinceMillis() + Math.min(minIdleMillis, Long.MAX_VALUE - first.sinceMillis());
    }

    /** Adds an entry, in place of any of its version. */
    void put(Pending pending) {
        unlink(byVersion.put(pending.version(), pending));
        if (pending.version() <= lastLinked) {
            link(pending);
        }
    }

    private void linkNew() {
        if (!byVersion.isEmpty() && byVersion.lastKey() > lastLinked) {
            byVersion.tailMap(lastLinked, /* inclusive= */ false).values().forEach(this::link);
            lastLinked = byVersion.lastKey();
        }
    }

    private void link(Pending pending) {
        (pending.isSetAside() ? setAside : inTurn).add(pending);
        if (pending.consumer() != null) {
            byConsumer
                    .computeIfAbsent(pending.consumer(), _ -> new TreeMap<>())
                    .put(pending.version(), pending);
        }
    }

    /** Removes entries; returns how many of them were pending. */
    long removeAll(List<Entry> entries) {
        long removed = 0;
        for (Entry entry : entries) {
            if (find(entry) != null) {
                unlink(byVersion.remove(entry.version()));
                removed++;
            }
        }
        return removed;
    }

    private void unlink(@Nullable Pending old) {
        if (old == null || old.version() > lastLinked) {
            return;
        }
        (old.isSetAside() ? setAside : inTurn).remove(old);
        if (old.consumer() != null) {
            NavigableMap<Long, Pending> own =
                    Objects.requireNonNull(byConsumer.get(old.consumer()));
            own.remove(old.version());
            if (own.isEmpty()) {
                byConsumer.remove(old.consumer());
            }
        }
    }
}
