package io.sierra.cluster;

import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIOException;

import io.sierra.cluster.membership.NodeIdentity;
import io.sierra.cluster.status.ClusterStatus;
import io.sierra.protocol.reply.AppendResult;
import io.sierra.protocol.version.ExpectedVersion;
import io.sierra.storage.EventStore;
import io.sierra.testing.IntegrationTest;
import io.sierra.testing.SystemTest;
import java.io.IOException;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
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
        ClusterStatus status = requireNonNull(node.cluster()).status();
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

    @Test
    @SystemTest
    void nodeWithoutItsIdentity_actsAloneOnlyAfterARecovery() throws Exception {
        try (TestCluster cluster = new TestCluster(directory, NODES)) {
            cluster.startAll();
            awaitCopies(cluster);
            append(cluster.node(0), EVENTS);
            for (int i = 0; i < NODES; i++) {
                cluster.stop(i);
            }
            Path data = cluster.options(0).directory();
            Files.writeString(data.resolve(NodeIdentity.PATH), "{}");
            assertThatIOException()
                    .isThrownBy(() -> cluster.start(0))
                    .withMessageContaining("is corrupt");
            assertThatIOException()
                    .isThrownBy(() -> EventStore.open(data, cluster.store))
                    .withMessageContaining("belongs to a cluster node");
            loseIdentityOfNode0(cluster);

            try (SingleNodeRecovery survivor = SingleNodeRecovery.open(data)) {
                survivor.leaveCluster();
            }
            try (LocalNode single = openAsSingleServer(cluster)) {
                append(single, EVENTS);
            }
            append(cluster.start(0), EVENTS);

            cluster.stop(0);
            loseIdentityOfNode0(cluster); // a recovery counts only once
        }
    }

    @Test
    @SystemTest
    void copyWithoutClusterFiles_runsAloneButFoundsAClusterOnlyAfterARecovery() throws Exception {
        try (TestCluster cluster = new TestCluster(directory, NODES)) {
            cluster.startAll();
            awaitCopies(cluster);
            for (int i = 0; i < NODES; i++) {
                cluster.stop(i);
            }
            Path data = cluster.options(0).directory();
            try (DirectoryStream<Path> files = Files.newDirectoryStream(data, "cluster*")) {
                for (Path file : files) {
                    Files.delete(file); // as restored by a release before 0.5.0
                }
            }

            EventStore.open(data, cluster.store).close();
            try (LocalNode single = openAsSingleServer(cluster)) {
                append(single, EVENTS);
            }
            assertThatIOException()
                    .isThrownBy(() -> cluster.start(0))
                    .withMessageContaining("`sierradb cluster recover --dir " + data + "`");

            try (SingleNodeRecovery survivor = SingleNodeRecovery.open(data)) {
                survivor.leaveCluster();
            }
            append(cluster.start(0), EVENTS);
        }
    }

    private static void loseIdentityOfNode0(TestCluster cluster) throws IOException {
        Path data = cluster.options(0).directory();
        Files.delete(data.resolve(NodeIdentity.PATH));
        List<ThrowingCallable> starts =
                List.of(
                        () -> cluster.start(0),
                        () -> openAsSingleServer(cluster),
                        () -> EventStore.open(data, cluster.store));
        for (ThrowingCallable start : starts) {
            assertThatIOException()
                    .isThrownBy(start)
                    .withMessageContaining("cluster.json is missing");
        }
    }

    private static LocalNode openAsSingleServer(TestCluster cluster) throws IOException {
        return LocalNode.open(
                NodeOptions.in(cluster.options(0).directory()).withStore(cluster.store));
    }
}
