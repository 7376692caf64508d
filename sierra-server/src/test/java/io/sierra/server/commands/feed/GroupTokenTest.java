package io.sierra.server.commands.feed;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.sierra.server.commands.feed.GroupToken.Checkpoint;
import io.sierra.server.groups.Group.Filter;
import io.sierra.server.groups.internal.ConsumerGroup;
import io.sierra.server.groups.internal.FailedStreams;
import io.sierra.server.groups.internal.PartitionFailures;
import io.sierra.server.groups.internal.PartitionState;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import org.junit.jupiter.api.Test;

final class GroupTokenTest {
    private final GroupToken token =
            new GroupToken(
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
                            new GroupToken.StreamCursor(1, 0, 0, 0),
                            new GroupToken.StreamCursor(65_535, Long.MAX_VALUE, 9, (1L << 40) - 1)),
                    new GroupToken.Pace(64, /* isRetryTurn= */ true));

    @Test
    void text_roundTrips() {
        assertThat(GroupToken.decode(token.encode().getBytes(UTF_8))).isEqualTo(token);
    }

    @Test
    void positions_ofAnotherGenerationOrParkingEpoch_areIgnored() {
        Filter all = new Filter(List.of(), "");
        PartitionFailures laterEpoch = new PartitionFailures(1, 0, 0, 0, FailedStreams.NONE);
        List<PartitionState> shares =
                List.of(new PartitionState(0, null), new PartitionState(0, null, laterEpoch));

        assertThat(token.positionsIn(new ConsumerGroup(all, 3, List.of(), shares)))
                .isEqualTo(Map.of(0, 5L));
        assertThat(token.positionsIn(new ConsumerGroup(all, 4, List.of(), shares))).isEmpty();
    }
}
