package io.sierra.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import io.sierra.cluster.status.ClusterStatus;
import io.sierra.cluster.status.ClusterStatus.Partition;
import io.sierra.consumers.subscription.EventFilter;
import io.sierra.consumers.subscription.GapSettings;
import io.sierra.protocol.command.Command;
import io.sierra.protocol.command.SubscriptionOptions;
import io.sierra.protocol.event.EventGrouping;
import io.sierra.protocol.id.EventId;
import io.sierra.protocol.id.StreamId;
import io.sierra.protocol.reply.AppendResult;
import io.sierra.protocol.version.ExpectedVersion;
import io.sierra.storage.read.EventCounts;
import io.sierra.storage.read.EventReader;
import io.sierra.storage.read.StreamListPage;
import io.sierra.storage.read.StreamNameRange;
import io.sierra.testing.IntegrationTest;
import io.sierra.testing.SystemTest;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests a five-node cluster with replication factor 3, in which no node has every partition. */
@IntegrationTest
final class PartialReplicationTest {
    private static final int NODES = 5;
    private static final int COPIES = 3;
    private static final int STREAMS = 20;

    @TempDir Path directory;
    @AutoClose final NodeSubscriptions subscriptions = new NodeSubscriptions();

    private static String stream(int number) {
        return "order-" + number;
    }

    private static List<EventId> appendToAll(TestCluster cluster, int firstVersion)
            throws Exception {
        List<EventId> ids = new ArrayList<>();
        for (int i = 0; i < STREAMS; i++) {
            AppendResult result =
                    TestCluster.append(
                            cluster.up(i),
                            stream(i),
                            firstVersion == 0
                                    ? new ExpectedVersion.Empty()
                                    : new ExpectedVersion.Exactly(firstVersion - 1),
                            null);
            assertThat(result).as(cluster::describe).isInstanceOf(AppendResult.Appended.class);
            ids.add(((AppendResult.Appended) result).events().getFirst().id());
        }
        return ids;
    }

    private static boolean isSettled(LocalNode node) {
        ClusterStatus status = Objects.requireNonNull(node.cluster()).status();
        return status != null
                && status.partitions().stream()
                        .allMatch(partition -> partition.voters().size() == COPIES);
    }

    private static void awaitSettled(TestCluster cluster) throws InterruptedException {
        for (int i = 0; i < NODES; i++) {
            LocalNode node = cluster.node(i);
            TestCluster.await("three nodes have each partition", () -> isSettled(node));
        }
    }

    private static long eventsOf(LocalNode node) {
        return node.storeStatus().summary().committedEventCount();
    }

    private static List<Long> sequencesOf(EventReader reader, int partitionId) throws IOException {
        List<Long> sequences = new ArrayList<>();
        long end = reader.watermark(partitionId);
        boolean more =
                reader.scanPartition(
                        partitionId,
                        0,
                        Long.MAX_VALUE,
                        Long.MAX_VALUE,
                        end,
                        event -> sequences.add(event.partitionSequence()));
        assertThat(more).isFalse();
        return sequences;
    }

    private static List<Long> versionsOf(LocalNode node, String name) throws IOException {
        StreamId streamId = StreamId.of(name);
        int partitionId = node.partitioning().partitionOf(streamId.defaultPartitionKey());
        List<Long> versions = new ArrayList<>();
        boolean more =
                node.reader()
                        .scanStream(
                                streamId,
                                streamId.defaultPartitionKey(),
                                0,
                                Long.MAX_VALUE,
                                Long.MAX_VALUE,
                                node.reader().watermark(partitionId),
                                event -> versions.add(event.streamVersion()));
        assertThat(more).isFalse();
        return versions;
    }

    /** Lists all streams, in small pages. */
    private static List<String> listedBy(LocalNode node) throws IOException {
        EventReader reader = node.reader();
        List<String> found = new ArrayList<>();
        StreamNameRange range = StreamNameRange.ALL;
        boolean more = true;
        while (more) {
            long[] ends = reader.watermarks(node.partitioning());
            StreamListPage page = reader.listStreams(range, 7, ends);
            page.streams().forEach(stream -> found.add(stream.streamId().toString()));
            more = page.hasMore();
            range = more ? range.after(page.resumeAfter().orElseThrow().utf8()) : range;
        }
        return found;
    }

    private static EventCounts counted(LocalNode node, String prefix, EventGrouping by)
            throws IOException {
        EventReader reader = node.reader();
        long[] ends = reader.watermarks(node.partitioning());
        return reader.countEvents(prefix.getBytes(StandardCharsets.UTF_8), by, ends);
    }

    private static void assertReadsEverything(LocalNode node, int events, List<EventId> ids)
            throws Exception {
        TestCluster.await("it knows of all", () -> eventsOf(node) == (long) events * STREAMS);
        EventReader reader = node.reader();
        int found = 0;
        for (int id = 0; id < node.partitioning().partitionCount(); id++) {
            List<Long> sequences = sequencesOf(reader, id);
            assertThat(sequences)
                    .isEqualTo(
                            IntStream.range(0, sequences.size()).mapToObj(i -> (long) i).toList());
            found += sequences.size();
        }
        assertThat(found).isEqualTo(events * STREAMS);
        for (int i = 0; i < STREAMS; i++) {
            assertThat(versionsOf(node, stream(i)))
                    .isEqualTo(IntStream.range(0, events).mapToObj(v -> (long) v).toList());
        }
        assertThat(listedBy(node))
                .isEqualTo(IntStream.range(0, STREAMS).mapToObj(i -> stream(i)).sorted().toList());
        assertThat(counted(node, "", EventGrouping.NAME))
                .satisfies(counts -> {
                    assertThat(counts.streams()).isEqualTo(STREAMS);
                    assertThat(counts.events()).isEqualTo((long) events * STREAMS);
                    assertThat(counts.groups().values()).containsExactly((long) events * STREAMS);
                });
        assertThat(counted(node, stream(7), EventGrouping.DAY))
                .satisfies(counts -> {
                    assertThat(counts.streams()).isEqualTo(1);
                    assertThat(counts.events()).isEqualTo(events);
                });
        for (EventId id : ids) {
            assertThat(reader.get(id, event -> true)).isTrue();
        }
        assertThat(reader.get(new EventId(1, 2), event -> true)).isFalse();
    }

    @Test
    void everyNode_servesAllPartitions_evenWithoutLocalReplica() throws Exception {
        try (TestCluster cluster = new TestCluster(directory, NODES, COPIES)) {
            cluster.startAll();
            List<EventId> ids = new ArrayList<>(appendToAll(cluster, 0));
            awaitSettled(cluster);
            ids.addAll(appendToAll(cluster, 1));
            for (int i = 0; i < NODES; i++) {
                assertReadsEverything(cluster.node(i), 2, ids);
            }
        }
    }

    private static int holderOf(LocalNode node, int partitionId) {
        return partition(node, partitionId).leader();
    }

    private static Partition partition(LocalNode node, int partitionId) {
        return Objects.requireNonNull(node.cluster()).status().partitions().get(partitionId);
    }

    @Test
    @SystemTest
    void subscribe_onNodeWithoutReplica_deliversEachEventOnceAcrossFailover() throws Exception {
        try (TestCluster cluster = new TestCluster(directory, NODES, COPIES)) {
            cluster.startAll();
            appendToAll(cluster, 0);
            awaitSettled(cluster);
            int partitionId =
                    cluster.node(0)
                            .partitioning()
                            .partitionOf(StreamId.of(stream(0)).defaultPartitionKey());
            List<Integer> holders = partition(cluster.node(0), partitionId).voters();
            int nonReplica =
                    IntStream.range(0, NODES)
                            .filter(node -> !holders.contains(node))
                            .findFirst()
                            .orElseThrow();
            LocalNode node = cluster.node(nonReplica);
            TestCluster.await("it knows of all", () -> eventsOf(node) == STREAMS);
            CollectingSubscriber all =
                    CollectingSubscriber.ofAll(subscriptions.of(node), /* heartbeatMillis= */ 0);
            CollectingSubscriber one = new CollectingSubscriber();
            StreamId streamId = StreamId.of(stream(0));
            subscriptions
                    .of(node)
                    .open(
                            new Command.SubscribeStreams(
                                    List.of(
                                            new Command.StreamStart(
                                                    streamId,
                                                    streamId.defaultPartitionKey(),
                                                    new Command.Start.Latest())),
                                    Long.MAX_VALUE,
                                    SubscriptionOptions.NONE),
                            EventFilter.ALL,
                            GapSettings.NONE,
                            subscriptions.of(node).stalenessGuard(),
                            one)
                    .start();
            appendToAll(cluster, 1);
            cluster.stop(holderOf(node, partitionId));
            for (int version = 2; version < 5; version++) {
                appendToAll(cluster, version);
            }
            TestCluster.await("all have come", () -> all.events.size() >= 5 * STREAMS);
            TestCluster.await("those of the stream have come", () -> one.events.size() >= 4);
            assertThat(all.events).doesNotHaveDuplicates().hasSize(5 * STREAMS);
            assertThat(one.events).doesNotHaveDuplicates().hasSize(4);
            assertThat(all.failures).isEmpty();
            assertThat(one.failures).isEmpty();
            assertReadsEverything(node, 5, List.of());
        }
    }
}
