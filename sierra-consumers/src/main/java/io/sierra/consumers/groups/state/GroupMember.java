package io.sierra.consumers.groups.state;

import io.sierra.storage.read.EventView;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SortedMap;
import java.util.UUID;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * A consumer on this node that belongs to a consumer group, as the group's coordinator sees it: the
 * coordinator assigns it partitions and collects its progress. Only the group's thread calls these
 * methods, except that any thread may read the progress. Instructions take effect asynchronously,
 * in the order of the calls.
 */
public interface GroupMember {
    /**
     * The period for which a client has had unacknowledged events.
     *
     * @param client the client's name, or its address if it has no name
     * @param sinceMillis time of the last acknowledgement, or of the first delivery after the
     *     client had acknowledged everything
     * @param sinceNanos the same instant, by {@link System#nanoTime}
     * @param heardNanos time of the client's last command, by {@link System#nanoTime}; never before
     *     {@code sinceNanos}
     */
    record Wait(String client, long sinceMillis, long sinceNanos, long heardNanos) {}

    /** Random id of the subscription. */
    UUID id();

    /** Returns the client's name, which may be empty. */
    String name();

    /** Returns the event filter, which is the same for all members of a group. */
    GroupFilter filter();

    /**
     * Assigns partitions to this member. A partition that it already reads keeps its position,
     * unless its {@linkplain PartitionFailures#epoch parking epoch} has changed.
     *
     * @param partitions maps each partition id to the sequence to start at
     * @param generation if it differs from the previous generation, all partitions restart
     * @param states all partitions of the group, by id, with the failed streams to withhold
     */
    void assign(
            SortedMap<Integer, Long> partitions, long generation, List<GroupPartitionState> states);

    /** Returns the nonzero parking epochs, by assigned partition. */
    Map<Integer, Long> parkingEpochs();

    /** Returns this member's unacknowledged events; none if {@code generation} does not match. */
    UnacknowledgedEvents unacknowledgedEvents(long generation);

    /** Returns the sequence after the first event in flight if it is in a partition, or else 0. */
    long firstUnacknowledgedEnd(int partitionId);

    /**
     * Returns the unacknowledged events of failed streams, which {@link #unacknowledgedEvents}
     * omits.
     */
    List<RetriedEvent> unacknowledgedRetries(long generation);

    /** Returns the progress of failed streams that the last assignment does not include. */
    List<StreamRetryProgress> retryProgress(long generation);

    /**
     * Lets the member deliver the retries that are due.
     *
     * @param isFull true if the group has reached its limit of failed streams. The member then
     *     delivers only retries
     */
    void deliverDueRetries(boolean isFull);

    /** Returns the streams that the member's latest poll holds. */
    default StreamHoldRequest holdRequest() {
        return StreamHoldRequest.NONE;
    }

    /** Suspends or resumes all deliveries, which delays the redelivery of a failed event. */
    void setPaused(boolean isPaused);

    /** Sets the group's start, before the assignment of each generation. */
    void setStartMillis(long startMillis);

    /** Names the events that members have already handled under another filter. */
    void setAlreadyHandledFilter(Predicate<EventView> isHandled);

    /** Returns the parts of the filter that only a polling member can have. */
    default FilterOptions filterOptions() {
        return FilterOptions.NONE;
    }

    /** Returns the delivery limit of the group if this member creates the group; 0 for none. */
    default int initialMaxDeliveries() {
        return 0;
    }

    /** Stops reading the given partitions, so that other members can take them over. */
    void revokePartitions(Set<Integer> partitionIds);

    /**
     * Returns the checkpoints of the revoked partitions that are ready for handover: their events
     * are acknowledged, or are unlikely ever to be. Empty while an instruction is still in flight.
     *
     * @param generation the group's generation; the result is empty if the member is in another
     */
    Map<Integer, Long> revokedCheckpoints(long generation);

    /**
     * Returns, for each assigned partition, the sequence before which all events are acknowledged.
     *
     * @param generation the group's generation; the result is empty if the member is in another
     */
    Map<Integer, Long> checkpoints(long generation);

    /** Returns true if the client has acknowledged an event of this generation. */
    boolean hasAcknowledged(long generation);

    /** Returns true if the checkpoints have advanced since the last call. */
    boolean getAndClearCheckpointsAdvanced();

    /** Returns how long the client has had unacknowledged events, or null if it has none. */
    @Nullable Wait currentAckWait();

    /** Returns the ids of the partitions that this member has recently failed to read. */
    Set<Integer> unreadablePartitions();

    /** Ends the subscription, because the group has removed this member and cannot readmit it. */
    void onEvicted();

    /** Ends the subscription, because the client was silent for {@code timeout}. */
    void onTimedOut(Duration timeout);
}
