package io.sierra.cluster;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.sierra.cluster.remote.NodeReader;
import io.sierra.protocol.event.NewEvent;
import io.sierra.protocol.id.StreamId;
import io.sierra.protocol.reply.AppendResult;
import io.sierra.protocol.reply.Failure;
import io.sierra.protocol.version.ExpectedVersion;
import io.sierra.storage.StoreOptions;
import io.sierra.storage.bucket.EraseStatus;
import io.sierra.storage.io.MemoryDevice;
import io.sierra.storage.read.EventReader;
import io.sierra.storage.read.ExpiryTombstoneFactory;
import io.sierra.storage.read.NewTombstone;
import io.sierra.testing.PollingSupport;
import io.sierra.testing.SystemTest;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.time.Instant;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Deleting a stream frees the full disks of a three-node cluster. */
@SystemTest
final class FullDiskClusterTest {
    private static final int NODES = 3;
    private static final long MIB = 1 << 20;
    private static final long RESERVE = 32 * MIB;
    private static final StreamId LOG = StreamId.of("客户-log");

    @TempDir Path directory;
    private final AtomicLong skippedMillis = new AtomicLong();

    private static AppendResult append(LocalNode node, StreamId stream) throws Exception {
        byte[] payload = new byte[50_000];
        Arrays.fill(payload, (byte) 'x');
        return TestCluster.append(
                node,
                stream.defaultPartitionKey(),
                new NewEvent(
                        stream,
                        "Line".getBytes(UTF_8),
                        null,
                        ExpectedVersion.any(),
                        NewEvent.NOW,
                        payload,
                        new byte[0]));
    }

    /** If the other disks are larger, node 2 fills first and lags behind the tombstone. */
    @ParameterizedTest(name = "the other disks are {0} MiB larger")
    @ValueSource(ints = {0, 24})
    void streamDeletion_onFullDisks_letsAllNodesResumeAppends(int largerMebibytes)
            throws Exception {
        try (TestCluster cluster = new TestCluster(directory, NODES)) {
            List<MemoryDevice> disks = start(cluster);
            LocalNode node = cluster.node(0);
            for (int i = 0; i < NODES; i++) {
                disks.get(i).setUsableBytes(RESERVE + (6 + (i < 2 ? largerMebibytes : 0)) * MIB);
            }
            AppendResult result = append(node, LOG);
            while (!(result instanceof AppendResult.Refused(Failure.DiskFull _))) {
                result = append(node, LOG);
            }

            deleteLog(node);

            awaitCompaction(node, disks);
            while (!(append(node, StreamId.of("order-1")) instanceof AppendResult.Appended)) {
                PollingSupport.pause(); // until the nodes learn that space was freed
            }
            for (int i = 0; i < NODES; i++) {
                EventReader reader = cluster.node(i).reader();
                assertThat(reader.firstVersion(LOG, LOG.defaultPartitionKey(), reader.watermark(0)))
                        .isEqualTo(-1);
            }
        }
    }

    /** The leader has space, so its log still has the deleted events. */
    @Test
    void streamDeletion_letsASingleFullReplicaCatchUp() throws Exception {
        try (TestCluster cluster = new TestCluster(directory, NODES)) {
            List<MemoryDevice> disks = start(cluster);
            disks.get(2).setUsableBytes(RESERVE + 6 * MIB);
            LocalNode node = cluster.node(0);
            while (node.reader().watermark(0) < 400) {
                append(node, LOG);
            }

            deleteLog(node);

            assertThat(node.awaitLatestEnd(0)).isNull();
            long end = node.reader().watermark(0);
            NodeReader replica = cluster.node(2).reader();
            TestCluster.await(
                    "node 2 has caught up",
                    () -> replica.isLocal(0) && replica.watermark(0) == end);
            awaitCompaction(node, disks);
        }
    }

    private void awaitCompaction(LocalNode node, List<MemoryDevice> disks) throws Exception {
        TestCluster.await(
                "every full disk is compacted without the usual delay",
                () -> disks.stream().allMatch(FullDiskClusterTest::hasSpace));
        // A replica may free its space before the tombstone arrives, which then waits as usual.
        TestCluster.await(
                "every node has caught up and compacted",
                () -> {
                    skippedMillis.addAndGet(StoreOptions.DEFAULT_ERASE_DELAY_MILLIS);
                    return node.storeStatus().eraseStatusByNode(null).stream()
                            .allMatch(one -> EraseStatus.NOTHING.equals(one.status()));
                });
    }

    private static boolean hasSpace(MemoryDevice disk) {
        try {
            return disk.usableBytes() > RESERVE + 2 * MIB;
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private List<MemoryDevice> start(TestCluster cluster) throws Exception {
        cluster.clock = () -> Instant.now().plusMillis(skippedMillis.get());
        cluster.store = cluster.store.withPartitioning(1, 1).withSegmentSizeBytes(2 * MIB);
        List<MemoryDevice> disks = Stream.generate(MemoryDevice::new).limit(NODES).toList();
        for (int i = 0; i < NODES; i++) {
            cluster.start(i, disks.get(i));
        }
        LocalNode node = cluster.node(0);
        TestCluster.await(
                "all nodes vote",
                () ->
                        Objects.requireNonNull(node.cluster()).status().partitions().stream()
                                .allMatch(partition -> partition.voters().size() == NODES));
        return disks;
    }

    private static void deleteLog(LocalNode node) throws Exception {
        assertThat(node.awaitLatestEnd(0)).isNull();
        NewTombstone tombstone =
                Objects.requireNonNull(
                        ExpiryTombstoneFactory.createTrimAll(
                                node.reader(),
                                0,
                                LOG,
                                LOG.defaultPartitionKey(),
                                node.reader().watermark(0),
                                null,
                                null));
        assertThat(TestCluster.append(node, tombstone.partitionKey(), tombstone.event()))
                .isInstanceOf(AppendResult.Appended.class);
    }
}
