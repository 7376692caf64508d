package io.sierra.consumers.feed;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.sierra.consumers.feed.GroupAckToken.Checkpoint;
import io.sierra.consumers.groups.state.ConsumerGroup;
import io.sierra.consumers.groups.state.FailedStream;
import io.sierra.consumers.groups.state.FailedStream.Attempts;
import io.sierra.consumers.groups.state.FailedStream.State;
import io.sierra.consumers.groups.state.FailedStreams;
import io.sierra.consumers.groups.state.GroupFilter;
import io.sierra.consumers.groups.state.GroupPartitionState;
import io.sierra.consumers.groups.state.PartitionFailures;
import io.sierra.consumers.groups.state.StreamRetryProgress;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

final class GroupAckTokenTest {
    private static final long NOW_MILLIS = 1_000;

    private final GroupAckToken token =
            new GroupAckToken(
                    /* scope= */ -1,
                    new UUID(1, -2),
                    /* generation= */ 3,
                    /* cursor= */ 4,
                    /* incarnation= */ 7,
                    List.of(
                            new Checkpoint(0, 5, 0, 0, -9),
                            new Checkpoint(1, 6, 0, 0, 0),
                            new Checkpoint(65_535, 1L << 47, 2, Long.MAX_VALUE, 0)),
                    List.of(
                            new GroupAckToken.StreamCursor(1, 0, 0, 0),
                            new GroupAckToken.StreamCursor(
                                    65_535, Long.MAX_VALUE, 9, (1L << 40) - 1)),
                    new GroupAckToken.Pace(64, /* isRetryTurn= */ true));

    @Test
    void text_roundTrips() {
        assertThat(GroupAckToken.decode(token.encode().getBytes(UTF_8))).isEqualTo(token);
    }

    @Test
    void positions_ofAnotherGenerationOrParkingEpoch_areIgnored() {
        GroupFilter all = GroupFilter.ALL;
        PartitionFailures laterEpoch = new PartitionFailures(1, 0, 0, 0, FailedStreams.NONE);
        List<GroupPartitionState> shares =
                List.of(
                        new GroupPartitionState(0, null),
                        new GroupPartitionState(0, null, laterEpoch));

        assertThat(token.validCheckpoints(new ConsumerGroup(all, 3, List.of(), shares)))
                .isEqualTo(Map.of(0, 5L));
        assertThat(token.validCheckpoints(new ConsumerGroup(all, 4, List.of(), shares))).isEmpty();
    }

    /** A search through all streams would first reach the decoy, which has the same ticket. */
    @ParameterizedTest
    @EnumSource(names = {"DELAYED", "RETRYING", "RESUMING", "RELEASED"})
    void progress_isSoughtAmongTheDueStreamsFirst(State state) {
        FailedStream due = stream("s", state, /* dueMillis= */ 0);
        FailedStream decoy = stream("\0s", State.DELAYED, NOW_MILLIS + 1);
        assertThat(FailedStream.failureHash(decoy.id(), decoy.epoch()))
                .isEqualTo(FailedStream.failureHash(due.id(), due.epoch()));

        assertProgressIsFound(due, FailedStreams.NONE.withStream(decoy).withStream(due));
    }

    @Test
    void progress_ofAStreamThatIsNotDue_isStillFound() {
        FailedStream delayed = stream("s", State.DELAYED, NOW_MILLIS + 1);

        assertProgressIsFound(delayed, FailedStreams.NONE.withStream(delayed));
    }

    /** Uses the epoch in which leading NUL characters do not change a ticket. */
    private static FailedStream stream(String id, State state, long dueMillis) {
        return new FailedStream(id, 0, 0, /* epoch= */ -1, state, dueMillis, Attempts.NONE);
    }

    private void assertProgressIsFound(FailedStream stream, FailedStreams failed) {
        StreamRetryProgress progress = StreamRetryProgress.of(0, stream, 1, 1);
        var cursors = List.of(GroupAckToken.StreamCursor.of(progress));
        var ack = new GroupAckToken(0, token.member(), 0, 0, 0, List.of(), cursors, token.pace());
        var partitions = List.of(new GroupPartitionState(1, null).withFailures(failed));
        var group = new ConsumerGroup(GroupFilter.ALL, 0, List.of(), partitions);

        assertThat(ack.retryProgress(group, NOW_MILLIS)).containsExactly(progress);
    }
}
