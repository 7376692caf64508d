package io.sierra.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import io.sierra.protocol.reply.AppendResult;
import io.sierra.protocol.version.ExpectedVersion;
import io.sierra.testing.IntegrationTest;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests that a surviving node founds a new cluster, which nodes with empty disks can join. */
@IntegrationTest
final class SingleNodeRecoveryTest {
    private static final int NODES = 3;
    private static final int EVENTS = 60;

    @TempDir Path directory;

    private static void append(LocalNode node, int events) throws Exception {
        for (int i = 0; i < events; i++) {
            assertThat(TestCluster.append(node, "s" + i, new ExpectedVersion.Any(), null))
                    .isInstanceOf(AppendResult.Appended.class);
        }
    }

    private static void awaitCopies(TestCluster cluster) throws InterruptedException {
        try {
            for (int i = 0; i < NODES; i++) {
                LocalNode node = cluster.node(i);
                TestCluster.await("each partition has its copies", () -> hasCopies(node));
            }
        } catch (AssertionError e) {
            throw new AssertionError(cluster.describe(), e);
        }
    }

    private static boolean hasCopies(LocalNode node) {
        ClusterStatus status = node.clusterStatus();
        return status != null
                && status.partitions().stream()
                        .allMatch(p -> p.leader() >= 0 && p.voters().size() == NODES);
    }

    @Test
    void lastSurvivingNode_foundsNewClusterThatEmptyNodesJoin() throws Exception {
        try (TestCluster cluster = new TestCluster(directory, NODES)) {
            cluster.startAll();
            awaitCopies(cluster);
            append(cluster.node(0), EVENTS);
            for (int i = 0; i < NODES; i++) {
                cluster.stop(i);
            }
            cluster.wipe(0);
            cluster.wipe(2);
            try (SingleNodeRecovery survivor =
                    SingleNodeRecovery.open(cluster.options(1).directory())) {
                survivor.leaveCluster();
            }
            cluster.startAll();
            awaitCopies(cluster);
            append(cluster.node(2), EVENTS);
        }
    }
}
