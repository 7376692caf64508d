package io.sierra.cluster;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;

import io.sierra.cluster.scrub.ScrubOptions;
import io.sierra.protocol.command.Command;
import io.sierra.protocol.event.NewEvent;
import io.sierra.protocol.id.StreamId;
import io.sierra.protocol.reply.AppendResult;
import io.sierra.protocol.reply.Failure;
import io.sierra.storage.agent.SyncPolicy;
import io.sierra.storage.segment.SegmentId;
import io.sierra.storage.testing.TestOptions;
import io.sierra.testing.SystemTest;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

@Timeout(120)
@SystemTest
final class OpenSegmentScrubTest {
    private static final ScrubOptions CONTINUOUS =
            new ScrubOptions(Duration.ZERO, 1L << 30, Duration.ofMillis(5), Duration.ZERO);

    @TempDir private Path directory;

    private static AppendResult append(LocalNode node, String stream, String payload) {
        NewEvent event = NewEvent.of(stream, "Changed", payload);
        return BlockingAppend.append(
                node, new Command.Append(event.streamId().defaultPartitionKey(), event));
    }

    @ParameterizedTest
    @EnumSource
    void appendsAndRolloversDuringPasses_areNoFindings(SyncPolicy policy) throws IOException {
        NodeOptions options =
                new NodeOptions(
                        directory,
                        TestOptions.smallSegments(2, 1),
                        policy,
                        Duration.ofMillis(5),
                        /* writerThreads= */ 1,
                        /* cluster= */ null);
        try (LocalNode node = LocalNode.open(options)) {
            node.maintenance().startScrub(CONTINUOUS);
            for (int i = 0;
                    node.store().bucket(0).segmentCount() < 6
                            || node.storeStatus().scrubStatus().passes() < 5;
                    i++) {
                if (append(node, "order-" + i % 7, "x".repeat(500))
                        instanceof AppendResult.Refused(Failure failure)) {
                    assertThat(failure).isInstanceOf(Failure.MailboxFull.class);
                }
                assertThat(node.storeStatus().scrubStatus().lastFinding()).isEmpty();
            }
        }
    }

    @Test
    void corruptOpenSegmentOfAReplica_isHealed_andSurvivesARestart() throws Exception {
        try (TestCluster cluster = new TestCluster(directory, 3)) {
            cluster.startAll();
            LocalNode node = cluster.node(0);
            TestCluster.await(
                    "an append succeeds",
                    () -> append(node, "order", "the payload") instanceof AppendResult.Appended);
            int partition =
                    node.partitioning().partitionOf(StreamId.of("order").defaultPartitionKey());
            Path file =
                    cluster.options(0)
                            .directory()
                            .resolve(
                                    new SegmentId(node.partitioning().bucketOf(partition), 0, 0)
                                            .dataFile());
            TestCluster.await(
                    "the node has the event", () -> node.store().reader().watermark(partition) > 0);
            try (FileChannel channel = FileChannel.open(file, StandardOpenOption.WRITE)) {
                channel.write(
                        ByteBuffer.allocate(8),
                        Files.readString(file, ISO_8859_1).indexOf("the payload"));
            }

            node.maintenance().startScrub(CONTINUOUS);
            TestCluster.await(
                    "the segment is healed",
                    () -> node.store().healingStatus().healedSegments() > 0);
            cluster.stop(0);

            assertThat(Files.readString(file, ISO_8859_1)).contains("the payload");
            assertThat(cluster.start(0).store().healingStatus().problems()).isEmpty();
        }
    }
}
