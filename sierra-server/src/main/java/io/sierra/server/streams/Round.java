package io.sierra.server.streams;

import io.sierra.server.streams.GroupRequest.Offer;
import io.sierra.server.streams.GroupRequest.Take;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;

/**
 * One batch of calls whose requests are stored in the same event. Tracks how many entries the batch
 * demands from each consumer group.
 */
public final class Round {
    private final StoredGroups groups;
    private final long nowMillis = System.currentTimeMillis();
    private final Map<String, Limit> demand = new LinkedHashMap<>();
    private final Set<String> claimed = new HashSet<>();

    Round(StoredGroups groups) {
        this.groups = groups;
    }

    public StoredGroups groups() {
        return groups;
    }

    public long nowMillis() {
        return nowMillis;
    }

    /** Returns true if the group has an entry left for {@code take} after earlier reads. */
    public boolean hasEntryFor(Take take) {
        StreamGroup group = groups.group(take.group());
        if (group == null) {
            return false;
        }
        Limit before = demand.get(take.group());
        long unclaimed =
                groups.stream().end()
                        - group.position().next()
                        - (before == null ? 0 : before.count());
        return unclaimed > 0 || (!claimed.contains(take.group()) && dueMillis(take) <= nowMillis);
    }

    /** Returns the size of the first entry that {@code take} would get, or 0 if there is none. */
    public long firstEntryBytes(Take take) throws IOException {
        StreamGroup group = Objects.requireNonNull(groups.group(take.group()));
        if (dueMillis(take) <= nowMillis) {
            return group.pending()
                    .due(nowMillis, take.minIdleMillis(), !groups.setsAside())
                    .iterator()
                    .next()
                    .entry()
                    .sizeBytes();
        }
        List<Entry> offered =
                groups.stream()
                        .offer(
                                take.group(),
                                group.position().next(),
                                new Limit(1, 1),
                                /* spare= */ 0)
                        .entries();
        return offered.isEmpty() ? 0 : offered.getFirst().sizeBytes();
    }

    /** Returns true if the group's pending list is full and {@code take} can claim no old entry. */
    public boolean isOverLimit(Take take) {
        StreamGroup group = groups.group(take.group());
        return group != null && freeCapacity(group) <= 0 && dueMillis(take) > nowMillis;
    }

    private long freeCapacity(StreamGroup group) {
        return groups.maxPending() - group.pending().size();
    }

    /** Returns when {@code take} can claim a pending entry, or {@link Long#MAX_VALUE} for never. */
    long dueMillis(Take take) {
        StreamGroup group = groups.group(take.group());
        return group == null || take.minIdleMillis() == GroupRequest.NONE
                ? Long.MAX_VALUE
                : group.pending().firstDueMillis(take.minIdleMillis(), !groups.setsAside());
    }

    void add(GroupRequest request) {
        if (request instanceof Take take) {
            demand.merge(
                    take.group(),
                    take.limit(),
                    (a, b) -> new Limit(a.count() + b.count(), a.size() + b.size()));
            if (take.minIdleMillis() != GroupRequest.NONE) {
                claimed.add(take.group());
            }
        }
    }

    /** Reads the demanded entries that fit each group's capacity, plus {@code spare} more. */
    List<Offer> offers(long spare) throws IOException {
        List<Offer> offers = new ArrayList<>();
        for (Map.Entry<String, Limit> takes : demand.entrySet()) {
            StreamGroup group = Objects.requireNonNull(groups.group(takes.getKey()));
            long capacity = freeCapacity(group);
            if (capacity > 0) {
                Limit limit =
                        new Limit(
                                Math.min(takes.getValue().count(), capacity),
                                takes.getValue().size());
                offers.add(
                        groups.stream()
                                .offer(takes.getKey(), group.position().next(), limit, spare));
            }
        }
        return offers;
    }
}
