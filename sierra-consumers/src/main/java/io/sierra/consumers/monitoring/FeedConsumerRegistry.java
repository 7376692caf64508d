package io.sierra.consumers.monitoring;

import io.sierra.server.state.StateMemoryBudget;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Stream;

/**
 * The registry of the consumers that poll the event feed ({@code EFEED}) on this node, either under
 * a name or as members of a consumer group. Thread-safe.
 */
public final class FeedConsumerRegistry {
    /** A polling member of a consumer group. Its group accounts for its memory. */
    public interface GroupPoller {
        FeedConsumerStatus status();
    }

    public record MemberKey(String group, String consumer) {}

    private final NamedFeedConsumers named;
    private final Map<MemberKey, GroupPoller> members = new ConcurrentHashMap<>();

    public FeedConsumerRegistry(StateMemoryBudget budget) {
        named = new NamedFeedConsumers(budget);
        budget.addCache(named::evictDownTo);
    }

    /** Returns the pollers that belong to no group. */
    public NamedFeedConsumers namedConsumers() {
        return named;
    }

    /** Returns the modifiable map of each consumer's current member. */
    public Map<MemberKey, GroupPoller> members() {
        return members;
    }

    /** Releases the memory of the idle pollers that belong to no group. */
    public void expireIdleConsumers(long nowNanos) {
        var _ = named.active(nowNanos);
    }

    /** Returns the members first, then the other pollers, most recently active first. */
    public Stream<FeedConsumerStatus> statuses(long nowNanos) {
        return Stream.concat(
                members.values().stream().map(GroupPoller::status),
                named.active(nowNanos).reversed().stream());
    }
}
