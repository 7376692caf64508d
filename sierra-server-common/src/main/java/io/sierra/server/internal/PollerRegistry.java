package io.sierra.server.internal;

import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Stream;

/** The {@code EFEED} consumers on this node that have a name. Thread-safe. */
public final class PollerRegistry {
    /** A polling member of a consumer group. Its group accounts for its memory. */
    public interface GroupPoller {
        PollerStatus status();
    }

    public record MemberKey(String group, String consumer) {}

    private final NamedPollers named;
    private final Map<MemberKey, GroupPoller> members = new ConcurrentHashMap<>();

    public PollerRegistry(StateBudget budget) {
        named = new NamedPollers(budget);
        budget.addCache(named::evictDownTo);
    }

    /** Returns the pollers that belong to no group. */
    public NamedPollers named() {
        return named;
    }

    /** Returns the modifiable map of each consumer's current member. */
    public Map<MemberKey, GroupPoller> members() {
        return members;
    }

    /** Releases the memory of the idle pollers that belong to no group. */
    public void expire(long nowNanos) {
        var _ = named.active(nowNanos);
    }

    /** Returns the members first, then the other pollers, most recently active first. */
    public Stream<PollerStatus> statuses(long nowNanos) {
        return Stream.concat(
                members.values().stream().map(GroupPoller::status),
                named.active(nowNanos).reversed().stream());
    }
}
