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

/** The calls that share one event: what they see, and how much they want of each group. */
public final class Round {
    private final StoredGroups groups;
    private final long nowMillis = System.currentTimeMillis();
    private final Map<String, Limit> wanted = new LinkedHashMap<>();
    private final Set<String> claimed = new HashSet<>();

    Round(StoredGroups groups) {
        this.groups = groups;
    }

    /** The groups of the stream. */
    public StoredGroups groups() {
        return groups;
    }

    /** Time of the requests. */
    public long nowMillis() {
        return nowMillis;
    }

    /** Whether there is a group, and it has an entry that the takes so far leave to this one. */
    public boolean hasEntryFor(Take take) {
        StreamGroup group = groups.group(take.group());
        if (group == null) {
            return false;
        }
        Limit before = wanted.get(take.group());
        long unclaimed =
                groups.stream().end()
                        - group.position().next()
                        - (before == null ? 0 : before.count());
        return unclaimed > 0 || (!claimed.contains(take.group()) && dueMillis(take) <= nowMillis);
    }

    /** Whether a take would get new entries only, while its group has too many pending ones. */
    public boolean isOverLimit(Take take) {
        StreamGroup group = groups.group(take.group());
        return group != null && roomIn(group) <= 0 && dueMillis(take) > nowMillis;
    }

    private long roomIn(StreamGroup group) {
        return groups.maxPending() - group.pending().size();
    }

    /** Time at which a take can claim a pending entry; {@link Long#MAX_VALUE} if it never can. */
    long dueMillis(Take take) {
        StreamGroup group = groups.group(take.group());
        return group == null || take.minIdleMillis() == GroupRequest.NONE
                ? Long.MAX_VALUE
                : group.pending().firstDueMillis(take.minIdleMillis(), !groups.setsAside());
    }

    /** Notes a request of this round. */
    void add(GroupRequest request) {
        if (request instanceof Take take) {
            wanted.merge(
                    take.group(),
                    take.limit(),
                    (a, b) -> new Limit(a.count() + b.count(), a.size() + b.size()));
            if (take.minIdleMillis() != GroupRequest.NONE) {
                claimed.add(take.group());
            }
        }
    }

    /** Reads the entries for all takes, as far as their groups have room, and so many more. */
    List<Offer> offers(long spare) throws IOException {
        List<Offer> offers = new ArrayList<>();
        for (Map.Entry<String, Limit> takes : wanted.entrySet()) {
            StreamGroup group = Objects.requireNonNull(groups.group(takes.getKey()));
            long room = roomIn(group);
            if (room > 0) {
                Limit limit =
                        new Limit(
                                Math.min(takes.getValue().count(), room), takes.getValue().size());
                offers.add(
                        groups.stream()
                                .offer(takes.getKey(), group.position().next(), limit, spare));
            }
        }
        return offers;
    }
}
