package io.sierra.server.streams;

import java.util.List;

/** A change of a group. It holds all that is needed to apply it, so every node does the same. */
public sealed interface GroupRequest {
    /** A number that the client has not given. */
    long NONE = -1;

    /** Name of the group. */
    String group();

    /** {@code XGROUP CREATE}. */
    record Create(String group, Position position) implements GroupRequest {}

    /** {@code XGROUP DESTROY}. */
    record Destroy(String group) implements GroupRequest {}

    /** {@code XGROUP SETID}. */
    record SetPosition(String group, Position position) implements GroupRequest {}

    /** {@code XGROUP CREATECONSUMER}, or the first read of a consumer. */
    record AddConsumer(String group, String consumer) implements GroupRequest {}

    /** {@code XGROUP DELCONSUMER}; its entries are given back. */
    record ForgetConsumer(String group, String consumer) implements GroupRequest {}

    /**
     * What a node has seen of the stream, for the {@link Take}s that follow in the same event.
     *
     * @param first version, inclusive
     * @param end of the versions, exclusive
     * @param entries all of these versions that are neither erased nor trimmed, in order
     */
    record Offer(String group, long first, long end, List<Entry> entries) implements GroupRequest {}

    /**
     * {@code XREADGROUP … >}.
     *
     * @param minIdleMillis after which pending entries are taken before new ones, or {@link #NONE}
     * @param needsNoAck whether new entries do not become pending
     */
    record Take(String group, String consumer, Limit limit, long minIdleMillis, boolean needsNoAck)
            implements GroupRequest {}

    /** {@code XREADGROUP … <id>}: the consumer's own entries, from a version on. */
    record ReadAgain(String group, String consumer, Limit limit, long first)
            implements GroupRequest {}

    /**
     * {@code XAUTOCLAIM}, from a version on.
     *
     * @param isDelivery whether it counts as one
     */
    record AutoClaim(
            String group,
            String consumer,
            Limit limit,
            long first,
            long minIdleMillis,
            boolean isDelivery)
            implements GroupRequest {}

    /**
     * {@code XCLAIM}.
     *
     * @param entries those with a size become pending if they are not
     * @param deliveredMillis time that counts as that of the delivery
     * @param deliveries their new number, or {@link #NONE}
     * @param isDelivery whether it counts as one, unless there is a new number
     * @param atLeast position to which the group moves unless it is further
     */
    record Claim(
            String group,
            String consumer,
            Limit limit,
            List<Entry> entries,
            long minIdleMillis,
            long deliveredMillis,
            long deliveries,
            boolean isDelivery,
            Position atLeast)
            implements GroupRequest {}

    /** {@code XACK}. */
    record Acknowledge(String group, List<Entry> entries) implements GroupRequest {}

    /**
     * {@code XNACK}.
     *
     * @param entries those with a size become pending if they are not
     * @param deliveries their new number, or {@link #NONE}
     * @param undoesDelivery whether the last one does not count, unless there is a new number
     */
    record GiveBack(String group, List<Entry> entries, long deliveries, boolean undoesDelivery)
            implements GroupRequest {
        /** Number of deliveries of an entry that no worker can handle. */
        public static final long FATAL = Long.MAX_VALUE;
    }

    /** Removal of pending entries that are erased or trimmed. */
    record Drop(String group, List<Entry> entries) implements GroupRequest {}
}
