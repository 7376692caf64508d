package io.sierra.server.commands.feed;

import io.sierra.protocol.internal.FeedToken;
import io.sierra.server.commands.internal.InFlightTracker.Snapshot;
import io.sierra.server.commands.internal.RedeliveryFilter;
import io.sierra.storage.read.EventView;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.UUID;

/**
 * The partitions of a {@link PollingMember} at the time when a poll starts to read a page.
 *
 * @param cursor the number of events that the member has delivered
 * @param isBalanced false while partitions are moving between members
 * @param startsAfterExpired true if the page must report expired events before its start
 */
record MemberAssignment(
        UUID member, Snapshot state, long cursor, boolean isBalanced, boolean startsAfterExpired) {
    /** Returns the ids of the partitions to read, which exclude the revoked partitions. */
    Set<Integer> partitionIds() {
        return state.isPaused() ? Set.of() : state.reading().keySet();
    }

    /** Returns true unless the member is paused, or is about to gain or lose partitions. */
    boolean isComplete() {
        return isBalanced && partitionIds().size() == state.positions().size();
    }

    /** Returns the acknowledged positions; 0 for the partitions of other members. */
    FeedToken start(int partitionCount) {
        FeedToken start = FeedToken.atStart(/* filterHash= */ 0, partitionCount);
        state.positions().forEach((id, next) -> start.next()[id] = next);
        return start;
    }

    /** Returns true if a partition's next events may be poison, and must be delivered singly. */
    boolean hasSuspects(int partitionId) {
        return Objects.requireNonNull(state.positions().get(partitionId))
                < filterOf(partitionId).suspectsEnd();
    }

    /** Returns false for an event that is parked, or that a reread has already delivered. */
    boolean shouldDeliver(EventView event) {
        return filterOf(event.partitionId()).shouldDeliver(event);
    }

    private RedeliveryFilter filterOf(int partitionId) {
        return Objects.requireNonNull(state.reading().get(partitionId));
    }

    /** Returns the token that acknowledges a page. */
    GroupToken tokenOf(FeedPage page, int scope, long incarnation) {
        List<GroupToken.Checkpoint> checkpoints = new ArrayList<>();
        state.reading()
                .forEach((id, filter) ->
                        checkpoints.add(
                                new GroupToken.Checkpoint(
                                        id,
                                        page.token().next()[id],
                                        (int) filter.round(),
                                        filter.parking(),
                                        page.token().hashes()[id])));
        return new GroupToken(
                scope,
                member,
                state.generation(),
                cursor + page.events().size(),
                incarnation,
                checkpoints);
    }
}
