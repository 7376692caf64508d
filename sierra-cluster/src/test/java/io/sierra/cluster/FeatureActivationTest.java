package io.sierra.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import io.sierra.cluster.status.ClusterStatus;
import io.sierra.protocol.event.NewEvent;
import io.sierra.protocol.id.PartitionKey;
import io.sierra.protocol.id.StreamId;
import io.sierra.protocol.reply.AppendResult;
import io.sierra.protocol.version.ExpectedVersion;
import io.sierra.storage.SegmentCodec;
import io.sierra.storage.StoreOptions;
import io.sierra.storage.meta.FormatFeatures;
import io.sierra.testing.SystemTest;
import java.nio.file.Path;
import java.util.Objects;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests how a three-node cluster enables a store feature that older releases cannot read. */
@SystemTest
final class FeatureActivationTest {
    private static final int NODES = 3;

    private static final StreamId USERS = StreamId.of("$users");

    @TempDir Path directory;

    private static AppendResult appendLongId(TestCluster cluster, int node) throws Exception {
        return TestCluster.append(
                cluster.node(node), "客户".repeat(20), new ExpectedVersion.Any(), null);
    }

    private static void awaitLast(TestCluster cluster, boolean isUp) throws InterruptedException {
        TestCluster.await(
                "node 0 knows whether node 2 is up",
                () -> {
                    ClusterStatus status =
                            Objects.requireNonNull(cluster.node(0).cluster()).status();
                    return status.nodes().getLast().isUp() == isUp
                            && status.partitions().stream()
                                    .allMatch(p -> p.voters().size() == NODES);
                });
    }

    private static AppendResult appendToUsers(TestCluster cluster, PartitionKey key)
            throws Exception {
        byte[] name = {'E'};
        NewEvent event =
                new NewEvent(
                        USERS, name, null, new ExpectedVersion.Any(), NewEvent.NOW, name, name);
        return TestCluster.append(cluster.node(0), key, event);
    }

    @Test
    void firstUseOfEachFeature_needsOnlyAQuorum_andReachesTheOtherNodeLater() throws Exception {
        try (TestCluster cluster = new TestCluster(directory, NODES)) {
            cluster.store = cluster.store.withSegmentSizeBytes(StoreOptions.MIN_SEGMENT_BYTES);
            cluster.startAll();
            awaitLast(cluster, true);
            cluster.stop(2);
            awaitLast(cluster, false);

            assertThat(appendLongId(cluster, 0)).isInstanceOf(AppendResult.Appended.class);
            takeOverSystemStream(cluster);
            compressASegment(cluster.node(0));

            cluster.start(2);
            Set<String> used =
                    Set.of(
                            FormatFeatures.LONG_IDS,
                            FormatFeatures.TAKEOVERS,
                            FormatFeatures.COMPRESSED);
            for (int index = 0; index < NODES; index++) {
                LocalNode node = cluster.node(index);
                TestCluster.await(
                        "the node has the features", () -> node.features().containsAll(used));
            }
            assertThat(cluster.node(1).storeStatus().compressionStatus().compressedSegments())
                    .isZero();
        }
    }

    private static void takeOverSystemStream(TestCluster cluster) throws Exception {
        PartitionKey own = USERS.defaultPartitionKey();
        PartitionKey stray =
                new PartitionKey(~own.mostSignificantBits(), own.leastSignificantBits());
        assertThat(appendToUsers(cluster, stray)).isInstanceOf(AppendResult.Appended.class);
        assertThat(appendToUsers(cluster, own)).isInstanceOf(AppendResult.Appended.class);
    }

    private static void compressASegment(LocalNode node) throws Exception {
        node.maintenance().startCompression(SegmentCodec.ZSTD);
        NewEvent event = NewEvent.of("order-1", "E", "x".repeat(20_000));
        PartitionKey key = event.streamId().defaultPartitionKey();
        for (int stored = 0; stored < 25; ) {
            stored += TestCluster.append(node, key, event) instanceof AppendResult.Appended ? 1 : 0;
        }
        TestCluster.await(
                "compression starts",
                () -> node.storeStatus().compressionStatus().compressedSegments() > 0);
    }
}
