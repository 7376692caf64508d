package io.sierra.consumers.feed;

import io.sierra.consumers.groups.delivery.InFlightTracker.Snapshot;
import io.sierra.consumers.groups.delivery.NormalDeliveryFilter;
import io.sierra.consumers.groups.delivery.RetryQuota;
import io.sierra.consumers.groups.delivery.RetryReader;
import io.sierra.consumers.groups.delivery.RetryWindow;
import io.sierra.consumers.groups.state.RetriedEvent;
import io.sierra.protocol.consumer.FeedToken;
import io.sierra.storage.read.EventView;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.UUID;

/**
 * A snapshot of the partitions and positions assigned to a consumer group member, from which one
 * {@code EFEED GROUP} request reads its events.
 *
 * @param startMillis the group's start; see {@link PollingMember#startMillis}
 * @param cursor the number of events that the member has delivered
 * @param isBalanced false while partitions are moving between members
 * @param startsAfterExpired true if the page must report expired events before its start
 * @param isRetryTurn true if the page has only retries, because the last page had no room for one
 */
public record MemberAssignment(
        UUID member,
        Snapshot state,
        long startMillis,
        long cursor,
        boolean isBalanced,
        boolean startsAfterExpired,
        RetryQuota retries,
        boolean isRetryTurn) {
    /** Returns the ids of the partitions to read, which exclude the revoked partitions. */
    public Set<Integer> partitionIds() {
        return state.isPaused() ? Set.of() : state.reading().keySet();
    }

    public boolean acceptsNewEvents() {
        return !state.isFull() && !isRetryTurn;
    }

    /** Returns true unless the member is paused, or is about to gain or lose partitions. */
    public boolean isStable() {
        return isBalanced
                && acceptsNewEvents()
                && partitionIds().size() == state.positions().size();
    }

    /** Returns the acknowledged positions; 0 for the partitions of other members. */
    public FeedToken startToken(int partitionCount) {
        FeedToken start = FeedToken.atStart(/* filterHash= */ 0, partitionCount);
        state.positions().forEach((id, next) -> start.next()[id] = next);
        return start;
    }

    /** Returns true if a partition's next events may be poison, and must be delivered singly. */
    public boolean hasPoisonSuspects(int partitionId) {
        return Objects.requireNonNull(state.positions().get(partitionId))
                < filterOf(partitionId).suspectsEnd();
    }

    /** Returns false for an event of a failed stream. */
    public boolean shouldDeliver(EventView event) {
        return filterOf(event.partitionId()).shouldDeliver(event);
    }

    private NormalDeliveryFilter filterOf(int partitionId) {
        return Objects.requireNonNull(state.reading().get(partitionId));
    }

    public RetryQuota.Load loadOf(FeedPage newEvents, boolean hasReleasedEvents) {
        if (isRetryTurn || hasReleasedEvents || !newEvents.isCaughtUp()) {
            return RetryQuota.Load.BACKLOG;
        }
        return newEvents.events().isEmpty() ? RetryQuota.Load.IDLE : RetryQuota.Load.CAUGHT_UP;
    }

    /**
     * Returns the token that acknowledges a page. The token includes the revoked partitions,
     * because the next poll can reach another node before this node has stored their checkpoints.
     */
    public GroupAckToken ackTokenOf(
            FeedPage page, RetryReader.Batch batch, int scope, long incarnation) {
        List<GroupAckToken.StreamCursor> streams = new ArrayList<>();
        state.unstored()
                .forEach(each ->
                        streams.add(
                                GroupAckToken.StreamCursor.of(
                                        each.withFinalPosition(
                                                page.token().next()[each.partitionId()]))));
        batch.skipped().forEach(each -> streams.add(GroupAckToken.StreamCursor.of(each)));
        for (RetriedEvent event : batch.events()) {
            GroupAckToken.StreamCursor next = GroupAckToken.StreamCursor.of(event.progress());
            if (!streams.isEmpty()
                    && streams.getLast().ticket() == next.ticket()
                    && streams.getLast().partitionId() == next.partitionId()) {
                streams.removeLast();
            }
            streams.add(next);
        }
        List<GroupAckToken.Checkpoint> checkpoints = new ArrayList<>();
        state.owned()
                .forEach((id, filter) ->
                        checkpoints.add(
                                new GroupAckToken.Checkpoint(
                                        id,
                                        page.token().next()[id],
                                        (int) filter.epoch(),
                                        filter.withheldStreamsDigest(),
                                        page.token().hashes()[id])));
        int window =
                retries.partitions().isEmpty()
                        ? 0
                        : RetryWindow.nextRetryLimit(batch.failedEventCount());
        return new GroupAckToken(
                scope,
                member,
                state.generation(),
                cursor + page.events().size(),
                incarnation,
                checkpoints,
                streams,
                new GroupAckToken.Pace(window, batch.needsRoom()));
    }
}
