package io.sierra.cluster.writers.internal.health;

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

/** Tests the connectivity of node 0 of five, which replicates both partitions. */
final class ClusterConnectivityTest {
    private static final int NODES = 5;
    private static final int OWN = 0;
    private static final long SECOND = 1_000_000_000;

    private final PartitionTable table = new PartitionTable(2);
    private final HeartbeatMonitor heartbeats = new HeartbeatMonitor(NODES, _ -> {}, _ -> {});
    private final ClusterConnectivity connectivity =
            new ClusterConnectivity(
                    OWN,
                    new KnownPartitions(member(OWN), table, 2),
                    heartbeats,
                    () -> Set.of(0, 1, 2, 3, 4),
                    (_, _) -> false,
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
        IntStream.of(nodes).forEach(node -> heartbeats.onMessage(node, 5 * SECOND));
    }

    /** Lets all nodes time out, then delivers a message from each of the given nodes. */
    private void hearOnly(int... nodes) {
        heartbeats.onTick(7 * SECOND, Set.of(1, 2, 3, 4), /* isSending= */ false);
        hear(nodes);
    }

    private int unheard() {
        return connectivity.firstUnheard(new int[] {0, 1});
    }

    @Test
    void leadersAndMajorityReachable_noPartitionIsUnreachable() {
        show(0, member(OWN), 0, 1, 2);
        show(1, member(3), 0, 3, 4);
        hearOnly(1, 3);
        assertThat(unheard()).isEqualTo(Connectivity.COMPLETE);
    }

    @Test
    void majorityUnreachable_reportsFirstPartitionAsUnreachable() {
        show(0, member(OWN), 0, 1, 2);
        show(1, member(1), 0, 1, 4);
        hearOnly(1);
        assertThat(unheard()).isEqualTo(0);
    }

    /** Node 0 cannot reach the leader, although both can reach the other nodes. */
    @Test
    void leaderUnreachable_reportsItsPartitionAsUnreachable() {
        show(0, member(OWN), 0, 1, 2);
        show(1, /* leader= */ null, 0, 3, 4);
        assertThat(unheard()).isEqualTo(1);
    }

    @Test
    void majorityOfVotersExited_partitionIsNotReportedAsUnreachable() {
        show(0, member(OWN), 0, 1, 2);
        show(1, /* leader= */ null, 0, 3, 4);
        heartbeats.onGone(3);
        assertThat(unheard()).as("the others can elect one").isEqualTo(1);
        heartbeats.onGone(4);
        assertThat(unheard()).isEqualTo(Connectivity.COMPLETE);
    }

    @Test
    void majorityOfVotersSilent_partitionIsReportedAsUnreachable() {
        show(0, member(OWN), 0, 1, 2);
        show(1, /* leader= */ null, 0, 3, 4);
        hearOnly(1, 2);
        heartbeats.onGone(3);
        heartbeats.onGone(4);
        assertThat(unheard()).isEqualTo(1);
    }
}
