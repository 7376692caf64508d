package io.sierra.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import io.sierra.protocol.event.NewEvent;
import io.sierra.protocol.id.PartitionKey;
import io.sierra.protocol.id.StreamId;
import io.sierra.protocol.reply.AppendResult;
import io.sierra.protocol.reply.Failure;
import io.sierra.protocol.version.ExpectedVersion;
import io.sierra.storage.EventStore;
import io.sierra.storage.Features;
import io.sierra.storage.SegmentCodec;
import io.sierra.storage.StoreOptions;
import io.sierra.testing.SystemTest;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.Callable;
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

    private static Set<String> featuresOf(TestCluster cluster, int node) throws IOException {
        return EventStore.meta(cluster.options(node).directory()).orElseThrow().features();
    }

    private static void awaitLast(TestCluster cluster, boolean isUp) throws InterruptedException {
        TestCluster.await(
                "node 0 knows whether node 2 is up",
                () -> {
                    ClusterStatus status = Objects.requireNonNull(cluster.node(0).clusterStatus());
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
    void systemStreamTakeover_requiresAllNodesToBeUp() throws Exception {
        PartitionKey own = USERS.defaultPartitionKey();
        try (TestCluster cluster = new TestCluster(directory, NODES)) {
            cluster.startAll();
            awaitLast(cluster, true);
            PartitionKey stray =
                    new PartitionKey(~own.mostSignificantBits(), own.leastSignificantBits());
            assertThat(appendToUsers(cluster, stray)).isInstanceOf(AppendResult.Appended.class);
            cluster.stop(2);
            awaitLast(cluster, false);
            assertThat(appendToUsers(cluster, own)).asString().contains("until node 2");

            cluster.start(2);
            awaitLast(cluster, true);
            TestCluster.await(
                    "the stream is taken over",
                    () -> isAppended(() -> appendToUsers(cluster, own)));
            for (int node = 0; node < NODES; node++) {
                assertThat(featuresOf(cluster, node)).contains(Features.TAKEOVERS);
            }
        }
    }

    /** Used in a retry loop, because the leader may not know yet that all nodes are up. */
    private static boolean isAppended(Callable<AppendResult> append) {
        try {
            return append.call() instanceof AppendResult.Appended;
        } catch (Exception e) {
            throw new AssertionError(e);
        }
    }

    @Test
    void compression_startsOnceAllNodesHaveConfirmed() throws Exception {
        try (TestCluster cluster = new TestCluster(directory, NODES)) {
            cluster.store = cluster.store.withSegmentSizeBytes(StoreOptions.MIN_SEGMENT_BYTES);
            cluster.startAll();
            awaitLast(cluster, true);
            cluster.stop(2);
            awaitLast(cluster, false);
            LocalNode node = cluster.node(0);
            node.startCompression(SegmentCodec.ZSTD);
            NewEvent event = NewEvent.of("order-1", "E", "x".repeat(20_000));
            PartitionKey key = event.streamId().defaultPartitionKey();
            for (int stored = 0; stored < 25; ) {
                stored +=
                        TestCluster.append(node, key, event) instanceof AppendResult.Appended
                                ? 1
                                : 0;
            }

            TestCluster.await(
                    "compression waits",
                    () -> node.compressionStatus().problem().contains("until node 2"));
            assertThat(node.compressionStatus().compressedSegments()).isZero();
            assertThat(featuresOf(cluster, 0)).doesNotContain(Features.COMPRESSED);

            cluster.start(2);
            TestCluster.await(
                    "compression starts", () -> node.compressionStatus().compressedSegments() > 0);
            assertThat(featuresOf(cluster, 2)).contains(Features.COMPRESSED);
            assertThat(cluster.node(1).compressionStatus().compressedSegments()).isZero();
        }
    }

    @Test
    void firstUseOfFeature_requiresAllNodes_laterUsesOnlyAQuorum() throws Exception {
        try (TestCluster cluster = new TestCluster(directory, NODES)) {
            cluster.startAll();
            awaitLast(cluster, true);
            cluster.stop(2);
            awaitLast(cluster, false);
            assertThat(appendLongId(cluster, 0))
                    .isEqualTo(
                            new AppendResult.Refused(
                                    new Failure.InvalidArgument(
                                            "stream id must be at most 64 bytes in length until"
                                                + " node 2, which is down, has confirmed that it"
                                                + " supports this feature")));
            assertThat(featuresOf(cluster, 0)).doesNotContain(Features.LONG_IDS);

            cluster.start(2);
            awaitLast(cluster, true);
            TestCluster.await(
                    "the long id is accepted", () -> isAppended(() -> appendLongId(cluster, 0)));
            for (int node = 0; node < NODES; node++) {
                assertThat(featuresOf(cluster, node)).contains(Features.LONG_IDS);
            }

            cluster.stop(2);
            cluster.stop(0);
            cluster.start(0);
            assertThat(appendLongId(cluster, 0)).isInstanceOf(AppendResult.Appended.class);
        }
    }
}
