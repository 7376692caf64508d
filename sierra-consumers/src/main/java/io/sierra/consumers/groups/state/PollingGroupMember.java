package io.sierra.consumers.groups.state;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.sierra.cluster.Node;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * A consumer group member that polls, and is therefore identified by its consumer's name instead of
 * by a connection. It leaves when it is idle, or when a new member of the same consumer replaces
 * it, on any node. Once removed, it never rejoins, so its id identifies one uninterrupted
 * membership.
 */
public interface PollingGroupMember extends GroupMember {
    /**
     * Returns the high bits of a consumer's member ids. They distinguish the consumer from a
     * subscriber of the same name.
     */
    static long idPrefixOf(String consumer) {
        return UUID.nameUUIDFromBytes(consumer.getBytes(UTF_8)).getMostSignificantBits();
    }

    /** Returns the stored member of a consumer, or null. */
    static @Nullable MemberState find(String consumer, ConsumerGroup group) {
        return group.members().stream()
                .filter(each -> each.name().equals(consumer))
                .filter(each -> each.id().getMostSignificantBits() == idPrefixOf(consumer))
                .findAny()
                .orElse(null);
    }

    /**
     * Returns what the joining request acknowledges, or null if its token is not for this filter
     * and generation.
     */
    @Nullable Acknowledgement acknowledgementFor(ConsumerGroup group, FilterOptions filter);

    /** Returns the events that the joining request rejects. */
    List<Rejection> rejections();

    /** Takes over the retry window, given the streams whose retries the joining request rejects. */
    void inheritRetryWindow(List<FailedStream> failedAgain);

    /** Returns this member's progress; empty if the member is in another generation. */
    List<PartitionAck> partitionAcks(long generation);

    /** Lets the member keep its page for this long, unless it has seen this request before. */
    void extendAckDeadline(long request, long millis);

    /** The token of a joining poll. */
    interface Acknowledgement {
        /** Returns the member that delivered the page. */
        UUID member();

        /** Returns the number of events that the member had delivered, including the page. */
        long cursor();

        /** Returns the {@code GroupManager.incarnation} that delivered the page; 0 if unknown. */
        long incarnation();

        /** Returns the positions that no reset of the group and no parking has invalidated. */
        Map<Integer, Long> validCheckpoints(ConsumerGroup group);

        /** Returns what the token acknowledges in the group's failed streams. */
        List<StreamRetryProgress> retryProgress(ConsumerGroup group, long nowMillis);

        /**
         * Returns the useful receipts, or none if the log no longer has their events. May block.
         */
        List<PartitionAck> verifiedPartitionAcks(Node node, Predicate<PartitionAck> isUseful);
    }

    /** Returns the {@link System#nanoTime} at which the consumer was last polling. */
    long lastPollNanos();

    /** Returns the memory that this member may need beyond that of any member. */
    long extraMemoryBytes();

    /** Tells the member whether the partitions are evenly divided, so that none will move to it. */
    void setBalanced(boolean isBalanced);
}
