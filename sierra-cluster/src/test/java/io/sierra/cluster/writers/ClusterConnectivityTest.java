package io.sierra.cluster.writers;

import static org.assertj.core.api.Assertions.assertThat;

import io.sierra.cluster.partition.Member;
import io.sierra.cluster.remote.KnownPartitions;
import io.sierra.cluster.replica.PartitionTable;
import io.sierra.cluster.replica.PartitionView;
import io.sierra.cluster.subscription.Connectivity;
import java.time.Duration;
import java.util.Set;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

/** Node 0 of five, which has a copy of each partition. */
final class ClusterConnectivityTest {
    private static final int NODES = 5;
    private static final int OWN = 0;
    private static final long SECOND = 1_000_000_000;

    private final PartitionTable table = new PartitionTable(2);
    private final Heartbeats signs = new Heartbeats(NODES, (_, _) -> true, _ -> {});
    private final ClusterConnectivity connectivity =
            new ClusterConnectivity(
                    OWN,
                    new KnownPartitions(member(OWN), table, 2),
                    signs,
                    () -> Set.of(0, 1, 2, 3, 4),
                    Duration.ofSeconds(10));

    ClusterConnectivityTest() {
        hear(1, 2, 3, 4);
    }

    private static Member member(int node) {
        return new Member(node, /* incarnation= */ 7);
    }

    private void show(int partitionId, @Nullable Member leader, int... voters) {
        table.setView(
                partitionId,
                new PartitionView(
                        leader,
                        1024,
                        1,
                        1,
                        1,
                        IntStream.of(voters).mapToObj(ClusterConnectivityTest::member).toList(),
                        1));
    }

    private void hear(int... nodes) {
        IntStream.of(nodes).forEach(node -> signs.onMessage(node, 5 * SECOND));
    }

    /** Lets all nodes be silent for long, then hears only these. */
    private void hearOnly(int... nodes) {
        signs.onTick(7 * SECOND, Set.of(1, 2, 3, 4), /* isTold= */ false);
        hear(nodes);
    }

    private int unheard() {
        return connectivity.firstUnheard(new int[] {0, 1});
    }

    @Test
    void leadersAndMostNodesAreHeard_nothingIsMissed() {
        show(0, member(OWN), 0, 1, 2);
        show(1, member(3), 0, 3, 4);
        hearOnly(1, 3);
        assertThat(unheard()).isEqualTo(Connectivity.COMPLETE);
    }

    @Test
    void mostNodesAreNotHeard_anyPartitionMayBeLedByThem() {
        show(0, member(OWN), 0, 1, 2);
        show(1, member(1), 0, 1, 4);
        hearOnly(1);
        assertThat(unheard()).isEqualTo(0);
    }

    /** Two nodes do not hear each other, but both hear the others. */
    @Test
    void leaderIsNotHeard_itsPartitionIsTold() {
        show(0, member(OWN), 0, 1, 2);
        show(1, /* leader= */ null, 0, 3, 4);
        assertThat(unheard()).isEqualTo(1);
    }

    @Test
    void mostNodesOfAPartitionHaveEnded_itHasNoLeaderThatCouldBeHeard() {
        show(0, member(OWN), 0, 1, 2);
        show(1, /* leader= */ null, 0, 3, 4);
        signs.onGone(3);
        assertThat(unheard()).as("the others can elect one").isEqualTo(1);
        signs.onGone(4);
        assertThat(unheard()).isEqualTo(Connectivity.COMPLETE);
    }

    @Test
    void mostNodesOfAPartitionAreSilent_theyMayHaveALeader() {
        show(0, member(OWN), 0, 1, 2);
        show(1, /* leader= */ null, 0, 3, 4);
        hearOnly(1, 2);
        signs.onGone(3);
        signs.onGone(4);
        assertThat(unheard()).isEqualTo(1);
    }
}
