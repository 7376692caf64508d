package io.sierra.cluster.membership;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.sierra.cluster.membership.ClusterSize.Wanted;
import io.sierra.cluster.partition.Member;
import io.sierra.storage.io.Device;
import io.sierra.storage.io.MemoryDevice;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.UUID;
import java.util.concurrent.Future;
import org.junit.jupiter.api.Test;

final class TopologyAgreementTest {
    private static final UUID CLUSTER = new UUID(1, 1);
    private static final Handshake.Layout LAYOUT = new Handshake.Layout(8, 1 << 20);
    private static final List<List<Integer>> VOTERS = List.of(List.of(0, 1, 2), List.of(3, 4, 5));

    private final List<TestNode> nodes = new ArrayList<>();

    private record TestNode(Membership membership, TopologyAgreement agreement, Device device) {
        static TestNode start(int index, String zone, UUID cluster, Device device)
                throws IOException {
            Membership membership =
                    new Membership(
                            new NodeIdentity(index, index, cluster, false),
                            LAYOUT,
                            new ClusterSize(1, 6, 3),
                            ResizeRequest.NONE,
                            new Wanted(6, 3),
                            false);
            return new TestNode(
                    membership, new TopologyAgreement(membership, device, zone, _ -> {}), device);
        }

        TopologyPlanner planner() {
            return new TopologyPlanner(membership, agreement);
        }

        Handshake hello() {
            return new Handshake(
                    membership.identity().incarnation(),
                    CLUSTER,
                    false,
                    LAYOUT,
                    membership.targetSize(),
                    membership.size(),
                    membership.resizeRequest(),
                    0,
                    new Handshake.Room(0, 0, /* isFull= */ false),
                    "",
                    "",
                    "",
                    "",
                    ProtocolVersionRange.OWN,
                    membership.announcedFeatures());
        }

        Future<Boolean> remove(int node) throws IOException {
            agreement.apply(planner().planRemoval(node, 2, VOTERS, _ -> true));
            return agreement.whenAgreed(step -> !step.zones().containsKey(node));
        }

        void update() {
            ResizeRequest resize = membership.latestResizeRequest();
            if (!resize.equals(membership.resizeRequest())) {
                membership.setResizeRequest(resize, new Wanted(resize.nodeCount(), 3));
            }
            var _ = agreement.adoptLatestTopology();
        }

        void receive(int node, byte[] hello) throws IOException {
            var _ = membership.onHandshake(node, 1, agreement.decodeHandshake(node, hello));
        }
    }

    /** Starts one node per zone letter, and returns node 0. */
    private TestNode start(String zones) throws IOException {
        for (int i = 0; i < zones.length(); i++) {
            nodes.add(
                    TestNode.start(
                            i, zones.substring(i, i + 1).strip(), CLUSTER, new MemoryDevice()));
        }
        gossipUntilSettled(nodes);
        return nodes.getFirst();
    }

    private void gossip() throws IOException {
        gossip(nodes);
    }

    private void gossipUntilSettled(List<TestNode> side) throws IOException {
        for (int round = 0; round < 4; round++) {
            gossip(side);
        }
    }

    private void gossip(List<TestNode> side) throws IOException {
        for (TestNode from : side) {
            for (TestNode to : side) {
                if (!from.equals(to)) {
                    to.receive(
                            nodes.indexOf(from),
                            from.agreement.encodeHandshake(from.hello(), NodeHealthReport.NONE));
                    to.update();
                }
            }
        }
    }

    @Test
    void zones_applyOnlyWhenEveryNodeHasOne() throws IOException {
        TestNode first = start("abcab ");
        assertThat(first.membership.topology()).isEqualTo(Topology.NONE);

        nodes.set(5, TestNode.start(5, "c", CLUSTER, new MemoryDevice()));
        gossip();

        assertThat(nodes).allMatch(node -> node.membership.topology().zoneOf(5).equals("c"));
    }

    @Test
    void nodeThatRestartsWithoutItsZone_changesNothing() throws IOException {
        Topology agreed = start("abcabc").membership.topology();

        nodes.set(5, TestNode.start(5, "", CLUSTER, new MemoryDevice()));
        gossip();
        gossip();

        assertThat(nodes).allMatch(node -> node.membership.topology().equals(agreed));
    }

    @Test
    void removal_reachesAllNodes_andSurvivesARestartInTheSameCluster() throws IOException {
        TestNode first = start("      ");

        first.agreement.apply(first.planner().planRemoval(2, 2, VOTERS, _ -> true));
        gossip();
        gossip();

        Device disk = nodes.getLast().device;
        Membership restarted = TestNode.start(5, "", CLUSTER, disk).membership;
        assertThat(restarted.latestResizeRequest().nodeCount()).isEqualTo(5);
        assertThat(restarted.latestResizeRequest()).isGreaterThan(new ResizeRequest(1_000, 6));
        assertThat(restarted.topology().nodesForClusterSize(4)).containsExactly(0, 1, 3, 4);
        assertThat(restarted.topology().nodesForClusterSize(6)).containsExactly(0, 1, 2, 3, 4, 5);
        assertThat(TestNode.start(5, "", new UUID(2, 2), disk).membership.topology())
                .isEqualTo(Topology.NONE);
    }

    @Test
    void concurrentRemovals_onlyTheOneThatTakesEffectSucceeds() throws IOException {
        Future<Boolean> ofFour = start("abcabc").remove(4);
        Future<Boolean> ofTwo = nodes.get(1).remove(2);
        assertThat(nodes.getFirst().agreement.adoptLatestTopology()).isFalse();

        gossipUntilSettled(nodes);

        assertThat(ofFour.resultNow()).isFalse();
        assertThat(ofTwo.resultNow()).isTrue();
        assertThat(nodes)
                .extracting(node -> node.membership.topology().nodesForClusterSize(5))
                .containsOnly(List.of(0, 1, 3, 4, 5));
    }

    @Test
    void confirmedRemoval_outlastsTheUnsentRemovalOfANodeThatWasDown() throws IOException {
        TestNode first = start("abcabc");
        TestNode crashed = nodes.removeLast();
        var _ = crashed.remove(1);
        nodes.forEach(node -> node.membership.onNodeDown(5, 1));
        Future<Boolean> isRemoved = first.remove(2);
        gossipUntilSettled(nodes);
        assertThat(isRemoved.resultNow()).isTrue();

        nodes.add(crashed);
        gossip();

        assertThat(nodes).allMatch(node -> node.membership.topology().excludes(2));
    }

    @Test
    void halfOfTheNodes_canNeitherConfirmARemovalNorBeginAnother() throws IOException {
        TestNode first = start("      ");
        Future<Boolean> isRemoved = first.remove(5);
        List<TestNode> half = nodes.subList(0, 3);
        gossipUntilSettled(half);
        half.forEach(node -> List.of(3, 4, 5).forEach(gone -> node.membership.onNodeDown(gone, 1)));
        gossipUntilSettled(half);

        assertThat(isRemoved).isNotDone();
        assertThatThrownBy(() -> first.planner().planRemoval(4, 2, VOTERS.subList(0, 1), _ -> true))
                .hasMessageContaining("the previous change is not confirmed");

        gossipUntilSettled(nodes);
        assertThat(isRemoved.resultNow()).isTrue();
    }

    @Test
    void removal_isRejectedWithAReason() throws IOException {
        TestNode first = start("      ");
        assertThatThrownBy(() -> first.planner().planRemoval(2, 2, VOTERS, _ -> false))
                .isInstanceOf(NoLeaderException.class);
        first.membership.onNodeDown(1, 1);
        first.membership.onNodeDown(2, 1);

        assertThatThrownBy(() -> first.planner().planRemoval(2, 2, VOTERS, _ -> true))
                .isNotInstanceOf(NoLeaderException.class)
                .hasMessageContaining("partition 0 has no leader with a quorum");
        assertThatThrownBy(() -> first.planner().planRemoval(6, 2, VOTERS, _ -> true))
                .hasMessageContaining("one of [0, 1, 2, 3, 4, 5]");
        assertThatThrownBy(() -> first.planner().planRemoval(5, 6, VOTERS, _ -> true))
                .hasMessageContaining("at least 6 nodes");
    }

    @Test
    void replicasMoveOneAtATime_andStayInDistinctZones_whileATargetIsDown() throws IOException {
        Membership membership = start("abcabc").membership;
        membership.onNodeDown(4, 1);
        for (int id = 0; id < LAYOUT.partitionCount(); id++) {
            List<Member> voters =
                    Objects.requireNonNull(membership.placement()).replicasOf(id).stream()
                            .map(node -> (node + 3) % 6)
                            .map(node -> new Member(node, node))
                            .toList();

            List<Member> target = membership.targetVoters(id, voters);

            assertThat(target)
                    .extracting(member -> member.node() % 3)
                    .containsExactlyInAnyOrder(0, 1, 2);
            assertThat(target).filteredOn(voters::contains).hasSize(2);
        }
    }
}
