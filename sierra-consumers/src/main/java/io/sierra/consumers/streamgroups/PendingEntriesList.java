package io.sierra.consumers.streamgroups;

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
 * The pending entries list (PEL) of a consumer group, indexed by version, by consumer and by idle
 * time. The last two indexes are updated lazily, because most entries are acknowledged before
 * either index is needed.
 */
public final class PendingEntriesList {
    /** Above this many claimable entries, scanning by version is cheaper than sorting them. */
    private static final int MAX_SORTED = 1000;

    private static final Comparator<UnackedEntry> LONGEST_IDLE_FIRST =
            Comparator.comparing((UnackedEntry pending) -> pending.consumer() != null)
                    .thenComparingLong(UnackedEntry::sinceMillis)
                    .thenComparingLong(UnackedEntry::version);

    private final NavigableMap<Long, UnackedEntry> byVersion = new TreeMap<>();
    private final NavigableMap<String, NavigableMap<Long, UnackedEntry>> byConsumer =
            new TreeMap<>();

    /** The entries that are not parked, kept apart so that claims need not skip parked entries. */
    private final NavigableSet<UnackedEntry> active = new TreeSet<>(LONGEST_IDLE_FIRST);

    private final NavigableSet<UnackedEntry> parked = new TreeSet<>(LONGEST_IDLE_FIRST);

    /** The highest version that the indexes by consumer and by idle time include. */
    private long lastIndexed = -1;

    /** Returns the number of pending entries, including parked entries. */
    public int size() {
        return byVersion.size();
    }

    public int parkedCount() {
        indexNewEntries();
        return parked.size();
    }

    /** Returns up to {@code count} parked entries, longest idle first. */
    List<TrackedEntry> firstParked(int count) {
        indexNewEntries();
        return parked.stream().limit(count).map(UnackedEntry::entry).toList();
    }

    /** Returns all entries by version. Callers must not modify the map. */
    public NavigableMap<Long, UnackedEntry> all() {
        return byVersion;
    }

    /** Returns a consumer's entries by version. Callers must not modify the map. */
    public NavigableMap<Long, UnackedEntry> entriesOf(String consumer) {
        indexNewEntries();
        return byConsumer.getOrDefault(consumer, Collections.emptyNavigableMap());
    }

    /** Returns the pending entry whose id has the same time and version, or null. */
    public @Nullable UnackedEntry find(TrackedEntry entry) {
        UnackedEntry pending = byVersion.get(entry.version());
        return pending != null && pending.entry().millis() == entry.millis() ? pending : null;
    }

    /** Returns the claimable entries, longest idle first. */
    Iterable<UnackedEntry> due(long nowMillis, long minIdleMillis, boolean includeParked) {
        return () ->
                Stream.iterate(
                                after(null, includeParked),
                                pending ->
                                        pending != null
                                                && pending.isClaimable(nowMillis, minIdleMillis),
                                pending -> after(pending, includeParked))
                        .iterator();
    }

    /** Returns the entry after {@code last} (or the first) by idle time; null at the end. */
    private @Nullable UnackedEntry after(@Nullable UnackedEntry last, boolean includeParked) {
        indexNewEntries();
        UnackedEntry next = after(last, active);
        UnackedEntry nextParked = includeParked ? after(last, parked) : null;
        return nextParked != null
                        && (next == null || LONGEST_IDLE_FIRST.compare(nextParked, next) < 0)
                ? nextParked
                : next;
    }

    private static @Nullable UnackedEntry after(
            @Nullable UnackedEntry last, NavigableSet<UnackedEntry> entries) {
        return last != null ? entries.higher(last) : entries.isEmpty() ? null : entries.first();
    }

    /** Returns the claimable entries in version order, starting at version {@code first}. */
    public Iterable<UnackedEntry> claimableFrom(
            long first, long nowMillis, long minIdleMillis, boolean includeParked) {
        NavigableMap<Long, UnackedEntry> sorted = new TreeMap<>();
        for (UnackedEntry pending : due(nowMillis, minIdleMillis, includeParked)) {
            sorted.put(pending.version(), pending);
            if (sorted.size() > MAX_SORTED) {
                return () ->
                        byVersion.tailMap(first, true).values().stream()
                                .filter(any ->
                                        any.isClaimable(nowMillis, minIdleMillis)
                                                && (includeParked || !any.isSetAside()))
                                .iterator();
            }
        }
        return sorted.tailMap(first, true).values();
    }

    /** Returns when the first entry becomes claimable, or {@link Long#MAX_VALUE} for never. */
    long firstDueMillis(long minIdleMillis, boolean includeParked) {
        UnackedEntry first = after(null, includeParked);
        if (first == null) {
            return Long.MAX_VALUE;
        }
        if (first.consumer() == null || minIdleMillis == 0) {
            return 0;
        }
        return first.sinceMillis() + Math.min(minIdleMillis, Long.MAX_VALUE - first.sinceMillis());
    }

    /** Adds an entry, replacing any entry with the same version. */
    void put(UnackedEntry pending) {
        unindex(byVersion.put(pending.version(), pending));
        if (pending.version() <= lastIndexed) {
            index(pending);
        }
    }

    private void indexNewEntries() {
        if (!byVersion.isEmpty() && byVersion.lastKey() > lastIndexed) {
            byVersion.tailMap(lastIndexed, /* inclusive= */ false).values().forEach(this::index);
            lastIndexed = byVersion.lastKey();
        }
    }

    private void index(UnackedEntry pending) {
        (pending.isSetAside() ? parked : active).add(pending);
        if (pending.consumer() != null) {
            byConsumer
                    .computeIfAbsent(pending.consumer(), _ -> new TreeMap<>())
                    .put(pending.version(), pending);
        }
    }

    /** Removes entries; returns how many of them were pending. */
    long removeAll(List<TrackedEntry> entries) {
        long removed = 0;
        for (TrackedEntry entry : entries) {
            if (find(entry) != null) {
                unindex(byVersion.remove(entry.version()));
                removed++;
            }
        }
        return removed;
    }

    private void unindex(@Nullable UnackedEntry old) {
        if (old == null || old.version() > lastIndexed) {
            return;
        }
        (old.isSetAside() ? parked : active).remove(old);
        if (old.consumer() != null) {
            NavigableMap<Long, UnackedEntry> own =
                    Objects.requireNonNull(byConsumer.get(old.consumer()));
            own.remove(old.version());
            if (own.isEmpty()) {
                byConsumer.remove(old.consumer());
            }
        }
    }
}
