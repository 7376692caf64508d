package io.sierra.cluster;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.sierra.protocol.event.NewEvent;
import io.sierra.protocol.id.StreamId;
import io.sierra.protocol.reply.AppendResult;
import io.sierra.protocol.version.ExpectedVersion;
import io.sierra.storage.archive.ArchiveOptions;
import io.sierra.storage.archive.ColdStorageRoot;
import io.sierra.storage.io.MemoryDevice;
import io.sierra.storage.resources.BulkWritePolicy.Decision;
import io.sierra.testing.SystemTest;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.InstantSource;
import java.util.Objects;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A replaced node copies history without filling its disk, and without making the history new. */
@SystemTest
final class ShortDiskCopyTest {
    private static final long MIB = 1 << 20;
    private static final StreamId STREAM = StreamId.of("客户-log");

    @TempDir Path directory;

    @Test
    void copyThatDoesNotFit_stopsBeforeTheReserve_andResumesWithMoreSpace() throws Exception {
        try (TestCluster cluster = new TestCluster(directory, 3)) {
            cluster.store = cluster.store.withPartitioning(1, 1).withSegmentSizeBytes(MIB);
            cluster.startAll();
            awaitVoters(cluster.node(2));
            append(cluster.node(0), 160);
            cluster.stop(2);
            MemoryDevice disk = new MemoryDevice();
            disk.setUsableBytes(37 * MIB);

            LocalNode replaced = cluster.start(2, disk);
            TestCluster.await(
                    "the copy stops",
                    () -> replaced.storeStatus().replicaCopyProgress().decision() == Decision.FULL);
            append(cluster.node(0), 1);
            assertThat(disk.usableBytes()).isGreaterThan(32 * MIB + MIB / 2);

            disk.setUsableBytes(100 * MIB);
            awaitVoters(replaced);
            TestCluster.await(
                    "the copy is complete",
                    () -> replaced.reader().isLocal(0) && replaced.reader().watermark(0) >= 161);
        }
    }

    @Test
    void copiedHistory_movesToColdStorageByItsOriginalAge() throws Exception {
        Path cold = Files.createDirectory(directory.resolve("cold"));
        Files.createFile(cold.resolve(ColdStorageRoot.MARKER));
        try (TestCluster cluster = new TestCluster(directory, 3)) {
            cluster.store = cluster.store.withPartitioning(1, 1).withSegmentSizeBytes(MIB);
            cluster.startAll();
            awaitVoters(cluster.node(2));
            append(cluster.node(0), 80);
            cluster.stop(2);
            cluster.wipe(2);

            // The archiver reads the system clock, so no segment of this node was sealed in its
            // past.
            cluster.clock = InstantSource.offset(InstantSource.system(), Duration.ofDays(200));
            LocalNode replaced = cluster.start(2);
            awaitVoters(replaced);
            replaced.maintenance()
                    .startArchive(
                            new ArchiveOptions(cold.toString(), Duration.ZERO), Duration.ZERO);

            TestCluster.await(
                    "a segment moves",
                    () -> replaced.storeStatus().archiveStatus().archivedSegments() > 0);
        }
    }

    private static void awaitVoters(LocalNode node) throws InterruptedException {
        TestCluster.await(
                "all nodes vote",
                () ->
                        Objects.requireNonNull(node.cluster())
                                                .status()
                                                .partitions()
                                                .getFirst()
                                                .voters()
                                                .size()
                                        == 3
                                && node.reader().isLocal(0));
    }

    private static void append(LocalNode node, int count) throws Exception {
        byte[] payload = "x".repeat(50_000).getBytes(UTF_8);
        NewEvent event =
                new NewEvent(
                        STREAM,
                        "Line".getBytes(UTF_8),
                        null,
                        ExpectedVersion.any(),
                        NewEvent.NOW,
                        payload,
                        new byte[0]);
        for (int i = 0; i < count; i++) {
            assertThat(TestCluster.append(node, STREAM.defaultPartitionKey(), event))
                    .isInstanceOf(AppendResult.Appended.class);
        }
    }
}
