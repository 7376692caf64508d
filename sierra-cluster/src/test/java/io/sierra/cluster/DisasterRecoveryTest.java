package io.sierra.cluster;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.sierra.cluster.membership.NodeIdentity;
import io.sierra.cluster.membership.RemovedReplicas;
import io.sierra.cluster.membership.TopologyAdmin;
import io.sierra.cluster.status.ClusterStatus;
import io.sierra.cluster.status.QuorumRecoveryOutcome;
import io.sierra.cluster.status.QuorumRecoveryOutcome.Action;
import io.sierra.cluster.status.QuorumRecoveryRequest;
import io.sierra.protocol.reply.AppendResult;
import io.sierra.protocol.version.ExpectedVersion;
import io.sierra.storage.check.PendingRewind;
import io.sierra.storage.io.Device;
import io.sierra.storage.io.FileDevice;
import io.sierra.testing.IntegrationTest;
import io.sierra.testing.SystemTest;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Predicate;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests recovery by partition, and the fencing of nodes that would start a second history. */
@IntegrationTest
final class DisasterRecoveryTest {
    private static final int STREAMS = 40;

    @TempDir Path directory;

    @Test
    @SystemTest
    void twoOfFiveDisksLost_keepsAllEventsAndFencesTheOldDisks() throws Exception {
        try (TestCluster cluster = new TestCluster(directory, 5, 3)) {
            growFrom(3, 5, cluster);
            append(cluster.node(0));
            awaitEvents(cluster, 2 * STREAMS, 0, 1, 2);
            await(cluster, p -> p.lastIndex() < 0 || p.lastIndex() == p.committedIndex(), 0, 1, 2);
            List<Integer> stalled =
                    status(cluster.node(0)).partitions().stream()
                            .filter(p -> p.voters().containsAll(List.of(3, 4)))
                            .map(ClusterStatus.Partition::id)
                            .toList();
            assertThatThrownBy(() -> recover(cluster, 3)).hasMessageContaining("node 3 is running");
            cluster.stop(3);
            cluster.stop(4);
            awaitMembers(cluster, 0, 1, 2);
            assertThatThrownBy(() -> recover(cluster, 3)).hasMessageContaining("node 4 is down");

            List<QuorumRecoveryOutcome> plan =
                    Objects.requireNonNull(cluster.node(1).cluster())
                            .recoverPartitions(
                                    new QuorumRecoveryRequest(
                                            Set.of(3, 4), /* isDryRun= */ true, _ -> null));
            assertThat(plan)
                    .filteredOn(it -> it.action() == Action.RECOVER)
                    .allMatch(it -> it.detail().contains("may lose"))
                    .map(QuorumRecoveryOutcome::partitionId)
                    .isNotEmpty()
                    .isEqualTo(stalled);
            List<PendingRewind> received = new CopyOnWriteArrayList<>();
            List.of(0, 1, 2)
                    .forEach(node ->
                            Objects.requireNonNull(cluster.node(node).cluster())
                                    .onRewind(received::add));
            QuorumRecoveryRequest request =
                    new QuorumRecoveryRequest(
                            Set.of(3, 4),
                            /* isDryRun= */ false,
                            ends -> new PendingRewind(1, ends, Set.of()));
            assertThat(Objects.requireNonNull(cluster.node(0).cluster()).recoverPartitions(request))
                    .isEqualTo(plan);
            assertThat(received)
                    .as("the cuts at the other survivors")
                    .hasSize(2)
                    .allMatch(cut -> cut.ends().keySet().equals(Set.copyOf(stalled)));
            assertThat(recover(cluster, 3, 4)).allMatch(it -> it.action() == Action.UNCHANGED);
            append(cluster.node(2));

            cluster.start(3);
            cluster.start(4);
            awaitFenced(cluster, "declared the disk of this node lost", 3, 4);
            cluster.stop(3);
            assertThat(cluster.start(3).availability().fencingReason()).isNotNull();
            replace(cluster, 3, 4);
            awaitSettled(cluster, 0, 1, 2, 3, 4);
            append(cluster.node(4));
            awaitEvents(cluster, 4 * STREAMS, 0, 1, 2, 3, 4);
        }
    }

    @Test
    @SystemTest
    void disksLostInTwoZones_areRecoveredAndRemoved_leavingGapsInTheIndexes() throws Exception {
        try (TestCluster cluster = new TestCluster(directory, 5, 3)) {
            cluster.zones = node -> "zone-" + (node % 3);
            growFrom(3, 5, cluster);
            append(cluster.node(0));
            awaitEvents(cluster, 2 * STREAMS, 0, 3, 4);
            cluster.stop(1);
            cluster.stop(2);
            awaitMembers(cluster, 0, 3, 4);
            TopologyAdmin admin =
                    Objects.requireNonNull(
                            Objects.requireNonNull(cluster.node(4).cluster()).topology());
            assertThatThrownBy(() -> admin.remove(1)).hasMessageContaining("recover-partitions");

            assertThat(recover(cluster, 1, 2)).noneMatch(it -> it.action() == Action.BLOCKED);
            await(
                    cluster,
                    p -> List.of(0, 3, 4).contains(p.leader()) && !p.voters().contains(1),
                    4);
            admin.remove(1);
            TestCluster.await("node 2 is removed", () -> tryRemove(admin, 2));
            awaitSettled(cluster, 0, 3, 4);
            append(cluster.node(3));
            awaitEvents(cluster, 3 * STREAMS, 0, 3, 4);

            cluster.stop(4);
            try (SingleNodeRecovery recovery =
                    SingleNodeRecovery.open(cluster.options(4).directory())) {
                assertThat(recovery.assignedNodesOfStalePartitions()).isEmpty();
            }
            append(cluster.start(4));
            awaitEvents(cluster, 4 * STREAMS, 0, 3, 4);
        }
    }

    @Test
    @SystemTest
    void twoDisksOfACellLost_areRecoveredFromTheThird_andReplaced() throws Exception {
        try (TestCluster cluster = new TestCluster(directory, 6, 3)) {
            growFrom(3, 6, cluster);
            assertThat(
                            Objects.requireNonNull(
                                            Objects.requireNonNull(cluster.node(0).cluster())
                                                    .topology())
                                    .cells()
                                    .cells())
                    .containsExactly(List.of(0, 1, 2), List.of(3, 4, 5));
            append(cluster.node(0));
            awaitEvents(cluster, 2 * STREAMS, 0, 3);
            await(cluster, p -> p.lastIndex() < 0 || p.lastIndex() == p.committedIndex(), 3);
            cluster.stop(4);
            cluster.stop(5);
            awaitMembers(cluster, 0, 1, 2, 3);

            assertThat(recover(cluster, 4, 5))
                    .extracting(QuorumRecoveryOutcome::action)
                    .containsOnly(Action.RECOVER, Action.UNCHANGED);

            for (int node : List.of(4, 5)) {
                cluster.wipe(node);
                cluster.start(node);
            }
            awaitSettled(cluster, 0, 1, 2, 3, 4, 5);
            append(cluster.node(5));
            awaitEvents(cluster, 3 * STREAMS, 0, 1, 2, 3, 4, 5);
        }
    }

    /** Returns false while a partition of the node changes its leader. */
    private static boolean tryRemove(TopologyAdmin admin, int node) {
        try {
            admin.remove(node);
            return true;
        } catch (IOException e) {
            assertThat(e).hasMessageContaining("has no leader");
            return false;
        }
    }

    @Test
    @SystemTest
    void onlyFormerReplicaSurvives_continuesFromItsCopyAfterRestart() throws Exception {
        try (TestCluster cluster = new TestCluster(directory, 3, 1)) {
            growFrom(2, 3, cluster);
            long before = eventsOn(cluster.node(2));
            append(cluster.node(2));
            long lost = eventsOn(cluster.node(2)) - before;
            awaitEvents(cluster, 2 * STREAMS, 0, 1);
            replace(cluster, 2);
            awaitMembers(cluster, 0, 1, 2);
            assertThat(recover(cluster))
                    .filteredOn(it -> it.action() != Action.UNCHANGED)
                    .isNotEmpty()
                    .allMatch(it -> it.detail().startsWith("restart node"));

            IntStream.range(0, 3).forEach(cluster::stop);
            cluster.startAll();
            awaitMembers(cluster, 0, 1, 2);
            assertThat(recover(cluster))
                    .filteredOn(it -> it.action() != Action.UNCHANGED)
                    .isNotEmpty()
                    .allMatch(it -> it.detail().contains("NO CURRENT REPLICA"));
            awaitSettled(cluster, 0, 1, 2);
            append(cluster.node(1));
            awaitEvents(cluster, 3 * STREAMS - lost, 0, 1, 2);
        }
    }

    @Test
    @SystemTest
    void recoveryFromOneNode_reportsFormerReplicasAndServesThem() throws Exception {
        try (TestCluster cluster = new TestCluster(directory, 3, 2)) {
            growFrom(2, 3, cluster);
            List<ClusterStatus.Partition> partitions = status(cluster.node(1)).partitions();
            IntStream.range(0, 3).forEach(cluster::stop);
            try (SingleNodeRecovery recovery =
                    SingleNodeRecovery.open(cluster.options(1).directory())) {
                assertThat(recovery.assignedNodesOfStalePartitions().keySet())
                        .isNotEmpty()
                        .containsExactlyElementsOf(
                                partitions.stream()
                                        .filter(p -> !p.voters().contains(1))
                                        .map(ClusterStatus.Partition::id)
                                        .toList());
                recovery.leaveCluster();
            }
            append(cluster.start(1));
            awaitEvents(cluster, 2 * STREAMS, 1);
        }
    }

    @Test
    void storedRemoval_outdatesAnAssignedReplicaAndRaisesTheRecoveredTerm() throws Exception {
        long term = 1 << 20;
        try (TestCluster cluster = new TestCluster(directory, 2, 2)) {
            cluster.startAll();
            awaitSettled(cluster, 0, 1);
            append(cluster.node(0));
            cluster.stop(0);
            cluster.stop(1);
            Path data = cluster.options(0).directory();
            try (Device device = FileDevice.open(data)) {
                UUID clusterId = NodeIdentity.read(device).clusterId();
                RemovedReplicas removed = new RemovedReplicas();
                removed.setRemoval(
                        0, new RemovedReplicas.Removal(/* configurationIndex= */ 1_000, term));
                removed.save(device, clusterId);
            }
            try (SingleNodeRecovery recovery = SingleNodeRecovery.open(data)) {
                assertThat(recovery.assignedNodesOfStalePartitions()).containsOnlyKeys(0);
            }

            cluster.start(0);
            await(cluster, p -> !p.voters().isEmpty(), 0);
            assertThat(recover(cluster, 1).getFirst().detail()).contains("NO CURRENT REPLICA");
            await(cluster, p -> p.leader() == 0 && (p.id() != 0 || p.term() > term), 0);
            append(cluster.node(0));
            awaitEvents(cluster, 2 * STREAMS, 0);
        }
    }

    @Test
    @SystemTest
    void dataOnEveryNode_onlyNodeZeroServes() throws Exception {
        try (TestCluster cluster = new TestCluster(directory, 3)) {
            for (int node = 0; node < 3; node++) {
                createStandaloneStore(cluster, node);
            }
            cluster.startAll();
            awaitFenced(cluster, "only node 0 founds", 1, 2);
            TestCluster.await(
                    "node 0 rejects node 1",
                    () ->
                            status(cluster.node(0))
                                    .nodes()
                                    .get(1)
                                    .rejection()
                                    .contains("belongs to no cluster"));
            append(cluster.node(0));
            replace(cluster, 1, 2);
            awaitSettled(cluster, 0, 1, 2);
            awaitEvents(cluster, 2 * STREAMS, 0, 1, 2);
        }
    }

    @Test
    @SystemTest
    void restoredNodeZeroBesideOldCluster_isFencedUntilItHasAMajority() throws Exception {
        try (TestCluster cluster = new TestCluster(directory, 3)) {
            cluster.startAll();
            awaitSettled(cluster, 0, 1, 2);
            cluster.stop(0);
            cluster.wipe(0);
            createStandaloneStore(cluster, 0);
            cluster.start(0);
            awaitFenced(cluster, "[1, 2] belong to another cluster", 0);
            append(cluster.node(1));
            cluster.stop(2);
            cluster.stop(1);
            TestCluster.await(
                    "the old nodes are down",
                    () ->
                            status(cluster.node(0)).nodes().stream()
                                            .filter(ClusterStatus.Member::isUp)
                                            .count()
                                    == 1);
            assertThat(cluster.node(0).availability().fencingReason()).isNotNull();

            cluster.wipe(1);
            cluster.start(1);
            awaitMembers(cluster, 0, 1);
            cluster.start(2);
            awaitFenced(cluster, "another cluster", 2);
            append(cluster.node(0));
            awaitEvents(cluster, 2 * STREAMS, 0);
        }
    }

    private static void createStandaloneStore(TestCluster cluster, int index) throws Exception {
        try (LocalNode node = LocalNode.open(cluster.options(index))) {
            append(node);
        }
    }

    /** Appends to each stream before the resize, so that former replicas have events. */
    private static void growFrom(int first, int count, TestCluster cluster) throws Exception {
        cluster.nodeCount = first;
        for (int node = 0; node < first; node++) {
            cluster.start(node);
        }
        awaitSettled(cluster, IntStream.range(0, first).toArray());
        append(cluster.node(0));
        cluster.nodeCount = count;
        for (int node = first; node < count; node++) {
            cluster.start(node);
        }
        Objects.requireNonNull(cluster.node(0).cluster()).resize(count);
        awaitSettled(cluster, IntStream.range(0, count).toArray());
    }

    private static void replace(TestCluster cluster, int... nodes) throws IOException {
        for (int node : nodes) {
            cluster.stop(node);
            cluster.wipe(node);
            cluster.start(node);
        }
    }

    private static List<QuorumRecoveryOutcome> recover(TestCluster cluster, Integer... lost)
            throws IOException {
        return Objects.requireNonNull(cluster.node(0).cluster())
                .recoverPartitions(
                        new QuorumRecoveryRequest(Set.of(lost), /* isDryRun= */ false, _ -> null));
    }

    private static void append(LocalNode node) throws Exception {
        for (int i = 0; i < STREAMS; i++) {
            assertThat(TestCluster.append(node, "s" + i, new ExpectedVersion.Any(), null))
                    .isInstanceOf(AppendResult.Appended.class);
        }
    }

    private static ClusterStatus status(LocalNode node) {
        return Objects.requireNonNull(node.cluster()).status();
    }

    private static long eventsOn(LocalNode node) {
        ClusterStatus status = status(node);
        return status.partitions().stream()
                .filter(p -> p.voters().contains(status.nodeIndex()))
                .mapToLong(p -> node.reader().watermark(p.id()))
                .sum();
    }

    private static void awaitEvents(TestCluster cluster, long events, int... nodes)
            throws InterruptedException {
        for (int index : nodes) {
            LocalNode node = cluster.node(index);
            TestCluster.await(
                    "node %d has %d events".formatted(index, events),
                    () ->
                            IntStream.range(0, node.partitioning().partitionCount())
                                            .filter(id -> node.failureOf(id) == null)
                                            .mapToLong(node.reader()::watermark)
                                            .sum()
                                    == events);
        }
    }

    private static void awaitMembers(TestCluster cluster, int... nodes)
            throws InterruptedException {
        for (int node : nodes) {
            TestCluster.await(
                    "the members are known",
                    () ->
                            status(cluster.node(node)).nodes().stream()
                                            .filter(ClusterStatus.Member::canParticipate)
                                            .count()
                                    == nodes.length);
        }
    }

    private static void awaitFenced(TestCluster cluster, String reason, int... nodes)
            throws InterruptedException {
        for (int node : nodes) {
            TestCluster.await(
                    "node %d is fenced".formatted(node),
                    () ->
                            String.valueOf(cluster.node(node).availability().fencingReason())
                                    .contains(reason));
            await(cluster, p -> p.leader() != node, node);
            assertThat(cluster.node(node).failureOf(0)).isNotNull();
        }
    }

    private static void awaitSettled(TestCluster cluster, int... nodes)
            throws InterruptedException {
        for (int node : nodes) {
            TestCluster.await(
                    "the size is agreed",
                    () -> status(cluster.node(node)).nodeCount() == nodes.length);
        }
        await(cluster, p -> p.leader() >= 0 && p.voters().equals(p.wanted()), nodes);
    }

    private static void await(
            TestCluster cluster, Predicate<ClusterStatus.Partition> condition, int... nodes)
            throws InterruptedException {
        try {
            TestCluster.await(
                    "all partitions reached the state",
                    () ->
                            IntStream.of(nodes)
                                    .allMatch(node ->
                                            status(cluster.node(node)).partitions().stream()
                                                    .allMatch(condition)));
        } catch (AssertionError e) {
            throw new AssertionError(cluster.describe(), e);
        }
    }
}
