package io.sierra.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import io.sierra.protocol.id.PartitionKeyRule;
import io.sierra.protocol.reply.AppendResult;
import io.sierra.protocol.reply.Failure;
import io.sierra.protocol.version.CurrentVersion;
import io.sierra.protocol.version.ExpectedVersion;
import io.sierra.storage.EventStore;
import io.sierra.storage.meta.FormatFeatures;
import io.sierra.storage.meta.StoreMetadata;
import io.sierra.testing.IntegrationTest;
import io.sierra.testing.SystemTest;
import java.nio.file.Path;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@IntegrationTest
final class ClusterTest {
    private static final ExpectedVersion ANY = new ExpectedVersion.Any();

    @TempDir Path directory;

    @Test
    void append_isVisibleOnItsNodeImmediately_andOnOtherNodesEventually() throws Exception {
        try (TestCluster cluster = new TestCluster(directory, 3)) {
            cluster.startAll();
            for (int i = 0; i < 30; i++) {
                LocalNode node = cluster.node(i % 3);
                AppendResult result = TestCluster.append(node, "order-" + i % 5, ANY, null);
                assertThat(result).isInstanceOf(AppendResult.Appended.class);
                AppendResult.Appended appended = (AppendResult.Appended) result;
                assertThat(appended.events().getFirst().streamVersion()).isEqualTo(i / 5);
                assertThat(node.reader().watermark(appended.partitionId()))
                        .isGreaterThan(appended.firstPartitionSequence());
            }
            for (int i = 0; i < 3; i++) {
                LocalNode node = cluster.node(i);
                TestCluster.await("node " + i + " has all", () -> eventsOf(node) == 30);
            }
            assertThat(TestCluster.append(cluster.node(2), "客".repeat(85), ANY, null))
                    .isInstanceOf(AppendResult.Appended.class);
            for (int i = 0; i < 3; i++) {
                LocalNode node = cluster.node(i);
                TestCluster.await("node " + i + " has the long id", () -> eventsOf(node) == 31);
                assertThat(
                                StoreMetadata.readIfPresent(cluster.options(i).directory())
                                        .orElseThrow()
                                        .features())
                        .contains(FormatFeatures.LONG_IDS);
            }
        }
    }

    @Test
    @SystemTest
    void append_wrongVersionOnAnyNode_isRejectedWithCurrentVersion() throws Exception {
        try (TestCluster cluster = new TestCluster(directory, 3)) {
            cluster.startAll();
            TestCluster.append(cluster.node(0), "s", new ExpectedVersion.Empty(), null);
            for (int i = 0; i < 3; i++) {
                AppendResult result =
                        TestCluster.append(cluster.node(i), "s", new ExpectedVersion.Empty(), null);
                assertThat(result)
                        .isInstanceOfSatisfying(
                                AppendResult.Refused.class,
                                rejected ->
                                        assertThat(rejected.failure())
                                                .isInstanceOfSatisfying(
                                                        Failure.WrongExpectedVersion.class,
                                                        wrong ->
                                                                assertThat(wrong.actual())
                                                                        .isEqualTo(
                                                                                new CurrentVersion(
                                                                                        0))));
            }
        }
    }

    @Test
    void append_afterNodeStops_succeedsWithoutDataLoss() throws Exception {
        try (TestCluster cluster = new TestCluster(directory, 3)) {
            cluster.startAll();
            for (int i = 0; i < 20; i++) {
                TestCluster.append(cluster.node(0), "order-" + i, ANY, null);
            }
            cluster.stop(0);
            for (int i = 0; i < 20; i++) {
                AppendResult result =
                        TestCluster.append(
                                cluster.node(1),
                                "order-" + i,
                                new ExpectedVersion.Exactly(0),
                                null);
                assertThat(result).isInstanceOf(AppendResult.Appended.class);
            }
            LocalNode back = cluster.start(0);
            TestCluster.await("the first node has all", () -> eventsOf(back) == 40);
        }
    }

    @Test
    @SystemTest
    void standaloneNode_joinedByTwoEmptyNodes_growsIntoClusterWhileServing() throws Exception {
        try (TestCluster cluster = new TestCluster(directory, 3)) {
            NodeOptions options = cluster.options(0);
            try (EventStore old = EventStore.open(options.directory(), options.store())) {
                old.engine().setFeatures(Set.of()); // as if an old release had created it
            }
            try (LocalNode alone = LocalNode.open(options)) {
                for (int i = 0; i < 50; i++) {
                    TestCluster.append(alone, "order-" + i, ANY, null);
                }
            }
            LocalNode first = cluster.start(0);
            assertThat(TestCluster.append(first, "order-0", new ExpectedVersion.Exactly(0), null))
                    .isInstanceOf(AppendResult.Appended.class);
            cluster.start(1);
            LocalNode last = cluster.start(2);
            assertThat(TestCluster.append(last, "order-0", new ExpectedVersion.Exactly(1), null))
                    .isInstanceOf(AppendResult.Appended.class);
            TestCluster.await("all have three voters", () -> TestCluster.hasVoters(last, 3));
            TestCluster.await("the last node has all", () -> eventsOf(last) == 52);
            assertThat(List.of(first, cluster.node(1), last))
                    .as("it is the rule of the store that there was")
                    .allMatch(node -> node.keyRule() == PartitionKeyRule.NAME);
        }
    }

    @Test
    @SystemTest
    void start_withWipedDisk_rejoinsAndReplicatesAllEvents() throws Exception {
        try (TestCluster cluster = new TestCluster(directory, 3)) {
            cluster.startAll();
            for (int i = 0; i < 50; i++) {
                TestCluster.append(cluster.node(0), "order-" + i, ANY, null);
            }
            TestCluster.await(
                    "all have three voters", () -> TestCluster.hasVoters(cluster.node(0), 3));
            cluster.stop(2);
            cluster.wipe(2);
            LocalNode back = cluster.start(2);
            TestCluster.await("it has all", () -> eventsOf(back) == 50);
            assertThat(back.keyRule())
                    .isEqualTo(PartitionKeyRule.TAG)
                    .isEqualTo(cluster.node(0).keyRule());
            TestCluster.await("it decides again", () -> TestCluster.hasVoters(back, 3));
            cluster.stop(0);
            assertThat(TestCluster.append(back, "order-0", new ExpectedVersion.Exactly(0), null))
                    .as(cluster::describe)
                    .isInstanceOf(AppendResult.Appended.class);
        }
    }

    @Test
    @SystemTest
    void readIndex_onAnotherNode_returnsLatestCommittedEnd() throws Exception {
        try (TestCluster cluster = new TestCluster(directory, 3)) {
            cluster.startAll();
            for (int i = 0; i < 30; i++) {
                AppendResult result = TestCluster.append(cluster.node(i % 3), "s", ANY, null);
                int partitionId = ((AppendResult.Appended) result).partitionId();
                LocalNode other = cluster.node((i + 1) % 3);
                CompletableFuture<Long> found = new CompletableFuture<>();
                other.readIndex(partitionId, (end, _) -> found.complete(end));
                assertThat(found.get(10, TimeUnit.SECONDS)).isEqualTo(i + 1);
                assertThat(other.reader().watermark(partitionId)).isEqualTo(i + 1);
            }
        }
    }

    private static long eventsOf(LocalNode node) {
        return node.storeStatus().summary().committedEventCount();
    }
}
