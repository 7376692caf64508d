package io.sierra.cluster;

import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;

import io.sierra.protocol.id.EventId;
import io.sierra.protocol.id.StreamId;
import io.sierra.protocol.reply.AppendResult;
import io.sierra.protocol.reply.Failure;
import io.sierra.protocol.version.ExpectedVersion;
import io.sierra.storage.read.EventReader;
import io.sierra.storage.read.ScanRange;
import io.sierra.testing.IntegrationTest;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests that a node with an offline replica serves its clients through the other replicas. */
@IntegrationTest
final class OfflineReplicaTest {
    private static final StreamId STREAM = StreamId.of("order-1");

    @TempDir Path directory;
    @AutoClose final NodeSubscriptions subscriptions = new NodeSubscriptions();

    private static int partitionOn(LocalNode node) {
        return node.partitioning().partitionOf(STREAM.defaultPartitionKey());
    }

    private static EventId append(LocalNode node) throws Exception {
        AppendResult result = TestCluster.append(node, "order-1", new ExpectedVersion.Any(), null);
        assertThat(result).isInstanceOf(AppendResult.Appended.class);
        return ((AppendResult.Appended) result).events().getFirst().id();
    }

    private static void assertReads(LocalNode node, EventId last, int count) throws IOException {
        EventReader reader = node.reader();
        int partition = partitionOn(node);
        List<Long> versions = new ArrayList<>();
        var _ =
                reader.scanStream(
                        STREAM,
                        STREAM.defaultPartitionKey(),
                        ScanRange.ascending(0, Long.MAX_VALUE),
                        Long.MAX_VALUE,
                        reader.watermark(partition),
                        event -> versions.add(event.streamVersion()));
        assertThat(versions).isEqualTo(LongStream.range(0, count).boxed().toList());
        assertThat(node.failureOf(partition)).isNull();
        assertThat(reader.get(last, _ -> true)).isTrue();
        long[] ends = reader.watermarks(node.partitioning());
        assertThat(reader.hasStream(STREAM, ends)).isTrue();
        assertThat(reader.hasStream(StreamId.of("absent"), ends)).isFalse();
    }

    @Test
    void servesReadsWhileOneReplicaIsIntact() throws Exception {
        try (TestCluster cluster = new TestCluster(directory, 3)) {
            cluster.startAll();
            var _ = append(cluster.node(0));
            int partition = partitionOn(cluster.node(0));
            int first =
                    Math.max(
                            0, requireNonNull(cluster.node(0).cluster()).remoteLeaderOf(partition));
            LocalNode formerLeader = cluster.node(first);
            LocalNode second = cluster.node((first + 1) % 3);
            LocalNode intact = cluster.node((first + 2) % 3);
            TestCluster.await(
                    "all partitions are known",
                    () -> IntStream.range(0, 8).allMatch(id -> formerLeader.failureOf(id) == null));

            CollectingSubscriber subscriber =
                    CollectingSubscriber.ofAll(subscriptions.of(formerLeader), 0);

            formerLeader.store().reportCorruption(partition, "a bad sector");
            assertReads(formerLeader, append(formerLeader), 2);
            assertThat(formerLeader.storeStatus().localFailureOf(partition))
                    .isInstanceOf(Failure.PartitionFailed.class);
            var _ = append(intact);
            TestCluster.await(
                    "the subscriber has all events",
                    () -> subscriber.events.size() >= 3 || !subscriber.failures.isEmpty());
            assertThat(subscriber.failures).isEmpty();
            assertThat(subscriber.events).hasSize(3);

            cluster.stop(first);
            EventId last = append(intact);
            second.store().reportCorruption(partition, "a bad sector");
            LocalNode restarted = cluster.start(first);
            TestCluster.await("the end is known", () -> restarted.failureOf(partition) == null);
            assertReads(restarted, last, 4);
        }
    }
}
