package io.sierra.consumers.groups.delivery;

import static org.assertj.core.api.Assertions.assertThat;

import io.sierra.consumers.groups.delivery.InFlightTracker.AssignmentChange;
import io.sierra.consumers.groups.delivery.InFlightTracker.GroupInstruction;
import io.sierra.consumers.groups.state.FailedStreams;
import io.sierra.server.state.ConsumerClock;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Tests a group member's positions while its partition assignment changes. */
final class InFlightTrackerTest {
    private final InFlightTracker tracker = new InFlightTracker(ConsumerClock.SYSTEM);

    @BeforeEach
    void sendAnEventOfEachPartition() {
        assign(/* generation= */ 0, Map.of(0, 10L, 1, 20L));
        tracker.onSent(/* cursor= */ 0, /* partitionId= */ 1, /* sequence= */ 20, null);
        tracker.onSent(/* cursor= */ 1, /* partitionId= */ 0, /* sequence= */ 10, null);
    }

    private @Nullable AssignmentChange assign(long generation, Map<Integer, Long> starts) {
        return tracker.apply(
                new GroupInstruction.Assign(new TreeMap<>(starts), generation, Map.of()));
    }

    private static AssignmentChange change(Map<Integer, Long> starts, long acknowledgedEnd) {
        return new AssignmentChange(new TreeMap<>(starts), acknowledgedEnd);
    }

    @Test
    void revokedPartition_isReleasedOnceAcknowledged() {
        assertThat(tracker.apply(new GroupInstruction.Revoke(Set.of(1))))
                .isEqualTo(change(Map.of(0, 11L), 0));

        tracker.acknowledge(0);

        assertThat(tracker.currentState().revokedCheckpoints()).isEqualTo(Map.of(1, 21L));
        assertThat(tracker.currentState().positions()).isEqualTo(Map.of(0, 10L, 1, 21L));
    }

    @Test
    void reclaimedPartition_resumesAfterTheLastSentEvent() {
        tracker.apply(new GroupInstruction.Revoke(Set.of(1)));

        assertThat(tracker.apply(new GroupInstruction.Revoke(Set.of())))
                .isEqualTo(change(Map.of(0, 11L, 1, 21L), 0));
        tracker.acknowledge(1);
        assertThat(tracker.currentState().revokedCheckpoints()).isEmpty();
    }

    @Test
    void repeatedAssignment_changesNothingButCountsAsAnInstruction() {
        assertThat(assign(/* generation= */ 0, Map.of(0, 10L, 1, 20L))).isNull();
        assertThat(tracker.currentState().instructions()).isEqualTo(2);
    }

    private @Nullable AssignmentChange startRedeliveryOfPartition0(long start, long suspectsEnd) {
        NormalDeliveryFilter filter =
                new NormalDeliveryFilter(
                        /* epoch= */ 1, /* next= */ 10, suspectsEnd, FailedStreams.NONE);
        return tracker.apply(
                new GroupInstruction.Assign(
                        new TreeMap<>(Map.of(0, start, 1, 20L)),
                        /* generation= */ 0,
                        Map.of(0, filter)));
    }

    @Test
    void redelivery_rewindsThePartitionAndIgnoresOldAcknowledgements() {
        assertThat(startRedeliveryOfPartition0(4, /* suspectsEnd= */ 0))
                .isEqualTo(change(Map.of(0, 4L, 1, 21L), 0));

        tracker.acknowledge(1);

        assertThat(tracker.currentState().positions()).isEqualTo(Map.of(0, 4L, 1, 21L));
        assertThat(tracker.currentState().epochs()).isEqualTo(Map.of(0, 1L));
    }

    @Test
    void suspectedPoisonEvents_areDeliveredOneAtATime() {
        startRedeliveryOfPartition0(10, /* suspectsEnd= */ 11);
        assertThat(tracker.canSendMore()).isFalse();
        tracker.acknowledge(1);
        assertThat(tracker.canSendMore()).isTrue();
        tracker.onSent(/* cursor= */ 2, /* partitionId= */ 0, /* sequence= */ 10, null);
        assertThat(tracker.canSendMore()).isFalse();

        tracker.acknowledge(2);
        tracker.onSent(/* cursor= */ 3, /* partitionId= */ 0, /* sequence= */ 11, null);

        assertThat(tracker.canSendMore()).isTrue();
    }

    @Test
    void newGroupGeneration_resetsTheWindowAndIgnoresOldAcknowledgements() {
        assertThat(assign(/* generation= */ 1, Map.of(0, 0L))).isEqualTo(change(Map.of(0, 0L), 2));
        tracker.onSent(/* cursor= */ 2, /* partitionId= */ 0, /* sequence= */ 0, null);

        tracker.acknowledge(1);

        assertThat(tracker.currentState().positions()).isEqualTo(Map.of(0, 0L));
    }
}
