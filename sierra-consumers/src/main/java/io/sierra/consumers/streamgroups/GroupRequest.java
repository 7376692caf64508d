package io.sierra.consumers.streamgroups;

import java.util.List;

/** A self-contained change to a consumer group, which every node applies identically. */
public sealed interface GroupRequest {
    /** Marks an optional number that the client omitted. */
    long NONE = -1;

    String group();

    /** {@code XGROUP CREATE}. */
    record Create(String group, GroupDeliveryPosition position) implements GroupRequest {}

    /** {@code XGROUP DESTROY}. */
    record Destroy(String group) implements GroupRequest {}

    /** {@code XGROUP SETID}. */
    record SetPosition(String group, GroupDeliveryPosition position) implements GroupRequest {}

    /** {@code XGROUP CREATECONSUMER}, or the first read of a consumer. */
    record AddConsumer(String group, String consumer) implements GroupRequest {}

    /** {@code XGROUP DELCONSUMER}. The consumer's pending entries are released to the group. */
    record ForgetConsumer(String group, String consumer) implements GroupRequest {}

    /**
     * The stream entries that are available to the {@link Take} requests in the same event.
     *
     * @param first the first version, inclusive
     * @param end the last version, exclusive
     * @param entries the entries in this range that are neither erased nor trimmed, in order
     */
    record Offer(String group, long first, long end, List<TrackedEntry> entries)
            implements GroupRequest {}

    /**
     * {@code XREADGROUP … >}, which delivers new entries.
     *
     * @param minIdleMillis idle time after which pending entries are claimed before new entries, or
     *     {@link #NONE}
     * @param needsNoAck true if new entries do not become pending ({@code NOACK})
     */
    record Take(
            String group,
            String consumer,
            DeliveryLimit limit,
            long minIdleMillis,
            boolean needsNoAck)
            implements GroupRequest {}

    /** {@code XREADGROUP … <id>}, which rereads the consumer's pending entries from a version. */
    record ReadAgain(String group, String consumer, DeliveryLimit limit, long first)
            implements GroupRequest {}

    /** {@code XAUTOCLAIM} from a version; {@code isDelivery} increments the delivery counts. */
    record AutoClaim(
            String group,
            String consumer,
            DeliveryLimit limit,
            long first,
            long minIdleMillis,
            boolean isDelivery)
            implements GroupRequest {}

    /**
     * {@code XCLAIM}.
     *
     * @param entries the entries to claim; an entry with a size is made pending if necessary
     * @param deliveredMillis the delivery time to record
     * @param deliveries the new delivery count, or {@link #NONE}
     * @param isDelivery true to increment the delivery count, unless {@code deliveries} is given
     * @param atLeast the group's position advances at least this far
     */
    record Claim(
            String group,
            String consumer,
            DeliveryLimit limit,
            List<TrackedEntry> entries,
            long minIdleMillis,
            long deliveredMillis,
            long deliveries,
            boolean isDelivery,
            GroupDeliveryPosition atLeast)
            implements GroupRequest {}

    /** {@code XACK}. */
    record Acknowledge(String group, List<TrackedEntry> entries) implements GroupRequest {}

    /**
     * {@code XNACK}, which releases entries for redelivery.
     *
     * @param entries the entries to release; an entry with a size is made pending if necessary
     * @param deliveries the new delivery count, or {@link #NONE}
     * @param undoesDelivery true to decrement the delivery count, unless {@code deliveries} is
     *     given
     */
    record GiveBack(
            String group, List<TrackedEntry> entries, long deliveries, boolean undoesDelivery)
            implements GroupRequest {
        /** The delivery count that marks a poison message, which no consumer can process. */
        public static final long FATAL = Long.MAX_VALUE;
    }

    /** Removes erased or trimmed entries from the pending list. */
    record Drop(String group, List<TrackedEntry> entries) implements GroupRequest {}
}
