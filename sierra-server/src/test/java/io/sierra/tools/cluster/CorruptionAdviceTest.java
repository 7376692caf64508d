package io.sierra.tools.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import io.sierra.testing.LongRunningTest;
import io.sierra.testing.SystemTest;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Follows each advice of {@code cluster status} about corruption literally, until all nodes have
 * equal events. Even partitions are in one bucket, and odd partitions in the other.
 */
@SystemTest
@Timeout(300)
@SuppressWarnings("NullAway.Init") // each test starts its cluster
final class CorruptionAdviceTest {
    private static final String LOSSLESS = "the other nodes hold every intact event of node ";
    private static final int EVENTS = 12;

    /** Enough events to seal a segment. */
    private static final int MANY_EVENTS = 150;

    @TempDir private Path home;
    private CorruptedCluster cluster;
    private OperatedCluster operated;

    private void start(int nodeCount, int events, int... partitionIds) throws Exception {
        cluster = new CorruptedCluster(home, nodeCount);
        operated = cluster.operated;
        cluster.append(events, partitionIds);
    }

    /** Leaves a stopped cluster of three nodes. */
    private void prepare() throws Exception {
        start(3, EVENTS, 0, 1);
        cluster.stopAll();
    }

    @AfterEach
    void close() {
        cluster.close();
    }

    /** Starts all nodes, and returns the reports whose steps have led to equal events. */
    private List<String> startAndFollow() throws Exception {
        cluster.start(cluster.allNodes());
        return follow();
    }

    private List<String> follow() throws Exception {
        List<String> reports = new AdviceFollower(cluster, home).follow();
        cluster.assertEqualEvents();
        return reports;
    }

    private void acceptLoss(int node) {
        assertThat(cluster.runOnData(node, "repair --accept-loss --yes").exitCode()).isZero();
    }

    @Test
    @LongRunningTest
    void healing_resumesWhenAnotherNodeStarts() throws Exception {
        prepare();
        cluster.flip(0, 0, 2);
        cluster.start(0);
        operated.awaitStatus(0, 1, "healing resumes automatically");

        cluster.start(1, 2);
        assertThat(follow()).isEmpty();
    }

    @ParameterizedTest(name = "another node stops: {0}")
    @ValueSource(booleans = {false, true})
    @LongRunningTest
    void failingDisk_isReplaced_unlessAQuorumNeedsIt(boolean losesQuorum) throws Exception {
        start(3, MANY_EVENTS, 0);
        operated.succeed(0, "cluster status --wait=0");
        for (int i = 1; i <= 3; i++) {
            long expected = i;
            cluster.flip(1, 0, i);
            OperatedCluster.poll(
                    operated.nodes.node(1).storeStatus()::healingStatus,
                    it -> it.healedSegments() == expected);
        }
        cluster.flip(1, 0, 4);
        operated.awaitStatus(0, 0, "the disk is probably failing");

        if (losesQuorum) {
            operated.stop(2);
            OperatedCluster.poll(
                    operated.nodes.node(1).storeStatus()::healingStatus,
                    it -> it.problems().isEmpty());
            cluster.append(1, 0);
            cluster.start(2);
        }
        assertThat(follow()).hasSize(losesQuorum ? 0 : 1);
    }

    @Test
    @LongRunningTest
    void eventThatIsCorruptEverywhere_isTheOnlyLoss() throws Exception {
        start(3, MANY_EVENTS, 0);
        cluster.stopAll();
        for (int node : cluster.allNodes()) {
            cluster.flip(node, 0, 2);
            cluster.flip(node, 0, 10 + 2 * node);
        }
        cluster.start(cluster.allNodes());
        operated.awaitStatus(0, 1, "no replica can supply the data");

        operated.stop(cluster.allNodes());
        for (int node : cluster.allNodes()) {
            acceptLoss(node);
        }
        cluster.expectLoss(0, 2);
        assertThat(startAndFollow()).hasSize(3).allMatch(it -> it.contains(LOSSLESS));
    }

    @Test
    @LongRunningTest
    void unhealableNode_isEmptied_onceAllOtherNodesAreUp() throws Exception {
        prepare();
        cluster.loseRange(0, 0, EVENTS - 2);
        cluster.start(0, 1);
        assertThat(operated.awaitStatus(0, 1, "node 2 is down or does not answer"))
                .contains("cannot heal this data safely", "Do not empty node 0");

        cluster.start(2);
        assertThat(follow()).singleElement().asString().doesNotContain("recover-partitions");
    }

    @ParameterizedTest(name = "on {0} nodes")
    @ValueSource(ints = {1, 2})
    @LongRunningTest
    void missingBucket_isCopiedToAnEmptyNode(int nodes) throws Exception {
        prepare();
        for (int node = 0; node < nodes; node++) {
            cluster.deleteBucket(node, 0);
        }

        assertThat(startAndFollow()).hasSize(nodes).allMatch(it -> it.contains(LOSSLESS));
    }

    @Test
    @LongRunningTest
    void bucketThatAllNodesLose_returnsFromTheBackupOfOneNode() throws Exception {
        prepare();
        Path backup = home.resolve("backup");
        assertThat(cluster.runOnData(1, "backup " + backup).exitCode()).isZero();
        for (int node : cluster.allNodes()) {
            cluster.deleteBucket(node, 0);
        }
        assertThat(cluster.runOnData(1, "repair --yes --from " + backup).out())
                .contains("any later data is not in the given backups");

        assertThat(startAndFollow().getFirst()).contains("has no intact replica");
    }

    /** Each node that keeps its data is the only survivor of the other node's missing bucket. */
    @Test
    @LongRunningTest
    void missingBuckets_meetADiskReplacement() throws Exception {
        prepare();
        cluster.deleteBucket(0, 0);
        cluster.deleteBucket(1, 1);
        operated.moveAway(2);

        assertThat(startAndFollow()).isNotEmpty();
    }

    @Test
    @LongRunningTest
    void twoUnhealableNodes_areDeclaredLostTogether() throws Exception {
        prepare();
        for (int id = 0; id < 2; id++) {
            cluster.loseRange(0, id, 2);
            cluster.loseRange(1, id, EVENTS - 2);
        }

        assertThat(startAndFollow().getLast()).contains(LOSSLESS, "recover-partitions --lost");
    }

    @ParameterizedTest(name = "corrupt bucket of node 1: {0}")
    @ValueSource(ints = {0, 1})
    @LongRunningTest
    void twoUnhealableNodes_thatShareIntactPartitions(int partitionId) throws Exception {
        prepare();
        cluster.loseRange(0, 0, EVENTS - 2);
        cluster.loseRange(1, partitionId, EVENTS - 2);

        assertThat(startAndFollow()).hasSize(2).allMatch(it -> it.contains(LOSSLESS));
    }

    @Test
    @LongRunningTest
    void unhealableNode_meetsADiskReplacement() throws Exception {
        prepare();
        cluster.loseRange(1, 0, EVENTS - 2);
        operated.moveAway(2);

        assertThat(startAndFollow())
                .singleElement()
                .asString()
                .contains(LOSSLESS + 1, "recover-partitions --lost 1");
    }

    @Test
    void laggingSurvivor_getsTheExportedEvents() throws Exception {
        start(3, EVENTS, 0, 1);
        operated.succeed(0, "cluster status --wait=0");
        operated.stop(2);
        cluster.append(EVENTS, 0);
        operated.stop(0, 1);
        cluster.loseRange(0, 0, EVENTS + 2);
        cluster.loseRange(1, 0, EVENTS + 6);
        cluster.start(2, 0, 1);

        assertThat(follow().getFirst())
                .contains("Keep the data directories", "partition 0: sequences");
    }

    @Test
    @LongRunningTest
    void threeUnhealableNodes_combineTheirEvents() throws Exception {
        prepare();
        for (int node : cluster.allNodes()) {
            cluster.loseRange(node, 0, 1 + 3 * node);
        }

        assertThat(startAndFollow().getFirst()).contains("has no intact replica");
    }

    @Test
    @LongRunningTest
    void fiveNodes_withTwoUnhealableNodes() throws Exception {
        start(5, EVENTS, 0, 1, 2, 3, 4, 5, 6, 7);
        List<Integer> voters = cluster.votersOf(0);
        cluster.stopAll();
        cluster.loseRange(voters.get(0), 0, EVENTS - 2);
        cluster.loseRange(voters.get(1), 0, EVENTS - 2);

        assertThat(startAndFollow()).isNotEmpty().allMatch(it -> it.contains(LOSSLESS));
    }

    @Test
    void acceptedGap_isRefilled() throws Exception {
        prepare();
        cluster.flip(1, 0, 2);
        acceptLoss(1);
        cluster.start(cluster.allNodes());
        operated.awaitStatus(0, 0, "node 1 skips events that another replica has");

        assertThat(follow()).singleElement().asString().contains("partition 0: sequences 2 to 2");
    }

    /** Idle partitions get guessed gaps, which conflict with the intact node. */
    @Test
    @LongRunningTest
    void lossesThatTwoNodesHaveAccepted_areUndone() throws Exception {
        prepare();
        cluster.loseRange(0, 0, 2);
        cluster.loseRange(1, 0, 8);
        acceptLoss(0);
        acceptLoss(1);

        assertThat(startAndFollow()).isNotEmpty();
    }
}
