package io.sierra.cluster.health;

import static org.assertj.core.api.Assertions.assertThat;

import io.sierra.cluster.commit.LeaderConnectivity;
import io.sierra.cluster.partition.Member;
import io.sierra.cluster.remote.PartitionMetadataCache;
import io.sierra.cluster.replica.ReplicaStateTable;
import io.sierra.cluster.replica.ReplicaStateView;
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

    private long now = 5 * SECOND;
    private final ReplicaStateTable table = new ReplicaStateTable(2);
    private final HeartbeatMonitor heartbeats = new HeartbeatMonitor(NODES, _ -> {}, _ -> {});
    private final ClusterConnectivity connectivity =
            new ClusterConnectivity(
                    OWN,
                    new PartitionMetadataCache(member(OWN), table, 2, _ -> null),
                    heartbeats,
                    () -> Set.of(0, 1, 2, 3, 4),
                    (_, _) -> false,
                    Duration.ofSeconds(10),
                    () -> now);

    ClusterConnectivityTest() {
        hear(1, 2, 3, 4);
    }

    private static Member member(int node) {
        return new Member(node, /* incarnation= */ 7);
    }

    private void show(int partitionId, @Nullable Member leader, int... voters) {
        table.setReplicaState(
                partitionId,
                new ReplicaStateView(
                        leader,
                        1024,
                        1,
                        1,
                        1,
                        IntStream.of(voters).mapToObj(ClusterConnectivityTest::member).toList(),
                        1,
                        /* lag= */ 0,
                        /* conflict= */ null));
    }

    private void hear(int... nodes) {
        IntStream.of(nodes).forEach(node -> heartbeats.onMessage(node, 5 * SECOND));
    }

    /** Lets all nodes time out, then delivers a message from each of the given nodes. */
    private void hearOnly(int... nodes) {
        heartbeats.onTick(7 * SECOND, Set.of(1, 2, 3, 4));
        hear(nodes);
    }

    private int unheard() {
        return connectivity.firstUnreachablePartition(new int[] {0, 1});
    }

    @Test
    void leadersAndMajorityReachable_noPartitionIsUnreachable() {
        show(0, member(OWN), 0, 1, 2);
        show(1, member(3), 0, 3, 4);
        hearOnly(1, 3);
        assertThat(unheard()).isEqualTo(LeaderConnectivity.COMPLETE);
    }

    @Test
    void node_isCutOffAfterTheTimeout_untilItHearsAMajority() {
        connectivity.onTick(now);
        hearOnly(1);
        now += 9 * SECOND;
        connectivity.onTick(now);
        assertThat(connectivity.isIsolated()).isFalse();

        now += SECOND;
        assertThat(connectivity.isIsolated()).isTrue();

        hear(2);
        connectivity.onTick(now);
        assertThat(connectivity.isIsolated()).isFalse();
    }

    @Test
    void startedNode_isCutOffOnlyAfterTheTimeout() {
        hearOnly(1);
        connectivity.onTick(now);
        now += 9 * SECOND;
        connectivity.onTick(now);
        assertThat(connectivity.isIsolated()).isFalse();
        assertThat(connectivity.initialConnectivity()).isNotDone();

        now += SECOND;
        connectivity.onTick(now);
        assertThat(connectivity.isIsolated()).isTrue();
        assertThat(connectivity.initialConnectivity()).isDone();
    }

    @Test
    void startedNode_waitsOnlyUntilItHearsAMajority() {
        assertThat(connectivity.initialConnectivity()).isNotDone();

        connectivity.onTick(now);

        assertThat(connectivity.initialConnectivity()).isDone();
        assertThat(connectivity.isIsolated()).isFalse();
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
        heartbeats.onDisconnected(3);
        assertThat(unheard()).as("the others can elect one").isEqualTo(1);
        heartbeats.onDisconnected(4);
        assertThat(unheard()).isEqualTo(LeaderConnectivity.COMPLETE);
    }

    @Test
    void majorityOfVotersSilent_partitionIsReportedAsUnreachable() {
        show(0, member(OWN), 0, 1, 2);
        show(1, /* leader= */ null, 0, 3, 4);
        hearOnly(1, 2);
        heartbeats.onDisconnected(3);
        heartbeats.onDisconnected(4);
        assertThat(unheard()).isEqualTo(1);
    }
}
