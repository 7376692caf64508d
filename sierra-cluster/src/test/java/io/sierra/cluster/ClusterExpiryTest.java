package io.sierra.cluster;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.sierra.cluster.status.NodeErasureStatus;
import io.sierra.protocol.event.NewEvent;
import io.sierra.protocol.id.PartitionKey;
import io.sierra.protocol.id.PartitionKeyRule;
import io.sierra.protocol.id.StreamId;
import io.sierra.protocol.reply.AppendResult;
import io.sierra.protocol.version.ExpectedVersion;
import io.sierra.storage.read.ExpiryTombstoneFactory;
import io.sierra.storage.read.NewTombstone;
import io.sierra.testing.SystemTest;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests that lagging replicas receive one placeholder entry per range of expired entries. */
@SystemTest
final class ClusterExpiryTest {
    private static final int NODES = 3;
    private static final StreamId SENSOR = StreamId.of("{客户}sensor");
    private static final StreamId DELETED = StreamId.of("{客户}größe");
    private static final StreamId ORDER = StreamId.of("{客户}order");

    @TempDir Path directory;

    private static PartitionKey key() {
        return PartitionKeyRule.TAG.keyOf(SENSOR);
    }

    private static int partitionId(LocalNode node) {
        return node.partitioning().partitionOf(key());
    }

    /** Appends one event and returns its stream version. */
    private static long append(LocalNode node, StreamId stream, ExpectedVersion expected)
            throws Exception {
        NewEvent event =
                new NewEvent(
                        stream,
                        "Measured".getBytes(UTF_8),
                        /* id= */ null,
                        expected,
                        NewEvent.NOW,
                        new byte[200],
                        new byte[0]);
        AppendResult result = TestCluster.append(node, key(), event);
        assertThat(result).isInstanceOf(AppendResult.Appended.class);
        return ((AppendResult.Appended) result).events().getFirst().streamVersion();
    }

    private static void append(LocalNode node, StreamId stream, int count) throws Exception {
        for (int i = 0; i < count; i++) {
            append(node, stream, ExpectedVersion.any());
        }
    }

    private static void trim(LocalNode node, StreamId stream, long beforeVersion) throws Exception {
        int id = partitionId(node);
        NewTombstone tombstone =
                Objects.requireNonNull(
                        ExpiryTombstoneFactory.createTrim(
                                node.reader(),
                                id,
                                stream,
                                key(),
                                node.reader().watermark(id),
                                beforeVersion,
                                null,
                                null));
        assertThat(TestCluster.append(node, tombstone.partitionKey(), tombstone.event()))
                .isInstanceOf(AppendResult.Appended.class);
    }

    private static List<Long> versions(LocalNode node, StreamId stream) throws IOException {
        List<Long> versions = new ArrayList<>();
        node.reader()
                .scanStream(
                        stream,
                        key(),
                        0,
                        Long.MAX_VALUE,
                        Long.MAX_VALUE,
                        node.reader().watermark(partitionId(node)),
                        event -> versions.add(event.streamVersion()));
        return versions;
    }

    private static void awaitDone(LocalNode asked, int nodes) throws InterruptedException {
        TestCluster.await(
                "the files are written again",
                () ->
                        asked.storeStatus().eraseStatusByNode(null).stream()
                                        .map(NodeErasureStatus::status)
                                        .filter(status -> status != null && status.waiting() == 0)
                                        .count()
                                == nodes);
    }

    private static void awaitVoter(TestCluster cluster, int node) throws InterruptedException {
        LocalNode asked = cluster.node(node);
        TestCluster.await(
                "it votes",
                () ->
                        Objects.requireNonNull(asked.cluster()).status().partitions().stream()
                                .allMatch(partition -> partition.voters().size() == NODES));
        awaitDone(asked, NODES);
    }

    /** Unless wiped, node 2 already has the start of the expired range and needs only the rest. */
    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void laggingReplica_receivesExpiredRanges_andReplicatesThemOnward(boolean isWiped)
            throws Exception {
        try (TestCluster cluster = new TestCluster(directory, NODES)) {
            cluster.store = cluster.store.withPartitioning(2, 1).withEraseDelayMillis(0);
            cluster.startAll();
            awaitVoter(cluster, 2);
            append(cluster.node(0), SENSOR, 1);
            trim(cluster.node(0), SENSOR, 1); // the first tombstone requires all nodes
            awaitDone(cluster.node(0), NODES);
            append(cluster.node(2), SENSOR, 10);
            cluster.stop(2);
            if (isWiped) {
                cluster.wipe(2);
            }
            append(cluster.node(0), SENSOR, 20);
            append(cluster.node(0), DELETED, 5);
            append(cluster.node(0), ORDER, 1);
            append(cluster.node(0), SENSOR, 10);
            trim(cluster.node(0), SENSOR, 39);
            trim(cluster.node(0), DELETED, 5);
            awaitDone(cluster.node(0), NODES - 1);
            for (int node = 0; node < 2; node++) {
                cluster.stop(node); // clears the cache of recent entries
                cluster.start(node);
            }

            cluster.start(2);
            awaitVoter(cluster, 2);
            cluster.stop(0);
            cluster.wipe(0);
            cluster.start(0);
            awaitVoter(cluster, 0);
            cluster.stop(1);

            assertThat(append(cluster.node(2), DELETED, ExpectedVersion.empty())).isEqualTo(5);
            assertThat(append(cluster.node(0), ORDER, ExpectedVersion.at(0))).isOne();
            for (int node : new int[] {0, 2}) {
                assertThat(versions(cluster.node(node), SENSOR)).containsExactly(39L, 40L);
            }
            assertThat(versions(cluster.node(0), DELETED)).containsExactly(5L);
        }
    }
}
