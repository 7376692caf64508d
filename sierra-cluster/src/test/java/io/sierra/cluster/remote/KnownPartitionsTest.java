package io.sierra.cluster.remote;

import static org.assertj.core.api.Assertions.assertThat;

import io.sierra.cluster.partition.Member;
import io.sierra.cluster.replica.PartitionTable;
import io.sierra.cluster.replica.PartitionView;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

final class KnownPartitionsTest {
    private static final int PARTITION = 0;
    private static final Member SELF = new Member(0, 7);

    private final PartitionTable table = new PartitionTable(1);
    private final KnownPartitions known = new KnownPartitions(SELF, table, 1);

    private void show(long configurationIndex, long confirmedIndex, int... voters) {
        List<Member> members = IntStream.of(voters).mapToObj(node -> new Member(node, 7)).toList();
        table.setView(
                PARTITION,
                new PartitionView(null, 1025, configurationIndex, confirmedIndex, 9, members, 1));
    }

    private void tell(long configurationIndex, Integer... voters) {
        known.onMetadata(
                new PartitionMetadata(
                        PARTITION, 1, 1025, configurationIndex, 9, 5, List.of(voters)));
    }

    /** A candidate may fetch the new voter list before the leader announces its commit. */
    @Test
    void partitionMovingAway_isLocalUntilTheRemovalIsCommitted() {
        show(3, 5, 0, 1, 2);
        assertThat(known.isHere(PARTITION)).isTrue();
        show(8, 6, 1, 2, 3);
        assertThat(known.isHere(PARTITION)).as("the list is not confirmed").isTrue();
        tell(8, 1, 2, 3);
        assertThat(known.isHere(PARTITION)).isFalse();
        assertThat(known.isKnown(PARTITION)).isTrue();
    }

    @Test
    void partiallyCopiedPartition_isNotLocal() {
        assertThat(known.isKnown(PARTITION)).isFalse();
        show(3, 3, 1, 2);
        assertThat(known.isKnown(PARTITION)).isFalse();
        tell(8, 1, 2, 3);
        show(4, 3, 1, 2, 3);
        assertThat(known.isHere(PARTITION)).isFalse();
    }
}
