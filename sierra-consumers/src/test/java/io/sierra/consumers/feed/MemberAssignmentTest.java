package io.sierra.consumers.feed;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.tuple;

import io.sierra.consumers.groups.delivery.InFlightTracker;
import io.sierra.consumers.groups.delivery.InFlightTracker.GroupInstruction;
import io.sierra.consumers.groups.delivery.RetryReader;
import io.sierra.server.testing.ManualClock;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.UUID;
import org.junit.jupiter.api.Test;

/** Tests what a page's token tells the next node. */
final class MemberAssignmentTest {
    @Test
    void token_includesTheAcknowledgementsOfARevokedPartition() {
        InFlightTracker tracker = new InFlightTracker(new ManualClock());
        tracker.apply(
                new GroupInstruction.Assign(
                        new TreeMap<>(Map.of(0, 10L, 1, 20L)), /* generation= */ 0, Map.of()));
        tracker.onSent(/* cursor= */ 0, /* partitionId= */ 1, /* sequence= */ 20, null);
        tracker.apply(new GroupInstruction.Revoke(Set.of(1)));
        tracker.acknowledge(0);
        MemberAssignment assignment =
                new MemberAssignment(
                        new UUID(0, 0),
                        tracker.currentState(),
                        /* startMillis= */ 0,
                        /* cursor= */ 1,
                        /* isBalanced= */ false,
                        /* startsAfterExpired= */ false,
                        tracker.retryQuota(),
                        /* isRetryTurn= */ false);
        FeedPage empty =
                new FeedPage(
                        List.of(),
                        assignment.startToken(2),
                        /* isCaughtUp= */ false,
                        /* skipsExpired= */ false);

        GroupAckToken token =
                assignment.ackTokenOf(
                        empty, RetryReader.Batch.EMPTY, /* scope= */ 0, /* incarnation= */ 1);

        assertThat(assignment.partitionIds()).containsExactly(0);
        assertThat(token.checkpoints())
                .extracting(GroupAckToken.Checkpoint::partitionId, GroupAckToken.Checkpoint::next)
                .containsExactlyInAnyOrder(tuple(0, 10L), tuple(1, 21L));
    }
}
