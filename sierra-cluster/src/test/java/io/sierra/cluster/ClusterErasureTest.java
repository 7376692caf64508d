package io.sierra.cluster;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.sierra.cluster.status.NodeErasureStatus;
import io.sierra.protocol.event.NewEvent;
import io.sierra.protocol.id.EventId;
import io.sierra.protocol.id.StreamId;
import io.sierra.protocol.reply.AppendResult;
import io.sierra.protocol.version.ExpectedVersion;
import io.sierra.storage.StoreOptions;
import io.sierra.storage.bucket.EraseStatus;
import io.sierra.storage.io.MemoryDevice;
import io.sierra.storage.read.EventReader;
import io.sierra.storage.read.NewTombstone;
import io.sierra.storage.testing.DiskContentSearcher;
import io.sierra.testing.SystemTest;
import java.io.IOException;
import java.nio.file.FileVisitResult;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.SimpleFileVisitor;
import java.nio.file.attribute.BasicFileAttributes;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.stream.LongStream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests that erased events are removed from the files of all nodes. */
@SystemTest
final class ClusterErasureTest {
    private static final int NODES = 3;
    private static final StreamId CUSTOMER = StreamId.of("客户-9");
    private static final String SECRET = "lives in Größe street 7";

    /** The secret as it appears when a file is read as ISO 8859-1. */
    private static final String SECRET_BYTES = new String(SECRET.getBytes(UTF_8), ISO_8859_1);

    @TempDir Path directory;

    private static void append(LocalNode node, String payload) throws Exception {
        append(node, payload, /* id= */ null);
    }

    private static void append(LocalNode node, String payload, @Nullable EventId id)
            throws Exception {
        NewEvent event =
                new NewEvent(
                        CUSTOMER,
                        "Moved".getBytes(UTF_8),
                        id,
                        new ExpectedVersion.Any(),
                        NewEvent.NOW,
                        new byte[0],
                        payload.getBytes(UTF_8));
        assertThat(TestCluster.append(node, CUSTOMER.defaultPartitionKey(), event))
                .isInstanceOf(AppendResult.Appended.class);
    }

    private static void eraseAll(LocalNode node) throws Exception {
        int partitionId = node.partitioning().partitionOf(CUSTOMER.defaultPartitionKey());
        TestCluster.await(
                "the node has caught up",
                () ->
                        node.awaitLatestEnd(partitionId) == null
                                && node.failureOf(partitionId) == null);
        NewTombstone tombstone =
                Objects.requireNonNull(
                        NewTombstone.createErasure(
                                node.reader(),
                                partitionId,
                                CUSTOMER,
                                CUSTOMER.defaultPartitionKey(),
                                node.reader().watermark(partitionId),
                                0,
                                Long.MAX_VALUE,
                                /* id= */ null,
                                /* user= */ null));
        assertThat(TestCluster.append(node, tombstone.partitionKey(), tombstone.event()))
                .isInstanceOf(AppendResult.Appended.class);
    }

    /** Returns the files of a node that contain the secret. */
    private List<Path> filesWithSecret(int node) {
        List<Path> found = new ArrayList<>();
        try {
            Files.walkFileTree(
                    directory.resolve("node" + node),
                    new SimpleFileVisitor<>() {
                        @Override
                        public FileVisitResult visitFile(Path file, BasicFileAttributes attributes)
                                throws IOException {
                            if (Files.readString(file, ISO_8859_1).contains(SECRET_BYTES)) {
                                found.add(file);
                            }
                            return FileVisitResult.CONTINUE;
                        }

                        @Override
                        public FileVisitResult visitFileFailed(Path file, IOException problem) {
                            return FileVisitResult.CONTINUE; // deleted meanwhile
                        }
                    });
        } catch (IOException e) {
            return List.of(directory); // deleted meanwhile, so make the caller retry
        }
        return found;
    }

    /** Replicates the secret to all nodes, then moves its partition away from one of them. */
    private void leaveAnOldCopy(TestCluster cluster) throws Exception {
        for (int i = 0; i < 10; i++) {
            append(cluster.node(i % NODES), SECRET + i);
        }
        for (int i = 0; i < NODES; i++) {
            int node = i;
            TestCluster.await("it has a copy", () -> !filesWithSecret(node).isEmpty());
        }
        cluster.copies = NODES - 1;
        for (int i = 0; i < NODES; i++) {
            cluster.stop(i);
            cluster.start(i);
        }
        TestCluster.await("a node has an old copy", () -> hasLeft(cluster));
    }

    @Test
    void formerReplica_reportsErasureAsPending_whileItStoresTheData() throws Exception {
        try (TestCluster cluster = new TestCluster(directory, NODES)) {
            cluster.startAll(); // compaction is delayed for an hour
            leaveAnOldCopy(cluster);

            eraseAll(cluster.node(0));

            for (int i = 0; i < NODES; i++) {
                LocalNode asked = cluster.node(i);
                TestCluster.await(
                        "all nodes have heard of the order",
                        () -> {
                            List<Integer> waiting = waiting(asked);
                            assertThat(waiting).doesNotContain(0);
                            return waiting.equals(List.of(1, 1, 1));
                        });
            }
        }
    }

    /** Returns the number of pending tombstones on each node; -1 where unknown. */
    private static List<Integer> waiting(LocalNode asked) {
        return asked.storeStatus().eraseStatusByNode(CUSTOMER).stream()
                .map(NodeErasureStatus::status)
                .map(status -> status == null ? -1 : status.waiting())
                .toList();
    }

    /** Starts a cluster whose last node stores the secret, and then fills that node's disk. */
    private static void fillLastNode(TestCluster cluster, MemoryDevice disk) throws Exception {
        cluster.store = cluster.store.withPartitioning(2, 1).withSegmentSizeBytes(1 << 20);
        cluster.start(0);
        cluster.start(1);
        LocalNode full = cluster.start(2, disk);
        append(full, SECRET, idOfAnotherPartition(full)); // returns once the local replica has it
        // A status request covers only the partitions in which the node is known to be a voter.
        for (int i = 0; i < NODES; i++) {
            LocalNode node = cluster.node(i);
            TestCluster.await(
                    "node " + i + " knows all voters",
                    () ->
                            Objects.requireNonNull(node.cluster()).status().partitions().stream()
                                    .allMatch(partition -> partition.voters().size() == NODES));
        }
        disk.setUsableBytes(0);
        // Filler events exceed the disk reserve, so the tombstone is stuck behind them.
        NewEvent filler =
                new NewEvent(
                        StreamId.of("filler"),
                        "Filled".getBytes(UTF_8),
                        null,
                        new ExpectedVersion.Any(),
                        NewEvent.NOW,
                        new byte[0],
                        new byte[100_000]);
        // Append once more after the stall, so that the full node certainly lacks an event.
        boolean wasStalled;
        do {
            wasStalled = !full.availability().stallReason().isEmpty();
            assertThat(TestCluster.append(cluster.node(0), CUSTOMER.defaultPartitionKey(), filler))
                    .isInstanceOf(AppendResult.Appended.class);
        } while (!wasStalled);
    }

    @Test
    void nodeWithFullDisk_doesNotReportErasureAsComplete() throws Exception {
        try (TestCluster cluster = new TestCluster(directory, NODES)) {
            cluster.store = cluster.store.withEraseDelayMillis(0);
            MemoryDevice disk = new MemoryDevice();
            fillLastNode(cluster, disk);

            eraseAll(cluster.node(0));

            for (int i = 0; i < NODES; i++) {
                assertThat(
                                cluster.node(i)
                                        .storeStatus()
                                        .eraseStatusByNode(CUSTOMER)
                                        .getLast()
                                        .status())
                        .isNull();
            }
            assertThat(cluster.node(2).storeStatus().eraseStatusByNode(null).getLast().problem())
                    .contains("has not caught up on that node");
            disk.setUsableBytes(Long.MAX_VALUE);
            TestCluster.await("all are done", () -> countDone(cluster.node(2)) == NODES);
            assertThat(DiskContentSearcher.in(disk, SECRET)).isEmpty();
        }
    }

    @Test
    void nodeWithFullDisk_hidesErasedEvent_evenWithClientChosenId() throws Exception {
        try (TestCluster cluster = new TestCluster(directory, NODES)) {
            fillLastNode(cluster, new MemoryDevice());
            LocalNode eraser = cluster.node(0);
            int partitionId = eraser.partitioning().partitionOf(CUSTOMER.defaultPartitionKey());

            eraseAll(eraser);
            Objects.requireNonNull(eraser.cluster())
                    .awaitVisibleOnAllNodes(partitionId, eraser.reader().watermark(partitionId));

            EventReader reader = cluster.node(2).reader();
            TestCluster.await( // not immediate if the barrier timed out under load
                    "it knows the end",
                    () -> reader.watermark(partitionId) == eraser.reader().watermark(partitionId));
            List<Boolean> erased = new ArrayList<>();
            var _ = reader.get(idOfAnotherPartition(eraser), e -> erased.add(e.isErased()));
            assertThat(erased).containsExactly(true);
        }
    }

    /** Returns a client-chosen event id whose hash does not select the customer's partition. */
    private static EventId idOfAnotherPartition(LocalNode node) {
        int partitionId = node.partitioning().partitionOf(CUSTOMER.defaultPartitionKey());
        return LongStream.range(0, 100)
                .mapToObj(bits -> new EventId(1, bits << 46))
                .filter(id -> node.partitioning().partitionNamedBy(id) != partitionId)
                .findFirst()
                .orElseThrow();
    }

    /** The tombstone is stored after the corrupt data, so recovery never reads it. */
    @Test
    void standaloneNode_withOfflinePartition_doesNotReportErasureAsComplete() throws Exception {
        NodeOptions options =
                NodeOptions.in(directory)
                        .withStore(
                                StoreOptions.defaults()
                                        .withPartitioning(8, 1)
                                        .withSegmentSizeBytes(1 << 20));
        StreamId other = StreamId.of("größe");
        try (LocalNode node = LocalNode.open(options)) {
            append(node, SECRET);
            eraseAll(node);
            TestCluster.append(node, other.toString(), new ExpectedVersion.Any(), /* id= */ null);
        }
        Path file = directory.resolve("buckets/00000/segments/0000000000/data.evts");
        Files.writeString(
                file, Files.readString(file, ISO_8859_1).replace("lives", "lived"), ISO_8859_1);

        try (LocalNode node = LocalNode.open(options)) {
            for (NodeErasureStatus told :
                    List.of(
                            node.storeStatus().eraseStatusByNode(CUSTOMER).getFirst(),
                            node.storeStatus().eraseStatusByNode(null).getFirst())) {
                assertThat(told.status()).isNull();
                assertThat(told.problem()).contains("data.evts at offset ", "sierradb verify");
            }
            assertThat(node.storeStatus().eraseStatusByNode(other).getFirst().status())
                    .isEqualTo(EraseStatus.NOTHING);
        }
    }

    @Test
    void erasure_removesDataFromAllNodes_includingFormerReplicas() throws Exception {
        try (TestCluster cluster = new TestCluster(directory, NODES)) {
            cluster.store = cluster.store.withEraseDelayMillis(0);
            cluster.startAll();
            leaveAnOldCopy(cluster);

            eraseAll(cluster.node(0));

            for (int i = 0; i < NODES; i++) {
                int node = i;
                TestCluster.await(
                        "node " + node + " has lost it", () -> filesWithSecret(node).isEmpty());
            }
        }
    }

    @Test
    void restartedNode_reportsErasureComplete_onlyAfterCompaction() throws Exception {
        try (TestCluster cluster = new TestCluster(directory, NODES)) {
            cluster.store = cluster.store.withEraseDelayMillis(0);
            cluster.startAll();
            append(cluster.node(0), "earlier");
            TestCluster.await("all nodes are up", () -> countDone(cluster.node(0)) == NODES);
            eraseAll(cluster.node(0)); // the first erasure requires all nodes to be up
            append(cluster.node(0), SECRET);
            TestCluster.await("it has a copy", () -> !filesWithSecret(2).isEmpty());
            cluster.stop(2);
            eraseAll(cluster.node(0));
            TestCluster.await("it is known to be away", () -> countDone(cluster.node(0)) == 2);

            cluster.start(2);

            TestCluster.await("all are done", () -> countDone(cluster.node(0)) == NODES);
            assertThat(filesWithSecret(2)).isEmpty();
        }
    }

    /** Returns the number of nodes that report no pending erasures. */
    private static long countDone(LocalNode node) {
        return node.storeStatus().eraseStatusByNode(CUSTOMER).stream()
                .map(NodeErasureStatus::status)
                .filter(status -> status != null && status.waiting() == 0)
                .count();
    }

    private static boolean hasLeft(TestCluster cluster) {
        LocalNode node = cluster.node(0);
        int partitionId = node.partitioning().partitionOf(CUSTOMER.defaultPartitionKey());
        return Objects.requireNonNull(node.cluster()).status().partitions().stream()
                .anyMatch(partition ->
                        partition.id() == partitionId && partition.voters().size() == NODES - 1);
    }
}
